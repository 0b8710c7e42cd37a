// Decides whether one start of a lab has egress: from the flag, the lab's setting, LENJ_EGRESS and the host. Pure.
import type { LabConfig } from "@lenj/lab";

export type EgressConfig = Pick<LabConfig, "egress" | "hasEgress" | "usesSlirp">;

export interface EgressHost {
  readonly isRoot: boolean;
  /** LENJ_EGRESS=off. */
  readonly isEgressOff?: boolean;
  /** Why slirp4netns cannot run, and the fix. */
  readonly slirpProblem?: string | undefined;
}

/** Whether a variable turns its feature off. Throws Error for an unknown value, such as "false", which must not leave it on. */
export function parseOffVariable(name: string, value: string | undefined): boolean {
  if (value && value !== "off") throw new Error(`${name} is ${JSON.stringify(value)}, must be "off" or unset.`);
  return value === "off";
}

/** Whether the value of LENJ_EGRESS turns egress off. Throws Error for an unknown value, and if `flag` asks for the opposite. */
export function parseEgressVariable(value: string | undefined, flag: boolean | undefined): boolean {
  if (!parseOffVariable("LENJ_EGRESS", value)) return false;
  if (flag === true) throw new Error("Cannot turn --egress on while LENJ_EGRESS is off. Unset the variable, or leave out the option.");
  return true;
}

/** Throws Error if the host cannot provide what `flag` asks for. */
export function planEgress(flag: boolean | undefined, last: LabConfig | undefined, backend: string, host: EgressHost): EgressConfig {
  const ofNewLab = host.isEgressOff || backend === "process" ? "off" : "default";
  const egress = flag === undefined ? (last === undefined ? ofNewLab : (last.egress ?? "off")) : flag ? "on" : "off";
  if (egress === "off" || host.isEgressOff) return { egress };
  const on = { egress, hasEgress: true } as const;
  if (backend !== "namespaces") return on;
  if (host.slirpProblem === undefined) return { ...on, usesSlirp: true };
  // The veth link changes the host's rules and forwarding, so it is never the default.
  if (egress === "on" && host.isRoot) return on;
  if (flag === true) throw new Error(`Cannot turn --egress on: ${host.slirpProblem}`);
  return { egress };
}
