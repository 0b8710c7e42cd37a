// Validates a resource of Chaos Mesh, and refuses by name what Lenj cannot honour. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { parseSchedule } from "./cron.js";
import { type Experiment, sampleFaults } from "./experiment.js";
import { type Field, integer, object, oneOf, type Problem, parsed, refine, text, unsupported } from "./fields.js";
import { apiVersion, type ChaosKind, chaosKinds, chaosSpecs, isChaosKind, refusedKinds, templateKeyOf } from "./kinds.js";

interface Named {
  readonly name: string;
  /** Where a selector without `namespaces` looks. */
  readonly namespace: string;
}

export interface Chaos extends Named, Experiment {
  readonly kind: ChaosKind;
}

export interface Schedule extends Named {
  readonly kind: "Schedule";
  readonly schedule: string;
  readonly concurrencyPolicy?: "Forbid" | "Allow" | undefined;
  readonly historyLimit?: number | undefined;
  readonly startingDeadlineSeconds?: number | undefined;
  /** What each run creates. */
  readonly chaos: Chaos;
}

export type ReadResult =
  | { readonly resource: Chaos | Schedule; readonly problems?: undefined }
  | { readonly resource?: undefined; readonly problems: readonly Problem[] };

/** The names of its runs have six more characters. */
const scheduleNameLengthMax = 57;

const chaosKind = refine(text, (kind, refuse) => {
  if (!isChaosKind(kind)) refuse(`${kind} is not supported. Lenj supports ${chaosKinds.join(", ")}, and a Schedule of one of these`);
  return kind as ChaosKind;
});

/** The fault model has the last word on limits. */
const specOf = (kind: ChaosKind): Field<Experiment> =>
  refine(chaosSpecs[kind], (experiment, refuse) => {
    try {
      sampleFaults(experiment);
    } catch (error) {
      refuse(`cannot be injected: ${(error as Error).message}`);
    }
    return experiment;
  });

const templates: object = Object.fromEntries([
  ...chaosKinds.map((kind) => [templateKeyOf(kind), specOf(kind)]),
  ...refusedKinds.filter((kind) => /Chaos|Workflow/.test(kind)).map((kind) => [templateKeyOf(kind), unsupported(`Lenj has no ${kind}`)]),
]);

export const scheduleSpec = refine(
  object(
    { schedule: parsed("a cron schedule", (given) => parseSchedule(given) && given), type: chaosKind },
    { ...templates, concurrencyPolicy: oneOf("Forbid", "Allow"), historyLimit: integer(1), startingDeadlineSeconds: integer(1) },
  ),
  ({ type, schedule, concurrencyPolicy, historyLimit, startingDeadlineSeconds, ...given }, refuse) => {
    const { [templateKeyOf(type)]: experiment, ...others } = given as Record<string, Experiment>;
    if (experiment === undefined) refuse(`is required for the type ${type}`, templateKeyOf(type));
    for (const key of Object.keys(others)) refuse(`has no effect with the type ${type}`, key);
    return { schedule, concurrencyPolicy, historyLimit, startingDeadlineSeconds, chaos: { ...(experiment as Experiment), kind: type } };
  },
);

/** The result is plain data. `defaultNamespace` applies if the object has none. */
export function readChaos(given: unknown, defaultNamespace = "default"): ReadResult {
  const manifest = (isJSONObject(given) ? given : {}) as KubeObject & { spec?: unknown };
  const problems: Problem[] = [];
  oneOf(apiVersion).read(manifest.apiVersion, ["apiVersion"], problems);
  const kind = manifest.kind === "Schedule" ? manifest.kind : chaosKind.read(manifest.kind, ["kind"], problems);
  const name = text.read(manifest.metadata?.name ?? "", ["metadata", "name"], problems);
  const namespace = text.read(manifest.metadata?.namespace ?? defaultNamespace, ["metadata", "namespace"], problems);
  if (problems.length > 0) return { problems };
  if (kind !== "Schedule") {
    const experiment = specOf(kind).read(manifest.spec, ["spec"], problems);
    return problems.length > 0 ? { problems } : { resource: { ...experiment, kind, name, namespace } };
  }
  if (name.length > scheduleNameLengthMax)
    problems.push({ path: ["metadata", "name"], message: `must have at most ${scheduleNameLengthMax} characters` });
  const spec = scheduleSpec.read(manifest.spec, ["spec"], problems);
  return problems.length > 0 ? { problems } : { resource: { ...spec, kind, name, namespace, chaos: { ...spec.chaos, name, namespace } } };
}
