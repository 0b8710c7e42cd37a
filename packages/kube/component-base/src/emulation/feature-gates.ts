// Decides which settings of `--feature-gates` Lenj honours in a release, and which gates are then on. Pure.
import { kubernetesReleases } from "@lenj/base";
import { gateRows, graduatedGates } from "./gate-table.js";

/** What a component emulates. */
export interface Emulation {
  /** One of `kubernetesReleases`. */
  readonly release: string;
  /** As `--feature-gates` gave them. */
  readonly gates: Readonly<Record<string, boolean>>;
}

interface Gate {
  readonly states: string;
  readonly support: string;
  readonly since: string;
}

let table: ReadonlyMap<string, Gate> | undefined;

/** See gate-table.ts for the meaning of the members. */
export function featureGates(): ReadonlyMap<string, Gate> {
  const graduated = (name: string): string => `${name} ${"T".repeat(kubernetesReleases.length)} on`;
  table ??= new Map(
    [...gateRows.trim().split("\n"), ...graduatedGates.trim().split(/\s+/).map(graduated)].map((row) => {
      const [name = "", states = "", support = "", since = ""] = row.split(" ");
      return [name, { states, support, since }];
    }),
  );
  return table;
}

const stateOf = (name: string, release: string): string => featureGates().get(name)?.states[kubernetesReleases.indexOf(release)] ?? ".";

/** As `--feature-gates` says, or else by default in the release. */
export function isGateOn(name: string, { release, gates }: Emulation): boolean {
  return gates[name] ?? "1T".includes(stateOf(name, release));
}

/** One line for each gate that Lenj cannot honour, with its name and the reason. */
export function gateProblems({ release, gates }: Emulation): string[] {
  return Object.entries(gates).flatMap(([name, value]) => {
    const reason = refusalOf(name, value, release);
    return reason === undefined ? [] : [`feature gate ${name}=${value} is not supported: ${reason}`];
  });
}

function refusalOf(name: string, value: boolean, release: string): string | undefined {
  if (name === "AllBeta") return "Lenj cannot switch all beta features together, so name each gate";
  const gate = featureGates().get(name);
  if (gate === undefined) return "Kubernetes has no gate of this name";
  const state = stateOf(name, release);
  if (state === ".") {
    const others = kubernetesReleases.filter((other) => stateOf(name, other) !== ".");
    return `Kubernetes ${release} does not have it, only ${others.join(", ")}`;
  }
  if (state === "T" || state === "F") return value === (state === "T") ? undefined : `Kubernetes ${release} locks it to ${!value}`;
  if (gate.support === "on" && !value) return "Lenj cannot turn this feature off";
  if (gate.support === "off" && value) return "Lenj does not have this feature";
  return value && release < gate.since ? `Lenj serves its API only from Kubernetes ${gate.since}` : undefined;
}

/** The gates of a component that the API server switches, but not to the same value. Only the API server's value has an effect. */
export function unmatchedGates({ gates }: Emulation, server: Emulation): string[] {
  return Object.keys(gates).filter((name) => featureGates().get(name)?.support === "api" && gates[name] !== isGateOn(name, server));
}
