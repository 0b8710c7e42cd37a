// What the specs of all chaos kinds have in common, and what each of them is read into. Pure.
import { type Fault, type FaultParameters, type FaultType, podTarget, toFault, withoutDoubleHits } from "@lenj/faults";
import { duration, listOf, type Refuse, text, unsupported } from "./fields.js";
import { objectName, type Selection, selectionOf } from "./selection.js";

/** A fault without its target. */
export type FaultTemplate = {
  [T in FaultType]: { readonly type: T } & { [K in keyof FaultParameters<T>]: FaultParameters<T>[K] | undefined };
}[FaultType];

/** Plain data. */
export interface Experiment {
  readonly selection: Selection;
  /** Present if the faults go into containers. Empty means the first container. */
  readonly containerNames?: readonly string[];
  /** The other side of network faults. */
  readonly peers?: Selection | undefined;
  readonly addresses?: readonly string[];
  readonly faults: readonly FaultTemplate[];
  /** Memory stress as a share of the node's memory. */
  readonly memoryPercent?: number | undefined;
  /** A kill: it happens once, and has nothing to recover. */
  readonly isOneShot: boolean;
  /** Undefined if it is one-shot, or lasts until it is deleted. */
  readonly durationMs: number | undefined;
}

export const commonFields = { value: text, duration, remoteCluster: unsupported("faults go only into this cluster") };
export const containerFields = { ...commonFields, containerNames: listOf(objectName) };

export const experimentOf = (spec: Selection & { duration?: number }, faults: readonly FaultTemplate[], refuse: Refuse): Experiment => ({
  selection: selectionOf(spec, refuse),
  faults,
  isOneShot: false,
  durationMs: spec.duration,
});

/** Requires or refuses the fields that depend on the action. */
export function checkAction<Spec extends { action: string }>(
  spec: Spec,
  { needs = [], excludes = [] }: Partial<Record<"needs" | "excludes", readonly (keyof Spec & string)[]>>,
  refuse: Refuse,
): void {
  const isGiven = (name: keyof Spec): boolean => JSON.stringify(spec[name] || []) !== "[]";
  for (const name of needs) if (!isGiven(name)) refuse(`is required for the action ${spec.action}`, name);
  for (const name of excludes) if (isGiven(name)) refuse(`has no effect with the action ${spec.action}`, name);
}

/** A selected pod or container. */
export interface Target {
  /** "NAMESPACE/POD" or "NAMESPACE/POD/CONTAINER". */
  readonly id: string;
  /** ".Target" marks a peer of a network fault. */
  readonly selectorKey: "." | ".Target";
}

/** The faults of one of `targets`. A peer has none: both directions are injected into the selected pods. */
export function faultsOf(experiment: Experiment, { id, selectorKey }: Target, targets: readonly Target[], nodeMemoryBytes = 0): Fault[] {
  const { faults, peers, addresses = [], memoryPercent } = experiment;
  const [namespace = "", name = "", container] = id.split("/");
  const others = targets.filter((one) => one.selectorKey === ".Target" && one.id !== id).map((one) => `pod/${one.id}`);
  const from = [...others, ...addresses].join() || undefined;
  if (selectorKey === ".Target" || (peers !== undefined && from === undefined)) return [];
  const memory = memoryPercent !== undefined && { memoryBytes: Math.max(1, Math.round((nodeMemoryBytes * memoryPercent) / 100)) };
  const has = (key: Target["selectorKey"], pod: string): boolean =>
    targets.some((one) => one.selectorKey === key && `pod/${one.id}` === pod);
  const target = podTarget(namespace, name);
  return faults.flatMap((template) =>
    withoutDoubleHits(toFault({ ...template, ...memory, target, container, from }), (peer) => has(".", peer) && has(".Target", target)),
  );
}

/** The experiment's faults on a placeholder pod, for a dry run. */
export const sampleFaults = (experiment: Experiment): Fault[] =>
  faultsOf({ ...experiment, peers: undefined }, { id: "default/lenj-dry-run", selectorKey: "." }, []);
