// ResourceQuota controller: gives back to quotas what is gone, and counts for new ones what is there.
//
// As upstream, it recounts only when a quota's limits change, when an object goes or its usage changes, and periodically. What the API
// server booked for a create that then failed stays booked until one of those.
import { type Amounts, addAmounts, formatAmounts, parseAmounts, quotaRulesOf, usageInQuota } from "@lenj/api/quota";
import { startDeadline } from "@lenj/base";
import { type GroupVersionResource, type Informer, type KubeObject, objectName, qualifiedResource, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import type { CatalogEntry } from "../../core/resource-catalog.js";
import { metadataOnly } from "../../observe/metadata-only.js";
import { freesRoom, isSettled, planQuota } from "./plan.js";

/** Changes of a namespace's objects that are counted together. */
const BATCH_MS = 200;
const CATALOG_AGE_MS = 30_000;
/** A resource that cannot be listed, such as one with a broken conversion webhook, must not occupy the workers for ever. */
const SYNC_WAIT_MS = 5_000;
/** What counts more than their number, so that they are needed whole. */
const whole = [resources.pods, resources.services, resources.persistentVolumeClaims];

type Scoped = Partial<Record<"activeDeadlineSeconds" | "volumeAttributesClassName" | "currentVolumeAttributesClassName", unknown>>;

interface Count {
  readonly counted: Amounts;
  readonly unlisted: string[];
}

export function createResourceQuotaController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const quotas = informers.informer<corev1.ResourceQuota>(resources.resourceQuotas);
  const quotasCounting = (resource: GroupVersionResource, { metadata }: KubeObject): string[] =>
    quotas.lister
      .list(metadata?.namespace)
      .filter(({ spec }) => Object.keys(spec?.hard ?? {}).some(quotaRulesOf(resource).counts))
      .map(objectName);
  const changesUsage = (resource: GroupVersionResource, before: KubeObject | undefined, after: KubeObject | undefined): boolean => {
    if (before === undefined || after === undefined) return after === undefined;
    // A Service that only loses a port keeps its node port booked until the next recount.
    if (resource === resources.services) return (before as corev1.Service).spec?.type !== (after as corev1.Service).spec?.type;
    // These fields decide the scopes.
    const stateOf = (object: KubeObject & { readonly spec?: Scoped; readonly status?: Scoped }): unknown => [
      formatAmounts(quotaRulesOf(resource).usage(object, clock.wallMs())),
      [object.spec?.activeDeadlineSeconds, object.spec?.volumeAttributesClassName, object.status?.currentVolumeAttributesClassName],
    ];
    return !isSameJSON(stateOf(before), stateOf(after));
  };
  const caches = new Map<string, Informer<KubeObject>>(
    whole.map((resource) => [qualifiedResource(resource), informers.informer<KubeObject>(resource)]),
  );
  const bookedAtMs = new Map<string, number>();
  /** The quotas whose last booking the caches have shown (RQ2). */
  const caughtUp = new Set<string>();
  quotas.addHandler({
    onUpdate: (before, after) => {
      if (!hasMore(before, after)) return;
      bookedAtMs.set(objectName(after), clock.monotonicMs());
      caughtUp.delete(objectName(after));
    },
    onDelete: (quota) => {
      bookedAtMs.delete(objectName(quota));
      caughtUp.delete(objectName(quota));
    },
  });

  /** Makes caches as quotas name what nobody counted before. Undefined: it has not synced in time. */
  const cacheOf = async (entry: CatalogEntry, signal: AbortSignal): Promise<Informer<KubeObject> | undefined> => {
    const id = qualifiedResource(entry);
    const { group, version, resource } = entry;
    const gvr = { group, version, resource };
    // Claims for devices count by their spec and that of their classes, which are watched only once a quota names them.
    const options = group === "resource.k8s.io" ? {} : { transform: metadataOnly };
    // Always from the factory: the informer of a CRD is stopped when the CRD is deleted, and is another one if it comes back.
    const cache = informers.existing<KubeObject>(gvr) ?? informers.informer<KubeObject>(gvr, options);
    if (caches.get(id) !== cache) {
      caches.set(id, cache);
      const onChange = (object: KubeObject): void => {
        for (const name of quotasCounting(gvr, object)) loop.queue.addAfter(name, BATCH_MS);
      };
      cache.addHandler({ onDelete: onChange });
      informers.start();
    }
    if (cache.hasSynced) return cache;
    const deadline = startDeadline(clock, SYNC_WAIT_MS, signal);
    await cache
      .whenSynced(deadline.signal)
      .catch(() => signal.throwIfAborted())
      .finally(() => deadline.cancel());
    return cache.hasSynced ? cache : undefined;
  };

  const count = async (quota: corev1.ResourceQuota, source: "cache" | "live", signal: AbortSignal): Promise<Count> => {
    const namespace = quota.metadata?.namespace;
    const names = Object.keys(quota.spec?.hard ?? {});
    const { entries } = await context.catalog.read({ maxAgeMs: CATALOG_AGE_MS, signal });
    const named = entries.filter((entry) => isQuotable(entry) && names.some(quotaRulesOf(entry).counts));
    let counted: Amounts = new Map();
    const unlisted: string[] = [];
    const classes = entries.find((entry) => qualifiedResource(entry) === "deviceclasses.resource.k8s.io");
    if (classes !== undefined && named.some(({ group }) => group === classes.group)) await cacheOf(classes, signal);
    for (const entry of named) {
      const rules = quotaRulesOf(entry, (other, within) => caches.get(qualifiedResource(other))?.lister.list(within) ?? []);
      const cache = await cacheOf(entry, signal);
      const objects = source === "live" ? await cache?.listLive?.({ namespace, signal }) : cache?.lister.list(namespace);
      if (objects === undefined) unlisted.push(qualifiedResource(entry));
      else counted = addAmounts(counted, usageInQuota(quota, { rules, objects: objects as never, nowMs: clock.wallMs() }));
    }
    return { counted, unlisted };
  };

  const loop = defineController(context, {
    name: "resourcequota",
    component: "resourcequota-controller",
    resource: resources.resourceQuotas,
    apiVersion: "v1",
    kind: "ResourceQuota",
    workers: 5,
    watches: [
      watch(quotas, itself, { predicate: (before, after) => before === undefined || !isSameJSON(before.spec, after?.spec) }),
      ...whole.map((resource) =>
        watch(informers.informer<KubeObject>(resource), (object) => quotasCounting(resource, object), {
          predicate: (before, after) => changesUsage(resource, before, after),
          batchMs: BATCH_MS,
        }),
      ),
    ],
    observe: async (name, signal) => {
      const object = quotas.lister.getByKey(name);
      if (object === undefined) return undefined;
      const booked = bookedAtMs.get(name);
      const cached = await count(object, "cache", signal);
      const bookedMsAgo = booked === undefined ? undefined : clock.monotonicMs() - booked;
      const used = parseAmounts(object.status?.used);
      const isFirst = [...cached.counted.keys()].some((one) => !used.has(one));
      const isDoubted = isFirst || (freesRoom(cached.counted, used) && !caughtUp.has(name) && isSettled(bookedMsAgo));
      const live = isDoubted ? await count(object, "live", signal) : undefined;
      if (booked === bookedAtMs.get(name) && !freesRoom(cached.counted, live?.counted ?? used)) caughtUp.add(name);
      return { object, ...(live ?? cached), bookedMsAgo };
    },
    plan: ({ unlisted, ...observed }) => ({
      ...planQuota(observed),
      ...(unlisted.length > 0 && { problem: `cannot list ${unlisted.join(", ")}` }),
    }),
  });
  return loop;
}

function isQuotable({ group, resource, namespaced, verbs }: CatalogEntry): boolean {
  const isEvent = group === "" && resource === "events";
  return namespaced && !isEvent && ["create", "delete", "list", "watch"].every((verb) => verbs.includes(verb));
}

function hasMore(before: corev1.ResourceQuota, after: corev1.ResourceQuota): boolean {
  const old = parseAmounts(before.status?.used);
  return [...parseAmounts(after.status?.used)].some(([name, amount]) => (old.get(name)?.compare(amount) ?? -1) < 0);
}
