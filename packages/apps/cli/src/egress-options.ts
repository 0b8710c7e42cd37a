// Decides whether one start of a lab has egress: from the flag, the lab's setting, LENJ_EGRESS and the host. Pure.
import type { LabConfig } from "@lenj/lab";

export type EgressConfig = Pick<LabConfig, "egress" | "hasOutside" | "usesSlirp">;
type Setting = NonNullable<LabConfig["egress"]>;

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

/** In earlier releases, a Compose lab always had egress, and other labs only with `hasOutside`. */
export const egressSettingOf = ({ egress, hasOutside, containers }: EgressConfig & Pick<LabConfig, "containers">): Setting =>
  egress ?? (hasOutside ? "on" : containers ? "default" : "off");

/** Whether the start that wrote `config` had egress. */
export const hasEgress = (config: LabConfig): boolean => config.hasOutside ?? (config.containers === true && config.egress === undefined);

/** Throws Error if the host cannot provide what `flag` asks for. */
export function planEgress(flag: boolean | undefined, last: LabConfig | undefined, backend: string, host: EgressHost): EgressConfig {
  const ofNewLab = host.isEgressOff || backend === "process" ? "off" : "default";
  const egress = flag === undefined ? (last === undefined ? ofNewLab : egressSettingOf(last)) : flag ? "on" : "off";
  if (egress === "off") return backend === "compose" ? { egress } : {};
  if (host.isEgressOff) return { egress };
  const on = { hasOutside: true, ...(egress === "default" && { egress }) } as const;
  if (backend !== "namespaces") return on;
  if (host.slirpProblem === undefined) return { ...on, usesSlirp: true };
  // The veth link changes the host's rules and forwarding, so it is never the default.
  if (egress === "on" && host.isRoot) return on;
  if (flag === true) throw new Error(`Cannot turn --egress on: ${host.slirpProblem}`);
  return { egress };
}
