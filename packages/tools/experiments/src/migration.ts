// Converts saved runs of earlier formats. No other code knows those. Pure.
import { type FaultType, type FieldParameter, gapOf, parametersOf } from "@lenj/faults";
import type { Experiment } from "./experiment.js";
import type { ExperimentFile } from "./file/file-problems.js";
import { readDocument } from "./file/parse-experiment.js";
import { calmMs } from "./judge/outages.js";
import { type Problem, unhealthy } from "./problems.js";
import { reasonsOf } from "./reasons.js";
import type { BlindSpan, ExperimentRecord, FaultRecord, ObservedFault, RequestRecord, Series } from "./record.js";
import { namespacesOfClient } from "./run/bypass.js";
import { formatDocument, type Mapping } from "./shrink.js";

interface Run {
  readonly file: ExperimentFile;
  readonly record: ExperimentRecord;
}

/** The first that matches counts. Its groups are the fields of the problem. */
const sentences: readonly (readonly [Problem["code"], RegExp])[] = [
  ["probe-fails", /^probe (?<name>.+?) fails: (?<error>.*)$/s],
  ["probe-unreachable", /^probe (?<name>.+) could not run after the end$/],
  ["client-silent", /^client (?<name>.+) has tried no operation since the end$/],
  ["intermittent", /^(?<failed>\d+) of (?<calls>\d+) (?<name>.+) have failed since the end$/],
  ["unhealthy-before", /^(?<text>.+), but was not healthy before the run either$/s],
  ["owner-changed", /^(?<text>.+), but the spec of its custom resource has changed, and no `cel` probe checks that$/s],
  ["workload-cleaned-up", /^(?<name>.+) is gone, and an overlapping run has deleted one of that name$/],
  ["workload-gone", /^(?<name>.+) is gone$/],
];

const oldKeys = new Map<string, readonly FaultType[]>([
  ["powerOff", ["power-off"]],
  ["cut", ["partition"]],
  ["slow", ["delay", "loss", "bandwidth"]],
  ["disk", ["io-fault"]],
  ["press", ["stress"]],
  ["skew", ["clock-skew"]],
  ["refuse", ["throttle"]],
]);
/** Beside an old key, by field. */
const oldParameters: Readonly<Record<string, string>> = { delayMs: "delay", lossPercent: "loss", skewMs: "by" };

/** Format 1 had sentences in place of codes, and other keys for some faults. */
export function migrateFormat1({ file, record }: Run): Run {
  const { faults = [], limits = [] } = record;
  const unobserved = faults.filter(({ observed }) => observed === undefined);
  const powerOffs = unobserved.filter(({ key }) => key === "powerOff" || key === "power-off").slice(0, 1);
  const converted = withCurrentKeys(file, faults.map(migrateFault));
  return {
    file: converted.file,
    record: {
      ...record,
      requests: record.requests.map(migrateSeries),
      probes: (record.probes ?? []).map(migrateSeries),
      faults: converted.faults,
      problems: (record.problems as readonly unknown[]).map(String).map(parseProblem),
      limits: [
        ...limits,
        ...powerOffs.flatMap(() => gapOf({ type: "power-off", target: "" }) ?? []),
        ...(unobserved.length > 0 ? ["whether the faults hit anything and lasted (the run is from an earlier release)"] : []),
      ],
    },
  };
}

interface RecordOfFormat2 extends ExperimentRecord {
  readonly deviations?: readonly string[];
  readonly faultsMissed?: readonly string[];
  readonly workloadsNeverReady?: readonly string[];
  readonly stalls?: readonly Omit<BlindSpan, "cause">[];
  readonly controls?: readonly RequestRecord[];
  readonly lightControls?: readonly RequestRecord[];
}

/** Those runs did not wait longer to make up for their stalls, so the short ones would leave every lack of recovery undecided. */
const stallMsMin = 200;

/** Format 2 had sentences in place of reasons, and neither blind time nor the moment at which the load stopped. */
export function migrateFormat2({ clients: loads, expect }: Experiment, old: RecordOfFormat2): ExperimentRecord {
  const { deviations = [], faultsMissed = [], workloadsNeverReady = [], stalls = [], controls = [], lightControls = [], ...record } = old;
  const { healedMs, endedMs, recoveryWaitMs = expect.healedWithinMs, probes = [], clients = [] } = record;
  const withUnknown = (series: Series): Series => ({
    ...series,
    calls: series.calls.map((call) => ("isUnsent" in call ? { ...call, isUnobserved: true } : call)),
  });
  const blind: BlindSpan[] = [
    ...stalls.map((stall) => ({ ...stall, cause: "stall" as const })),
    ...[...controls, ...lightControls].map(({ atMs, tookMs }) => ({ cause: "relay" as const, fromMs: atMs, untilMs: atMs + tookMs })),
  ];
  return {
    ...record,
    requests: record.requests.map(withUnknown),
    probes: probes.map(withUnknown),
    clients: clients.map((client, at) => ({ ...client, ...(loads[at] && namespacesOfClient(loads[at])) })),
    blind: blind.filter(({ fromMs, untilMs }) => untilMs - fromMs >= stallMsMin),
    stoppedMs: healedMs === undefined ? endedMs + recoveryWaitMs : healedMs + calmMs,
    recoveryWaitMs,
    doubts: [
      ...workloadsNeverReady.map((name) => ({ code: "no-baseline" as const, text: `${name} never became ready` })),
      ...reasonsOf("fault-not-injected", faultsMissed),
      ...reasonsOf("run-incomplete", deviations),
    ],
  };
}

function parseProblem(text: string): Problem {
  const [code, pattern] = sentences.find(([, one]) => one.test(text)) ?? [];
  const { failed, calls, ...fields } = pattern?.exec(text)?.groups ?? {};
  return code ? ({ code, ...fields, ...(failed && { failed: Number(failed), calls: Number(calls) }) } as Problem) : unhealthy(text);
}

const migrateSeries = (series: Series): Series => ({
  ...series,
  calls: series.calls.map((call) => (call.error?.startsWith("not sent: ") ? { ...call, isUnsent: true } : call)),
});

function migrateFault(record: FaultRecord): FaultRecord {
  const markFailures = ({ cuts, ...rest }: ObservedFault): ObservedFault => ({
    ...rest,
    ...(cuts && {
      cuts: cuts.map((cut) => ({
        ...cut,
        volumes: cut.volumes.map((one) => ({ ...one, hasFailed: one.spared?.startsWith("the cut failed: ") })),
      })),
    }),
  });
  return { ...record, ...(record.observed && { observed: record.observed.map(markFailures) }) };
}

/** `slow` may become several entries. The further ones are appended to their list, and get records that serve only to repeat them. */
function withCurrentKeys(file: ExperimentFile, faults: FaultRecord[]): { file: ExperimentFile; faults: FaultRecord[] } {
  if (!faults.some(({ key }) => oldKeys.has(key))) return { file, faults };
  const document = readDocument(file) as { faults?: Mapping[]; random?: { choose: Mapping[] } };
  const placesByPath = new Map<string, Pick<FaultRecord, "key" | "path">[]>();
  const convert = (list: Mapping[], ...at: string[]): void => {
    for (const [index, entry] of [...list].entries()) {
      const places = convertEntry(entry).map(([key, converted], part) => {
        const position = part === 0 ? index : list.length;
        list[position] = converted;
        return { key, path: [...at, position] };
      });
      placesByPath.set([...at, index].join(), places);
    }
  };
  convert(document.faults ?? [], "faults");
  convert(document.random?.choose ?? [], "random", "choose");
  const records = faults.flatMap((record) => {
    const [first, ...others] = placesByPath.get(record.path.join()) ?? [];
    const { name, fromMs, untilMs, atMs, seed, chosen } = record;
    const repeated = { name, fromMs, untilMs, atMs, seed, ...(chosen && { chosen }), observed: [], allow: ["no-hits" as const] };
    return [{ ...record, ...first }, ...others.map((place) => ({ ...repeated, ...place }))];
  });
  return { file: { ...file, text: formatDocument(document) }, faults: records };
}

/** Empty if the entry has no old key. */
function convertEntry(entry: Mapping): [FaultType, Mapping][] {
  const given = Object.entries(entry).filter(([, value]) => value !== null);
  const [key, target] = given.find(([name]) => oldKeys.has(name)) ?? [""];
  const types = oldKeys.get(key) ?? [];
  const oldNameOf = ({ field, name }: FieldParameter): string => oldParameters[field] ?? name;
  const common = given.filter(([name]) => name !== key && !types.flatMap(parametersOf).map(oldNameOf).includes(name));
  return types.flatMap((type) => {
    const own = parametersOf(type).flatMap((one) => given.flatMap(([name, value]) => (name === oldNameOf(one) ? [[one.name, value]] : [])));
    return types.length > 1 && own.length === 0 ? [] : [[type, Object.fromEntries([...common, [type, target], ...own])]];
  });
}
