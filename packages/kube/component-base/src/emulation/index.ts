// The flags by which a component emulates a Kubernetes release.
import { kubernetesRelease, kubernetesReleases } from "@lenj/base";
import { boolFlag, type FlagSpec, type FlagValues, mapFlag } from "../flags.js";
import type { Emulation } from "./feature-gates.js";

export { defaultEmulation, hasChange } from "./changes.js";
export { type Emulation, featureGates, gateProblems, isGateOn, unmatchedGates } from "./feature-gates.js";

/** `name=true` pairs separated by commas; the flag may be repeated. With `bareValue`, a name alone has that value. */
export function switchesFlag(description: string, bareValue?: boolean): FlagSpec<Readonly<Record<string, boolean>>> {
  const parseSwitch = (pair: string): [string, boolean] => {
    const [name = "", text = ""] = pair.split("=").map((part) => part.trim());
    if (text === "" && bareValue === undefined) throw new Error(`missing bool value for ${name}`);
    return [name, text === "" ? bareValue === true : boolFlag("").parse(text, undefined as never)];
  };
  return {
    ...mapFlag(description),
    default: {},
    placeholder: "mapStringBool",
    parse: (text, previous: Readonly<Record<string, boolean>> | undefined) => {
      const pairs = text.split(",").filter((pair) => pair.trim() !== "");
      return { ...previous, ...Object.fromEntries(pairs.map(parseSwitch)) };
    },
  };
}

const range = `${kubernetesReleases[0]} to ${kubernetesReleases.at(-1)}`;

const emulatedVersion: FlagSpec<string> = {
  description: `Kubernetes version whose number and API to present: ${range}`,
  default: kubernetesRelease,
  placeholder: "string",
  isSwitch: false,
  parse: (text) => {
    const release = text.replace(/^kube=/, "");
    if (!kubernetesReleases.includes(release)) throw new Error(`must be ${range}`);
    return release;
  },
};

export const emulationFlags = {
  "emulated-version": emulatedVersion,
  "feature-gates": switchesFlag("Feature gates as Name=true or Name=false; a setting that Lenj cannot honour is an error"),
} as const;

export const emulationOf = (flags: FlagValues<typeof emulationFlags>): Emulation => ({
  release: flags.emulatedVersion,
  gates: flags.featureGates,
});
