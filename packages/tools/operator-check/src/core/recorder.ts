// Follows the cluster's objects during one run, checks the invariants after every write, and keeps the story.
import type { KubeObject } from "@lenj/client";
import { compileCondition, UnmetError } from "@lenj/experiments/conditions";
import type { Check } from "../check.js";
import type { StoryEntry, Symptom } from "../result.js";
import type { Change } from "../testbed.js";
import { identitiesOf, isBookkeeping, isDerived, isExpiringJob, isFinishedJob, isNoise, isScheduledJob, rollsOut } from "./masks.js";
import { noNames } from "./names.js";
import { keysOf, symptomKey } from "./reference.js";
import { compileIgnore, type Fields, flatten, type IgnoreTest, outdatedGeneration, subjectOf } from "./state.js";
import { findTimes, isOfRun, maskTimes, type RunTime } from "./times.js";
import type { Snapshot, Update, Write } from "./trace.js";

/** Beyond this, the oldest log line makes way for each new entry. */
const storyLengthMax = 5_000;
const lineLengthMax = 500;

export class Recorder {
  readonly story: StoryEntry[] = [];
  readonly writes: Write[] = [];
  /** By the revision of an update. */
  readonly changedFields = new Map<number, readonly string[]>();
  readonly symptoms = new Map<string, Symptom>();
  /** Of the latest change, and of the state before the first. Both are 0 until then. */
  revision = 0;
  initialRevision = 0;
  /** Grows when the run gets further without changing an object. Heartbeats and polling do not count. */
  progress = 0;
  /** The changes that nobody has taken from this list yet. */
  readonly updates: Update[] = [];
  /** Such as "Event/*". */
  readonly noise = new Set<string>();
  /** As in a snapshot. */
  readonly created: Record<string, number> = {};
  /** The UIDs of what the operator has deleted as part of a collection. */
  readonly collected = new Set<string>();
  lastChanged = "";
  /** Why an invariant could not be evaluated. */
  invariantError: string | undefined;
  readonly #objects = new Map<string, { readonly object: KubeObject; readonly fields: Fields }>();
  readonly #settled = new Set<string>();
  /** The UIDs of the Jobs of CronJobs, and of their pods. */
  readonly #scheduled = new Set<string | undefined>();
  readonly #deleted: KubeObject[] = [];
  readonly #removedJobs = new Map<string, KubeObject>();
  /** By namespace and name, the last state of each finished Job with a TTL. It stays in the snapshots when it is gone. */
  readonly #expiring = new Map<string, KubeObject>();
  readonly #restarts: KubeObject[] = [];
  readonly #originals = new Map<string, KubeObject>();
  readonly #edits: Record<string, readonly string[]> = {};
  readonly #former = new Map<string, string>();
  readonly #isIgnored: IgnoreTest;
  readonly #invariants: readonly { readonly name: string; readonly expression: string; readonly assert: (objects: unknown) => void }[];

  constructor(
    { invariants, ignore }: Pick<Check, "invariants" | "ignore">,
    readonly time: RunTime = {},
  ) {
    this.#isIgnored = compileIgnore(ignore);
    this.#invariants = invariants.map((invariant) => ({ ...invariant, assert: compileCondition(invariant.expression, "objects") }));
  }

  get objects(): KubeObject[] {
    return [...this.#objects.values()].map(({ object }) => object);
  }

  tell(type: StoryEntry["type"], text: string): void {
    const oldest = this.story.length < storyLengthMax ? -1 : this.story.findIndex((entry) => entry.type === "log");
    if (oldest >= 0) this.story.splice(oldest, 1);
    this.story.push({ type, text: text.slice(0, lineLengthMax) });
  }

  report(symptom: Symptom): void {
    if (!this.symptoms.has(symptomKey(symptom))) this.symptoms.set(symptomKey(symptom), symptom);
  }

  onChange({ type, revision, object, original }: Change): void {
    this.initialRevision ||= revision - 1;
    if (isNoise(object))
      return void this.noise.add(
        object.kind === "ConfigMap" || object.kind === "Endpoints" ? subjectOf(object, noNames) : `${object.kind}/*`,
      );
    const uid = object.metadata?.uid ?? "";
    const subject = subjectOf(object, noNames);
    const known = this.#objects.get(uid)?.fields;
    const fieldsOf = (one: KubeObject): Fields => flatten(one, (text) => maskTimes(text, this.time)).fields;
    const [before, fields] = [known ?? (original === undefined || type === "ADDED" ? {} : fieldsOf(original)), fieldsOf(object)];
    const changed = keysOf(before, fields).filter((path) => before[path] !== fields[path] && !this.#isIgnored(subject, path));
    // A node's heartbeat does not make it an object of the run.
    if (object.kind === "Node" && type === "MODIFIED" && known === undefined && changed.length === 0) return;
    if (original !== undefined) this.#originals.set(original.metadata?.uid ?? "", original);
    this.revision = Math.max(this.revision, revision);
    if (type === "MODIFIED")
      this.changedFields.set(
        revision,
        changed.filter((path) => fields[path] !== outdatedGeneration),
      );
    if (isScheduledJob(object)) this.#scheduled.add(uid);
    if (object.kind === "Pod" && this.#scheduled.has(object.metadata?.ownerReferences?.[0]?.uid)) {
      this.#scheduled.add(uid);
      this.noise.add("Pod/* (of CronJobs)");
    }
    for (const path of this.#isIgnored(subject) || this.#scheduled.has(uid) ? [] : type === "MODIFIED" ? changed : [""]) {
      this.updates.push({
        object: { apiVersion: object.apiVersion ?? "", kind: object.kind ?? "", metadata: object.metadata ?? {} },
        path,
      });
      this.lastChanged = subject;
    }
    const previous = this.#objects.get(uid)?.object ?? original ?? object;
    if (type === "MODIFIED" && this.#templateTimesOf(object) !== this.#templateTimesOf(previous)) this.#restarts.push(object);
    if (type === "DELETED") for (const [value, what] of identitiesOf(object)) this.#former.set(value, what);
    if (type === "DELETED") this.#objects.delete(uid);
    else this.#objects.set(uid, { object, fields });
    if (type === "DELETED" && this.#settled.has(uid) && !isBookkeeping(object)) this.#deleted.push(object);
    if (object.kind === "Job") this.#onJob(object, type === "DELETED");
    this.#checkInvariants(`${subject} was ${type.toLowerCase()}`);
  }

  #onJob(job: KubeObject, isDeleted: boolean): void {
    const { namespace, name, ownerReferences = [], deletionTimestamp } = job.metadata ?? {};
    const key = `${namespace}/${name}`;
    const hasLostOwner = ownerReferences.some((owner) => this.#former.has(owner.uid ?? ""));
    if (!isExpiringJob(job)) this.#expiring.delete(key);
    else if (!deletionTimestamp) {
      this.#expiring.set(key, job);
      this.noise.add("Pod/* (of finished Jobs with a TTL)");
    }
    if (isDeleted && isFinishedJob(job) && !isExpiringJob(job) && !isDerived(job) && !hasLostOwner) this.#removedJobs.set(key, job);
  }

  /** The operator has changed these paths. */
  onEdit(object: KubeObject, paths: readonly string[]): void {
    const uid = object.metadata?.uid ?? "";
    if (isBookkeeping(object) && paths.length > 0) this.#edits[uid] = [...new Set([...(this.#edits[uid] ?? []), ...paths])];
  }

  /** From now on, the deletion of any current object counts. An operator may freely delete what it has only just created. */
  markSettled(): void {
    for (const uid of this.#objects.keys()) this.#settled.add(uid);
  }

  snapshot(): Snapshot {
    // Workload controllers replace pods in any rollout.
    const isByOperator = ({ metadata }: KubeObject): boolean =>
      this.collected.has(metadata?.uid ?? "") ||
      this.writes.some(({ verb, subresource, name }) => (verb === "delete" || subresource === "eviction") && name === metadata?.name);
    const deleted = this.#deleted.filter((object) => !(isDerived(object) || isExpiringJob(object)) || isByOperator(object));
    const expiring = [...this.#expiring.values()];
    const isTransient = ({ kind, metadata = {} }: KubeObject): boolean =>
      (kind === "Pod" && this.#scheduled.has(metadata.uid)) ||
      expiring.some((job) => job.metadata?.uid === (kind === "Pod" ? metadata.ownerReferences?.[0] : metadata)?.uid);
    return {
      objects: [...this.objects.filter((object) => !isTransient(object)), ...expiring],
      deleted,
      gone: [...this.#deleted],
      restarts: [...this.#restarts],
      removedJobs: [...this.#removedJobs.values()],
      originals: [...this.#originals.values()],
      created: { ...this.created },
      edits: { ...this.#edits },
      former: [...this.#former],
      ...this.time,
    };
  }

  /** A new one restarts the workload's pods, although the comparison sees no difference. */
  #templateTimesOf(object: KubeObject & { spec?: { template?: unknown } }): string {
    return (rollsOut(object) ? findTimes(object.spec?.template) : []).filter((time) => isOfRun(time, this.time)).join();
  }

  #checkInvariants(cause: string): void {
    for (const { name, expression, assert } of this.#invariants) {
      try {
        assert(this.objects);
      } catch (error) {
        const reason = (error as Error).message;
        const isFalse = error instanceof UnmetError;
        const message = isFalse
          ? `The invariant "${name}" is violated after ${cause}${name === expression ? "" : `: ${reason}`}`
          : `Cannot evaluate the invariant "${name}" after ${cause}: ${reason}`;
        if (!isFalse) this.invariantError ??= message;
        this.report({ oracle: "invariant", subject: name, message, fields: [], ...(!isFalse && { cause: "unevaluable" }) });
      }
    }
  }
}
