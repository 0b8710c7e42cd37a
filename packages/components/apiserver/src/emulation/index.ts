// The API of an emulated release: what the API server serves, and what it refuses to start with.
import { builtinResources } from "@lenj/api";
import { laterResources } from "@lenj/api/later-resources";
import { type ParsedFlags, parseFlags } from "@lenj/component-base";
import { type Emulation, emulationFlags, emulationOf, gateProblems, switchesFlag, unmatchedGates } from "@lenj/component-base/emulation";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import type { APIServerSettings } from "../settings.js";
import { releaseDeclarations } from "./release-api.js";
import { runtimeConfigProblems } from "./runtime-config.js";
import type { RuntimeConfig } from "./served-api.js";

/** The resources of all releases. */
export const allResources: APIServerSettings["declarations"] = [...builtinResources, ...laterResources];

/** proto/lenj has typed gRPC services only for the kinds of the default release. */
export const hasTypedService = ({ gvk }: APIServerSettings["declarations"][number]): boolean =>
  !laterResources.some((later) => later.gvk === gvk);

export function emulatedAPI(
  emulation: Emulation,
  config: RuntimeConfig,
): Pick<APIServerSettings, "declarations" | "schemaTable" | "emulation"> {
  const schemaTable = loadSchemaTable(emulation.release);
  return { emulation, schemaTable, declarations: releaseDeclarations(allResources, schemaTable, emulation, config) };
}

export const checkRuntimeConfig = (emulation: Emulation, config: RuntimeConfig): string[] =>
  runtimeConfigProblems(allResources, emulation, config);

/** The problems with the emulation flags among a component's `--name=value` arguments, beside an API server that has `serverArgs`. */
export function emulationProblems(args: readonly string[], serverArgs: readonly string[] | undefined): string[] {
  const flags = { ...emulationFlags, "runtime-config": switchesFlag("", true) };
  const parse = (all: readonly string[]): ParsedFlags<typeof flags> =>
    parseFlags(
      flags,
      all.filter((arg) => Object.keys(flags).some((flag) => arg.startsWith(`--${flag}=`))),
    );
  const { values, problems } = parse(args);
  const emulation = emulationOf(values);
  const refused = [...problems, ...gateProblems(emulation), ...checkRuntimeConfig(emulation, values.runtimeConfig)];
  if (refused.length > 0 || serverArgs === undefined) return refused;
  return unmatchedGates(emulation, emulationOf(parse(serverArgs).values)).map(
    (name) => `feature gate ${name}=${emulation.gates[name]} takes effect only in the API server, so set it there too`,
  );
}
