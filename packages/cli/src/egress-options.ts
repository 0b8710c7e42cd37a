// Decides whether one start of a lab has egress: from the flag, the lab's setting and LENJ_EGRESS. Pure.
import type { LabConfig } from "@lenj/lab/topology/config";

export type EgressConfig = Pick<LabConfig, "egress" | "hasOutside">;

export interface EgressHost {
  readonly isRoot: boolean;
  /** LENJ_EGRESS=off. */
  readonly isEgressOff?: boolean;
}

/** Whether the value of LENJ_EGRESS turns egress off. Throws Error for an unknown value, and if `flag` asks for the opposite. */
export function parseEgressVariable(value: string | undefined, flag: boolean | undefined): boolean {
  if (value === undefined || value === "") return false;
  if (value !== "off") throw new Error(`LENJ_EGRESS is ${JSON.stringify(value)}, must be "off" or unset.`);
  if (flag === true) throw new Error("Cannot turn --egress on while LENJ_EGRESS is off. Unset the variable, or leave out the option.");
  return true;
}

/** Throws Error if the host cannot provide what was asked for. */
export function planEgress(flag: boolean | undefined, last: LabConfig | undefined, backend: string, host: EgressHost): EgressConfig {
  if (!(flag ?? (last?.egress === "on" || last?.hasOutside))) return {};
  if (host.isEgressOff) return { egress: "on" };
  if (backend !== "compose" && !host.isRoot)
    throw new Error("--egress needs root to set up NAT. Run `lenj up` as root, or with --no-egress.");
  return { hasOutside: true };
}
