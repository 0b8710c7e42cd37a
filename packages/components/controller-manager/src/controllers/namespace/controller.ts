// Namespace controller: empties a namespace that is being deleted, then lets it go.
//
// N1. Pods go first; everything else only when no pod is left, so that running programs keep what protects them.
// N2. The finalizer is removed only after every resource was listed and found empty.
// N3. A resource that cannot be emptied, as when a webhook denies the deletion, is reported in a condition and does not spare the others.
// No defineController: what is left is known only from the answers to its own deletions, so there is no plan to make before them.
// Source: pkg/controller/namespace/deletion.

import { formatTime } from "@lenj/apimachinery";
import { ignoring, messageOf } from "@lenj/base";
import { type CallOptions, type GroupVersionResource, isApiError, isNotFound, type KubeObject, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import { ExponentialRateLimiter, PlanProblem } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import type { CatalogEntry } from "../../core/resource-catalog.js";
import { makeLoop } from "../../make-loop.js";
import { type Left, namespaceConditions, type Remaining } from "./conditions.js";

const FINALIZER = "kubernetes";
/**
 * The content stays for this long, so that all api-servers refuse new content first. Upstream's namespaceDeletionGracePeriod.
 * No event can replace it: an operator that is deleted together with its resources has this long to remove its finalizers.
 */
const SETTLE_MS = 5_000;
/** Kinds of a namespace that are deleted at the same time: enough to be quick, few enough to leave the api-server to others. */
const PARALLEL_DELETES_MAX = 8;
/** Between attempts while content remains. Each attempt lists every resource. */
const RECHECK = { baseMs: 1_000, maxMs: 8_000 };
const BACKOFF = { baseMs: 5, maxMs: 60_000 };
/** So old a look at what there is was taken after the namespace closed, when nothing new could come into it. */
const CATALOG_AGE_MAX_MS = 500;

/** The result of emptying one resource. */
interface Outcome {
  readonly remaining?: Remaining;
  /** For the condition. */
  readonly failure?: string;
  /** Of a request. */
  readonly error?: unknown;
}

export function createNamespaceController(context: ControllerContext): Controller {
  const { client, clock } = context;
  const namespaces = context.informers.informer<corev1.Namespace>(resources.namespaces);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  /** It has attempts of the namespaces whose grace period is over. */
  const rechecks = new ExponentialRateLimiter(RECHECK);
  const loop: ReturnType<typeof makeLoop> = makeLoop(context, {
    name: "namespace",
    workers: context.config.concurrentNamespaceSyncs,
    caches: [namespaces],
    rateLimiter: new ExponentialRateLimiter(BACKOFF),
    objectOf: (object) => ({ kind: "Namespace", object }),
    reconcile: async (name, signal, revisions = []) => {
      const call = { signal, cause: { revisions, because: "the namespace is terminating" } };
      if (namespaces.lister.getByKey(name)?.metadata?.deletionTimestamp === undefined) return undefined;
      const namespace = await client.get<corev1.Namespace>(resources.namespaces, { name }, call).catch(ignoring(isNotFound));
      if (namespace?.metadata?.deletionTimestamp === undefined || (namespace.spec?.finalizers ?? []).length === 0) return undefined;
      const recheckMs = rechecks.nextDelayMs(name);
      const ofPods = await empty(resources.pods, namespace, call);
      const catalog = await context.catalog.read({ maxAgeMs: CATALOG_AGE_MAX_MS, signal });
      const others = ofPods.remaining === undefined ? await emptyAll(namespace, catalog.entries.filter(isContent), call) : [];
      const outcomes = [ofPods, ...others];
      // As upstream, the conditions do not count the pods that the rest waits for.
      const remaining = others.flatMap((outcome) => outcome.remaining ?? []);
      const failures = outcomes.flatMap(({ failure }) => failure ?? []);
      const updated = await writeConditions(namespace, { remaining, failures, stale: catalog.stale }, call);
      for (const { error } of outcomes) if (error !== undefined) throw error;
      if (catalog.stale.length > 0) {
        // An extension server is often back long before the back-off ends.
        loop.queue.addAfter(name, recheckMs);
        throw new PlanProblem(`discovery fails for ${catalog.stale.join(", ")}: repair or delete the APIService`);
      }
      if (outcomes.some((outcome) => outcome.remaining !== undefined)) return { requeueAfterMs: recheckMs, keepsCauses: true };
      const finalizers = [...new Set(updated.spec?.finalizers)].filter((finalizer) => finalizer !== FINALIZER).sort();
      await client
        .update(resources.namespaces, { ...updated, spec: { ...updated.spec, finalizers } }, { subresource: "finalize", ...call })
        .catch(ignoring(isNotFound));
      return undefined;
    },
  });

  async function emptyAll(namespace: corev1.Namespace, contents: readonly CatalogEntry[], call: CallOptions): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    for (let first = 0; first < contents.length; first += PARALLEL_DELETES_MAX) {
      const batch = contents.slice(first, first + PARALLEL_DELETES_MAX);
      outcomes.push(...(await Promise.all(batch.map((resource) => empty(resource, namespace, call)))));
    }
    return outcomes;
  }

  /** Deletes all objects of a resource. */
  async function empty(gvr: GroupVersionResource, { metadata }: corev1.Namespace, call: CallOptions): Promise<Outcome> {
    const { name: namespace = "", deletionTimestamp = "" } = metadata ?? {};
    const resource = { group: gvr.group, version: gvr.version, resource: gvr.resource };
    try {
      const before = await client.list<KubeObject>(resource, { namespace, ...call });
      if (before.items.length === 0) return {};
      await client.deleteCollection(resource, { namespace }, { propagationPolicy: "Background", ...call }).catch(async (error: unknown) => {
        if (!isUnserved(error)) throw error;
        for (const item of before.items)
          await client
            .delete(resource, { namespace, name: item.metadata?.name ?? "" }, { propagationPolicy: "Background", ...call })
            .catch(ignoring(isUnserved));
      });
      const { items } = await client.list<KubeObject>(resource, { namespace, ...call });
      const finalizers = new Map<string, number>();
      for (const finalizer of items.flatMap((item) => item.metadata?.finalizers ?? []))
        finalizers.set(finalizer, (finalizers.get(finalizer) ?? 0) + 1);
      if (items.length === 0) return {};
      const remaining = { resource: `${gvr.resource}.${gvr.group}`, count: items.length, finalizers };
      const graceMs = gvr === resources.pods ? longestGraceMs(items as corev1.Pod[]) : 0;
      if (finalizers.size > 0 || clock.wallMs() < Date.parse(deletionTimestamp) + graceMs) return { remaining };
      const where = `${namespace} for gvr: ${gvr.group}/${gvr.version}, Resource=${gvr.resource}`;
      return { remaining, failure: `unexpected items still remain in namespace: ${where}` };
    } catch (error) {
      // Not served by this api-server, so nothing can be stored in it.
      if (isUnserved(error)) return {};
      return { error, failure: messageOf(error) };
    }
  }

  async function writeConditions(namespace: corev1.Namespace, left: Left, call: CallOptions): Promise<corev1.Namespace> {
    const conditions = namespaceConditions(namespace, left, formatTime(clock.wallMs()));
    const isSame = namespace.status?.phase === "Terminating" && isSameJSON(namespace.status.conditions, conditions);
    if (isSame) return namespace;
    const next: corev1.Namespace = { ...namespace, status: { ...namespace.status, phase: "Terminating", conditions } };
    // Conditions that a webhook or policy denies do not keep the namespace.
    const isDenied = (error: unknown): boolean =>
      namespace.status?.phase === "Terminating" && isApiError(error) && [400, 403, 422].includes(error.code);
    return (await client.update(resources.namespaces, next, { subresource: "status", ...call }).catch(ignoring(isDenied))) ?? namespace;
  }

  const enqueue = (namespace: corev1.Namespace): void => {
    if (namespace.metadata?.deletionTimestamp !== undefined) loop.queue.addAfter(namespace.metadata.name ?? "", SETTLE_MS);
  };
  namespaces.addHandler({
    onAdd: enqueue,
    onUpdate: (_, namespace) => enqueue(namespace),
    onDelete: ({ metadata }) => rechecks.forget(metadata?.name ?? ""),
  });
  pods.addHandler({
    onDelete: ({ metadata: { namespace = "" } = {} }) => {
      if (rechecks.attempts(namespace) === 0) return;
      // What waited for the pods gets the short delays too.
      rechecks.forget(namespace);
      loop.queue.addAfter(namespace, 100);
    },
  });
  return loop;
}

const isUnserved = (error: unknown): boolean => isNotFound(error) || (isApiError(error) && error.code === 405);

/** Pods went before. */
function isContent({ group, resource, namespaced, verbs }: CatalogEntry): boolean {
  return namespaced && verbs.includes("delete") && verbs.includes("list") && !(group === "" && resource === "pods");
}

function longestGraceMs(pods: readonly corev1.Pod[]): number {
  return pods.reduce((max, pod) => Math.max(max, isPodFinished(pod) ? 0 : (pod.spec?.terminationGracePeriodSeconds ?? 0) * 1_000), 0);
}
