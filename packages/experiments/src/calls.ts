// The request to a lab that injects a fault. The lab itself undoes it. Pure.
import type { Fault } from "./experiment.js";

export interface Call {
  readonly path: string;
  readonly parameters: Readonly<Record<string, string | undefined>>;
}

/** Whether a fault lasts until it is undone. A restart, and a kill without `for`, end by themselves. */
export const isLasting = ({ verb, forMs }: Fault): boolean => verb !== "restart" && (verb !== "kill" || forMs !== undefined);

export function callOf(fault: Fault, target: string): Call {
  switch (fault.verb) {
    case "kill":
      return call("/process", { name: target, verb: "kill", hold: isLasting(fault) });
    case "pause":
    case "restart":
      return call("/process", { name: target, verb: fault.verb });
    case "powerOff":
      return call("/power", { node: target, to: "off" });
    case "cut":
      return call("/partition", { a: target, ...(fault.from !== undefined && { b: fault.from }), oneWay: fault.oneWay === true });
    case "slow":
      return call("/link", { host: target, ...fault.link });
    case "disk":
      return call("/disk", { name: target, ...fault.disk });
    case "press":
      return call("/press", { node: target, ...fault.pressure });
    case "skew":
      return call("/skew", { name: target, skewMs: fault.skewMs ?? 0 });
    case "refuse":
      return call("/refuse", { name: target, to: "on" });
  }
}

function call(path: string, parameters: Readonly<Record<string, string | number | boolean>>): Call {
  return { path, parameters: Object.fromEntries(Object.entries(parameters).map(([name, value]) => [name, String(value)])) };
}
