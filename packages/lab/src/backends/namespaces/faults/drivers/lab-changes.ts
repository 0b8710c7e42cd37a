// What the user may change about a running lab: faults, and their undoing. Each says what it did, for the user and the record.

import { diskErrors, type LinkQuality } from "@lenj/faults";
import type { LabChange } from "../../../fault-keeper.js";
import { describeLink } from "../../../netem/link-plan.js";
import { type Supervisor, UnknownNameError } from "../../drivers/supervisor.js";
import { describeSkew } from "../skewed-clock.js";

export type Parameters = (name: string) => string | undefined;

const signals: readonly string[] = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGABRT"];

/** Does what a request to `path` asks for; undefined for a path that changes nothing. Throws Error, in the user's words, when it cannot be done. */
export async function changeLab(supervisor: Supervisor, path: string, parameter: Parameters): Promise<LabChange | undefined> {
  const change = await executeChange(supervisor, path, parameter);
  const undo = change?.undo;
  if (change === undefined || undo === undefined) return change;
  // A failed undo is retried forever, so a target that was removed meanwhile must count as success.
  const undoUnlessGone = (): Promise<string> =>
    undo().catch((error: unknown) => {
      if (error instanceof UnknownNameError) return "is no longer part of the lab";
      throw error;
    });
  return { ...change, undo: undoUnlessGone };
}

async function executeChange(supervisor: Supervisor, path: string, parameter: Parameters): Promise<LabChange | undefined> {
  switch (path) {
    case "/partition":
      return await cutOff(supervisor, required(parameter, "a"), parameter("b"), parameter("oneWay") === "true");
    case "/heal": {
      const [host, other] = [parameter("a"), parameter("b")];
      await supervisor.heal(host, other);
      if (host === undefined) return { subject: "lab", text: "all cuts healed" };
      return { subject: host, text: `connected to ${other ?? "all others"} again` };
    }
    case "/link": {
      const [host, quality] = [required(parameter, "host"), linkOf(parameter)];
      const restore = async (): Promise<string> => {
        await supervisor.setLink(host, undefined);
        return "has its whole link again";
      };
      if (quality === undefined) return { subject: host, text: await restore() };
      await supervisor.setLink(host, quality);
      return { subject: host, text: `has a link ${describeLink(quality)}`, undo: restore };
    }
    case "/disk": {
      const [name, delayMs, error] = [required(parameter, "name"), parameter("delayMs"), parameter("error")];
      supervisor.process(name);
      const restore = (): Promise<string> => supervisor.hardships.setDisk(name, undefined);
      if (delayMs === undefined && error === undefined) return { subject: name, text: await restore() };
      const isKnown = diskErrors.find((known) => known === error);
      const quality = {
        ...(delayMs === undefined ? {} : { delayMs: Number(delayMs) }),
        ...(isKnown === undefined ? {} : { error: isKnown }),
      };
      return { subject: name, text: await supervisor.hardships.setDisk(name, quality), undo: restore };
    }
    case "/press": {
      const node = required(parameter, "node");
      const [cpus = 0, memoryBytes = 0, diskBytes = 0] = ["cpus", "memoryBytes", "diskBytes"].map((name) => Number(parameter(name) ?? 0));
      if (diskBytes > 0 && supervisor.config.nodeDiskBytes === undefined)
        throw new Error(
          `The disk of ${node} is the machine's own: only a lab that was made with \`lenj up --node-disk 1Gi\` has some to fill`,
        );
      const restore = (): Promise<string> => supervisor.hardships.press(node, undefined);
      if (cpus === 0 && memoryBytes === 0 && diskBytes === 0) return { subject: node, text: await restore() };
      return { subject: node, text: await supervisor.hardships.press(node, { cpus, memoryBytes, diskBytes }), undo: restore };
    }
    case "/skew": {
      const [name, skewMs] = [required(parameter, "name"), Number(parameter("skewMs") ?? 0)];
      const restore = async (): Promise<string> => {
        await supervisor.skew(name, 0);
        return "has the right time again";
      };
      if (skewMs === 0) return { subject: name, text: await restore() };
      await supervisor.skew(name, skewMs).catch((error: unknown) => {
        // Otherwise a process on a node that is off would start with the wrong clock later.
        supervisor.hardships.skewsMs.delete(name);
        throw error;
      });
      return { subject: name, text: `has ${describeSkew(skewMs)}`, undo: restore };
    }
    case "/power":
      return await power(supervisor, required(parameter, "node"), parameter("to") === "off", parameter("graceful") === "true");
    case "/process": {
      const name = required(parameter, "name");
      const isHeld = parameter("hold") === "true";
      const isNode = supervisor.hosts.some((host) => host.name === name && host.kind === "node");
      if (isNode && (parameter("verb") === "pause" || parameter("verb") === "resume"))
        return await freeze(supervisor, name, parameter("verb") === "pause");
      return { subject: name, ...(await onProcess(supervisor, name, parameter("verb") ?? "", isHeld, parameter("signal") ?? "SIGKILL")) };
    }
    default:
      return undefined;
  }
}

async function cutOff(supervisor: Supervisor, host: string, other: string | undefined, isOneWay: boolean): Promise<LabChange> {
  await supervisor.partition(host, other, isOneWay);
  const others = other ?? "all others";
  return {
    subject: host,
    text: isOneWay ? `is not heard by ${others} any more` : `cut off from ${others}`,
    undo: async () => {
      await supervisor.heal(host, other);
      return `connected to ${others} again`;
    },
  };
}

async function power(supervisor: Supervisor, node: string, isOff: boolean, isGraceful: boolean): Promise<LabChange> {
  const on = async (): Promise<string> => {
    await supervisor.powerOn(node);
    return "powered on";
  };
  if (!isOff) return { subject: node, text: await on() };
  if (isGraceful) await supervisor.hardships.thaw(node);
  await supervisor.powerOff(node, isGraceful);
  supervisor.hardships.onPoweredOff(node);
  const isOn = (): boolean => supervisor.status("ready", new Map(), undefined).nodes.some((one) => one.name === node && one.power === "on");
  const undo = async (): Promise<string> => (isOn() ? "is already powered on" : await on());
  return { subject: node, text: isGraceful ? "shut down in order" : "powered off", undo };
}

async function freeze({ hardships }: Supervisor, node: string, isToFreeze: boolean): Promise<LabChange> {
  const thaw = async (): Promise<string> => {
    await hardships.thaw(node);
    return "goes on";
  };
  if (!isToFreeze) return { subject: node, text: await thaw() };
  await hardships.freeze(node);
  return { subject: node, text: `frozen until \`lenj resume ${node}\``, undo: thaw };
}

async function onProcess(
  supervisor: Supervisor,
  name: string,
  verb: string,
  isHeld: boolean,
  signal: string,
): Promise<Pick<LabChange, "text" | "undo">> {
  const process = supervisor.process(name);
  // Looked up again: by the time of an undo, the process's node may have been removed.
  const start = async (): Promise<string> => (supervisor.process(name).start() ? "started by the user" : "runs already");
  switch (verb) {
    case "kill":
      if (!signals.includes(signal)) throw new Error(`Unknown signal ${JSON.stringify(signal)}: must be one of ${signals.join(", ")}`);
      await process.kill(signal as NodeJS.Signals, isHeld);
      if (!isHeld) return { text: `killed with ${signal}; it is started again` };
      return { text: `killed with ${signal}; it stays down until \`lenj start ${name}\``, undo: start };
    case "pause": {
      await process.pause(isHeld);
      const resume = async (): Promise<string> => {
        if (process.pid() === undefined) return "exited while it was paused";
        process.resume();
        return "goes on";
      };
      return { text: `paused until \`lenj resume ${name}\``, undo: resume };
    }
    case "resume":
      process.resume();
      return { text: "goes on" };
    case "start":
      return { text: await start() };
    case "restart":
      await supervisor.restart(name);
      return { text: "stopped in order and started again" };
    case "replace":
      await supervisor.replaceStore(name);
      return { text: `is a new member, in sync with the others; what its disk held is in ${supervisor.paths.hosts}/${name}.old` };
    default:
      throw new Error(`Unknown verb ${JSON.stringify(verb)}`);
  }
}

export function linkOf(parameter: Parameters): LinkQuality | undefined {
  const found = Object.fromEntries(
    ["delayMs", "lossPercent", "rateBits"].flatMap((name) => {
      const value = parameter(name);
      return value === undefined ? [] : [[name, Number(value)]];
    }),
  ) as LinkQuality;
  return Object.keys(found).length === 0 ? undefined : found;
}

function required(parameter: Parameters, name: string): string {
  const value = parameter(name);
  if (value === undefined || value === "") throw new Error(`Parameter ${name} is missing`);
  return value;
}
