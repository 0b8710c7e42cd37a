// What one run records. A stage is a step together with the wait steps that follow it; it has the index of its first step.
import type { KubeObject } from "@lenj/client";
import type { Step } from "../check.js";
import type { StoryEntry, Symptom } from "../result.js";
import type { Access } from "../testbed.js";
import type { RunTime } from "./times.js";

/** A request of the operator that changed something, or ran a command in a pod. */
export interface Write {
  readonly step: number;
  readonly verb: string;
  /** With its group: "statefulsets.apps". */
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  readonly namespace?: string;
  /** It may carry a resourceVersion, so it can conflict. */
  readonly isConditional: boolean;
  /** client-go repeats a throttled request by itself, so the operator's code never sees the 429. */
  readonly isByClientGo?: boolean;
  /** The paths that it changed, where they are known. */
  readonly fields?: string | undefined;
  readonly revisionBefore: number;
  readonly revisionAfter: number;
}

/** A request of the operator that changes no compared object: a get, a list, or the creation of an Event. */
export type Read = Pick<Write, "step" | "verb" | "resource" | "subresource" | "name"> & {
  /** How many writes of the run came before it. */
  readonly writeCount: number;
};

/** A change of one field. The path is empty for the creation or deletion of the object. */
export interface Update {
  readonly object: KubeObject;
  readonly path: string;
}

export interface WatchEvent {
  readonly resource: string;
  readonly name: string;
  readonly revision: number;
}

export interface Snapshot extends RunTime {
  readonly objects: readonly KubeObject[];
  /** Objects that were part of a settled state and were deleted later, since the start of the run. */
  readonly deleted: readonly KubeObject[];
  /** The same, together with the pods that a workload has replaced by itself. */
  readonly gone?: readonly KubeObject[];
  /** Jobs that finished and were then removed without a TTL, since the start of the run. One for each name. */
  readonly removedJobs?: readonly KubeObject[];
  /** A workload for each change of a timestamp in its pod template, since the start of the run. */
  readonly restarts?: readonly KubeObject[];
  /** The first state of those objects older than the run that it has changed or deleted. */
  readonly originals?: readonly KubeObject[];
  /** By UID, the step in which the operator has created an object. */
  readonly created?: Readonly<Record<string, number>>;
  /** By UID, the paths that it has changed in the bookkeeping of built-in controllers. */
  readonly edits?: Readonly<Record<string, readonly string[]>>;
  /** The UIDs and addresses of deleted objects. */
  readonly former?: readonly (readonly [value: string, what: string])[];
}

export interface Stage extends Snapshot {
  readonly step: number;
  readonly revisionBefore: number;
  readonly revisionAfter: number;
  /** The longest silence after which something still happened. */
  readonly silenceMsMax: number;
  /** What the operator kept changing as time passed. */
  readonly drift: readonly Update[];
}

/** A settled state that was compared with the reference. */
export interface Evidence {
  readonly step: number;
  readonly snapshot: Snapshot;
  /** After the previous step, if that settled. */
  readonly previous: Snapshot | undefined;
  readonly skippedStep?: number | undefined;
}

export interface Trace {
  /** In a reference run, the state before the first step. */
  readonly initial?: Snapshot;
  /** Those that settled without a fault. */
  readonly stages: readonly Stage[];
  readonly writes: readonly Write[];
  readonly reads: readonly Read[];
  readonly events: readonly WatchEvent[];
  /** Resources that the operator watches before the first step. */
  readonly initialWatches: readonly string[];
  /** Resources that it reads with resourceVersion=0, which allows a stale response. */
  readonly staleReadable: readonly string[];
  readonly hasLeaderElection: boolean;
  readonly accesses: readonly Access[];
  /** How many plans of its series have passed. What follows is about the next one, if there is one. */
  readonly passedCount: number;
  readonly isTriggered: boolean;
  readonly symptoms: readonly Symptom[];
  /** In a reference run, the stage of each symptom, by its key. */
  readonly symptomSteps?: Readonly<Record<string, number>>;
  /** The comparisons that gave any of `symptoms`. */
  readonly evidence?: readonly Evidence[] | undefined;
  /** What differed from the reference before the fault, so that none was injected. */
  readonly divergence?: string | undefined;
  /** A step that could not succeed while the fault lasted, so that the fault ended before it. */
  readonly blockedStep?: number | undefined;
  /** The budget ended while the state still differed. */
  readonly isUndecided: boolean;
  /** The longest silence after which the operator sent a request. */
  readonly delayMsMax: number;
  /** The longest silence after which an object changed. */
  readonly silenceMsMax?: number;
  /** Why the operator's clock ran in real time. */
  readonly clockProblem?: string | undefined;
  /** Names of what was left out as noise, such as "Event/*". */
  readonly noise: readonly string[];
  /** From `Comparison.onAccepted`. */
  readonly accepted: readonly string[];
  readonly story: readonly StoryEntry[];
}

/** The step indexes of each stage. */
export function stagesOf(steps: readonly Pick<Step, "type">[]): [number, ...number[]][] {
  const stages: [number, ...number[]][] = [];
  for (const [index, { type }] of steps.entries()) {
    if (type === "wait" && index > 0) stages.at(-1)?.push(index);
    else stages.push([index]);
  }
  return stages;
}

export const formatRequest = ({ verb, resource, name, subresource }: Pick<Write, "verb" | "resource" | "name" | "subresource">): string =>
  `${verb} ${[resource, name, subresource].filter(Boolean).join("/")}`;

const entriesBefore = 6;
const entriesAfter = { write: 14, log: 8 };

/** A write that is repeated, with at most log lines in between, becomes one entry. */
function foldRepeats(story: readonly StoryEntry[]): StoryEntry[] {
  const folded: (StoryEntry & { count: number })[] = [];
  for (const entry of story) {
    const index = entry.type === "write" ? folded.findLastIndex(({ type }) => type !== "log") : -1;
    const [same] = folded[index]?.text === entry.text ? folded.splice(index) : [];
    folded.push({ ...entry, count: (same?.count ?? 0) + 1 });
  }
  return folded.map(({ type, text, count }) => ({ type, text: count > 1 ? `${text}, ${count} times` : text }));
}

/** Keeps steps, faults and process events, and the writes and log lines around each fault, each exit and the end. */
export function abridgeStory(whole: readonly StoryEntry[]): StoryEntry[] {
  const story = foldRepeats(whole);
  const kept = new Set<StoryEntry>(story.slice(-entriesBefore));
  for (const [index, entry] of story.entries()) {
    if (entry.type === "write" || entry.type === "log") continue;
    kept.add(entry);
    if (entry.type === "step") continue;
    const following = (["write", "log"] as const).flatMap((type) =>
      story.filter((other, at) => at > index && other.type === type).slice(0, entriesAfter[type]),
    );
    for (const near of [...story.slice(Math.max(0, index - entriesBefore), index), ...following]) kept.add(near);
  }
  let skipped = 0;
  return story.flatMap((entry): StoryEntry[] => {
    const count = skipped;
    skipped = kept.has(entry) ? 0 : skipped + 1;
    if (skipped > 0) return [];
    return count === 0 ? [entry] : [{ type: "gap", text: `${count} more ${count === 1 ? "line" : "lines"}` }, entry];
  });
}
