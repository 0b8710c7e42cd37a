// Evicting a pod: a deletion that asks the pod's disruption budget first.
// Source: pkg/registry/core/pod/storage/eviction.go.
// E1. Admission sees the Eviction alone: neither the pod's new condition nor its deletion.
// E2. The client's preconditions hold before the pod is changed. As upstream, the budget is charged before they are checked.
// E3. A pod that goes free of charge because of its state goes only in that state.

import {
  checkDeletePreconditions,
  cloneJSON,
  compileLabelSelector,
  type DeleteOptions,
  field,
  formatTime,
  isStatusError,
  newBadRequest,
  newForbidden,
  newInvalid,
  newNotFound,
  newPlainError,
  newSuccess,
  newTooManyRequests,
  type StatusError,
} from "@lenj/apimachinery";
import { isReady } from "@lenj/client/object-state";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import type { CachedObject } from "../core/cached-object.js";
import { type Call, groupResourceOf } from "../handlers/call.js";
import { type Action, type RegistryContext, storeOfResource } from "../handlers/handler-context.js";
import { freshnessTimeoutMs, tooLargeResourceVersion } from "../handlers/list.js";
import { storeOf } from "../resources/served-resources.js";
import { deleteStored } from "./delete.js";
import { withPodCondition } from "./pod-conditions.js";
import { checkKeyName } from "./preconditions.js";

type Budget = policyv1.PodDisruptionBudget;

/** Writes a budget's status in a request of the server's own. Throws StatusError Conflict. */
export type BudgetWriter = (budget: Budget, signal: AbortSignal) => Promise<unknown>;

/** Pods named in a budget's status that are not gone yet. More means that their deletion is stuck. */
const disruptedPodsMax = 2_000;
const DISRUPTION_ALLOWED = "DisruptionAllowed";

export async function evictPod(context: RegistryContext, call: Call, action: Action, writeBudget: BudgetWriter): Promise<object> {
  const eviction = action.body as policyv1.Eviction;
  if (eviction.metadata?.name !== call.name) throw newBadRequest("name in URL does not match name in Eviction object");
  const unsafe = "ignoreStoreReadErrorWithClusterBreakingPotential";
  if (eviction.deleteOptions?.[unsafe])
    throw newInvalid({ group: "policy", kind: "Eviction" }, call.name, [
      field.invalid(`deleteOptions.${unsafe}`, true, "can not be set for pod eviction, try after removing the option"),
    ]);
  if (action.dryRun && eviction.deleteOptions !== undefined) {
    const asked = action.dryRunValues ?? ["All"];
    eviction.deleteOptions.dryRun ??= [...asked];
    const [inQuery, inBody] = [asked.join(" "), eviction.deleteOptions.dryRun.join(" ")];
    if (inQuery !== inBody) throw newPlainError(`Non-matching dry-run options in request and content: [${inQuery}] and [${inBody}]`);
  }
  await action.validate(eviction);
  const options = (eviction.deleteOptions ?? (action.dryRun ? { dryRun: ["All"] } : {})) as DeleteOptions;
  checkKeyName(call);
  const store = storeOf(call.endpoint.resource);
  for (;;) {
    const state = await store.get(store.keyOf(call.namespace, call.name), call.signal);
    if (state === undefined) throw newNotFound(groupResourceOf(call), call.name);
    const pod = state.object as corev1.Pod;
    const budget = isExempt(pod) ? undefined : await findBudget(context, pod, call.signal);
    const isFree =
      budget === undefined ? pod.status?.phase === "Pending" && !pod.metadata?.deletionTimestamp : isUnhealthyAndFree(pod, budget);
    if (budget !== undefined && !isFree) await charge(context, call, { budget, writeBudget, dryRun: (options.dryRun ?? []).length > 0 });
    const isPinned = isFree && options.preconditions?.resourceVersion === undefined;
    // As upstream, an unhealthy pod's version replaces the one that the client gave.
    const preconditions =
      isPinned || (isFree && budget !== undefined)
        ? { ...options.preconditions, resourceVersion: pod.metadata?.resourceVersion }
        : options.preconditions;
    try {
      await markAndDelete(context, call, { ...options, preconditions }, state);
      return newSuccess(201);
    } catch (error) {
      if (!isPinned || !isStatusError(error, "Conflict")) throw error;
      if (budget !== undefined) throw stillProcessing(budget);
      // A pending pod changed meanwhile, and may be running now.
      checkDeletePreconditions(call.endpoint.declaration, pod.metadata ?? {}, options);
    }
  }
}

/** Pods that run nothing cost their budget nothing. */
function isExempt({ metadata, status }: corev1.Pod): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed" || status?.phase === "Pending" || Boolean(metadata?.deletionTimestamp);
}

async function findBudget(context: RegistryContext, pod: corev1.Pod, signal: AbortSignal): Promise<Budget | undefined> {
  const store = storeOfResource(context, "policy", "poddisruptionbudgets");
  // A server that has just started knows of no budget yet, which is not to say that there is none.
  const revision = await store.storage.currentRevision({ signal });
  if (!(await store.freshness.waitFor(revision, { timeoutMs: freshnessTimeoutMs, signal }))) throw tooLargeResourceVersion(store, revision);
  const budgets = store.cache
    .list({ keyPrefix: `${pod.metadata?.namespace ?? ""}/`, exactKey: undefined, matches: undefined })
    .filter(({ object }) => {
      const selector = (object as policyv1.PodDisruptionBudget).spec?.selector;
      return selector !== undefined && compileLabelSelector(selector).matches(pod.metadata?.labels);
    });
  if (budgets.length > 1)
    throw newPlainError("This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.");
  return budgets[0]?.object as Budget | undefined;
}

/** A pod that is not ready takes nothing away from those that are. Source: unhealthyPodEvictionPolicy, KEP-3017. */
function isUnhealthyAndFree(pod: corev1.Pod, budget: policyv1.PodDisruptionBudget): boolean {
  if (isReady(pod)) return false;
  if (budget.spec?.unhealthyPodEvictionPolicy === "AlwaysAllow") return true;
  const { currentHealthy = 0, desiredHealthy = 0 } = budget.status ?? {};
  return currentHealthy >= desiredHealthy && desiredHealthy > 0;
}

async function charge(
  context: RegistryContext,
  { namespace, name: podName, signal }: Call,
  { budget: found, writeBudget, dryRun }: { readonly budget: Budget; readonly writeBudget: BudgetWriter; readonly dryRun: boolean },
): Promise<void> {
  const store = storeOfResource(context, "policy", "poddisruptionbudgets");
  const name = found.metadata?.name ?? "";
  for (let budget = cloneJSON(found); ;) {
    checkBudget(budget);
    if (dryRun) return;
    const now = formatTime(context.clock.wallMs());
    const status = budget.status as policyv1.PodDisruptionBudgetStatus;
    status.disruptionsAllowed = (status.disruptionsAllowed ?? 0) - 1;
    if (status.disruptionsAllowed === 0) noteUsedUp(status, now);
    status.disruptedPods = { ...status.disruptedPods, [podName]: now };
    try {
      await writeBudget(budget, signal);
      return;
    } catch (error) {
      if (!isStatusError(error, "Conflict")) throw error;
    }
    const newer = await store.get(store.keyOf(namespace, name), signal);
    if (newer === undefined) throw newNotFound(store.groupResource, name);
    budget = cloneJSON(newer.object) as Budget;
  }
}

/** Others read from the condition, too, and the controller's next look may take a moment. */
function noteUsedUp(status: policyv1.PodDisruptionBudgetStatus, now: string): void {
  const before = status.conditions?.find(({ type }) => type === DISRUPTION_ALLOWED);
  const condition = {
    type: DISRUPTION_ALLOWED,
    status: "False",
    reason: "InsufficientPods",
    message: "",
    observedGeneration: status.observedGeneration,
    lastTransitionTime: before?.status === "False" ? before.lastTransitionTime : now,
  };
  if (before === undefined) status.conditions = [...(status.conditions ?? []), condition];
  else Object.assign(before, condition);
}

function checkBudget(budget: policyv1.PodDisruptionBudget): void {
  const name = budget.metadata?.name ?? "";
  const status = budget.status ?? ({} as policyv1.PodDisruptionBudgetStatus);
  if ((status.observedGeneration ?? 0) < (budget.metadata?.generation ?? 0)) throw stillProcessing(budget);
  const allowed = status.disruptionsAllowed ?? 0;
  const subject = { group: "policy", resource: "poddisruptionbudget" };
  if (allowed < 0) throw newForbidden(subject, name, "pdb disruptions allowed is negative");
  if (Object.keys(status.disruptedPods ?? {}).length > disruptedPodsMax)
    throw newForbidden(subject, name, "DisruptedPods map too big - too many evictions not confirmed by PDB controller");
  if (allowed > 0) return;
  throw blocked([{ reason: "DisruptionBudget", message: refusalOf(name, status) }], 0);
}

function refusalOf(name: string, { currentHealthy = 0, desiredHealthy = 0, conditions }: policyv1.PodDisruptionBudgetStatus): string {
  const why = conditions?.find(({ type, status, message }) => type === DISRUPTION_ALLOWED && status === "False" && message !== "");
  const budget = `The disruption budget ${name}`;
  // The numbers of a budget that could not be worked out are old.
  if (why?.reason === "SyncFailed") return `${budget} does not allow evicting pods currently because it failed sync: ${why.message}`;
  if (currentHealthy <= desiredHealthy) return `${budget} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`;
  return `${budget} does not allow evicting pods currently${why === undefined ? "" : ` (${why.reason}): ${why.message}`}`;
}

function blocked(causes: { reason: string; message: string }[], retryAfterSeconds: number): StatusError {
  return newTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", retryAfterSeconds, causes);
}

function stillProcessing({ metadata }: Budget): StatusError {
  const message = `The disruption budget ${metadata?.name ?? ""} is still being processed by the server.`;
  return blocked([{ reason: "DisruptionBudget", message }], 10);
}

/** Says in the pod's status why it goes, for its owner, and deletes it. */
async function markAndDelete(context: RegistryContext, call: Call, options: DeleteOptions, read: CachedObject): Promise<void> {
  if ((options.dryRun ?? []).length > 0) return void (await deleteStored(context, call, { options }, read));
  const mark = ({ object }: CachedObject): { write: corev1.Pod } => {
    const pod = cloneJSON(object) as corev1.Pod;
    checkDeletePreconditions(call.endpoint.declaration, pod.metadata ?? {}, options);
    const condition = { type: "DisruptionTarget", status: "True", reason: "EvictionByEvictionAPI", message: "Eviction API: evicting" };
    pod.status = { ...pod.status, conditions: withPodCondition(pod.status?.conditions, condition, formatTime(context.clock.wallMs())) };
    return { write: pod };
  };
  const marked = await storeOf(call.endpoint.resource).update(read.key, mark, call.signal, read);
  context.journal.record(call, "update", marked);
  const { preconditions: given } = options;
  const preconditions = given?.resourceVersion === undefined ? given : { ...given, resourceVersion: String(marked.state.revision) };
  await deleteStored(context, call, { options: { ...options, preconditions } }, marked.state);
}
