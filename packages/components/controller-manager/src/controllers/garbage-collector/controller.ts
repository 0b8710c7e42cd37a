// Garbage collector: deletes what lost its last owner, and carries out foreground and orphan deletion.
//
// GC1. An object is deleted only after the api-server said that each of its owners is absent (by uid) or being deleted in foreground.
// GC2. Every delete and patch carries the uid it was decided for, and a delete on the word of a watch the version as well.
// GC3. What the watches say of owners that live on is enough to leave an object alone; most changes ask nobody anything.
// GC4. An owner in foreground deletion goes when no dependent with blockOwnerDeletion is left.
// GC5. The finalizers orphan and foregroundDeletion stay until the watches have synced: a dependent may not have been seen yet.
// GC6. Dependents are reconciled when their owner's foreground deletion begins, and before the owner. As upstream, one that appears
//      later stays until the owner is reconciled again.
// No defineController: it works on uids of every resource there is, and each step hangs on what the api-server answers to the last.
// Source: pkg/controller/garbagecollector.
import { isPathSegmentName } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import {
  type EventRecorder,
  type Informer,
  isNotFound,
  isOutdatedWrite,
  type KubeObject,
  objectName,
  qualifiedResource,
  resources,
} from "@lenj/client";
import type { WriteCause } from "@lenj/client/cause";
import type { metav1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import { type CatalogEntry, ResourceCatalog } from "../../core/resource-catalog.js";
import { makeLoop, makePeriodicLoop } from "../../make-loop.js";
import { metadataOnly } from "../../observe/metadata-only.js";
import { FOREGROUND, type GraphNode, isInCircle, ORPHAN, OwnerGraph, type OwnerState, planCollect } from "./graph.js";

/** Resources come and go with CustomResourceDefinitions. */
const RENEWAL_MS = 30_000;
/** A resource that cannot be listed holds up finalizers for no longer than this. */
const SYNC_WAIT_MS = 30_000;
const SYNC_POLL_MS = 100;
/** Owners that are remembered as absent; the oldest are forgotten. */
const absentMax = 500;
const builtIn: ReadonlySet<string> = new Set(Object.values(resources).map(qualifiedResource));

export function createGarbageCollector(context: ControllerContext): Controller {
  const collector = new GarbageCollector(context);
  const loop = makeLoop(context, {
    name: "garbage_collector",
    workers: context.config.concurrentGCSyncs,
    // Owners are looked up live, so only finalizers wait for complete caches (GC5).
    caches: [],
    objectOf: (uid) => collector.objectOf(uid),
    reconcile: (uid, signal, revisions = []) => collector.reconcile(uid, { signal, cause: { revisions } }),
  });
  collector.enqueue = (uid) => loop.queue.add(uid);
  const renewal = makePeriodicLoop(context, {
    name: "garbage_collector_resources",
    periodMs: RENEWAL_MS,
    caches: [],
    work: async (signal) => collector.onCatalog(await context.catalog.read({ maxAgeMs: 0, signal })),
  });
  return joinControllers("garbage_collector", [loop, renewal]);
}

/** The options of one reconcile's requests. */
interface Call {
  readonly signal: AbortSignal;
  readonly cause: WriteCause;
}

const withReason = ({ signal, cause }: Call, because: string): Call => ({ signal, cause: { ...cause, because } });

class GarbageCollector {
  readonly #graph = new OwnerGraph();
  readonly #context: ControllerContext;
  readonly #watched = new Map<
    string,
    { readonly entry: CatalogEntry; readonly informer: Informer<KubeObject>; readonly sinceMs: number }
  >();
  readonly #recorder: EventRecorder;
  /** Objects with an owner that no watch has shown. They are reconciled again at each renewal. */
  readonly #undecided = new Set<string>();
  /** Owners that the api-server did not have. */
  readonly #absent = new Set<string>();
  #catalog = new ResourceCatalog();
  enqueue: (uid: string) => void = () => {};

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#recorder = context.recorder("garbage-collector-controller");
  }

  /** Watches what is new, and forgets what is served no more together with its objects. */
  onCatalog(catalog: ResourceCatalog): void {
    const { informers } = this.#context;
    this.#catalog = catalog;
    const collectable = new Map(
      catalog.entries.filter(isCollectable).map((entry) => [`${entry.version} ${qualifiedResource(entry)}`, entry]),
    );
    for (const [id, { entry, informer }] of this.#watched) {
      const isUnknown = catalog.stale.some((name) => name.startsWith(`${entry.group}/`));
      if (collectable.has(id) || isUnknown || builtIn.has(qualifiedResource(entry))) continue;
      this.#watched.delete(id);
      informers.forget(gvrOf(entry));
      for (const object of informer.lister.list()) this.onDelete(object.metadata?.uid ?? "");
    }
    for (const [id, entry] of collectable) {
      if (this.#watched.has(id)) continue;
      const informer = informers.existing(gvrOf(entry)) ?? informers.informer(gvrOf(entry), { transform: metadataOnly });
      this.#watched.set(id, { entry, informer, sinceMs: this.#context.clock.monotonicMs() });
      informer.addHandler({
        onAdd: (object) => this.onPut(entry, object),
        onUpdate: (_, object) => this.onPut(entry, object),
        onDelete: (object) => this.onDelete(object.metadata?.uid ?? ""),
      });
    }
    informers.start();
    for (const uid of this.#undecided) this.enqueue(uid);
    this.#undecided.clear();
  }

  objectOf(uid: string): { kind: string; object: string } {
    const node = this.#graph.get(uid);
    return node === undefined ? { kind: "", object: uid } : { kind: node.resource.kind, object: objectName({ metadata: keyOf(node) }) };
  }

  onPut(entry: CatalogEntry, object: KubeObject): void {
    const before = this.#graph.get(object.metadata?.uid ?? "");
    const node = this.#graph.put(entry, object);
    for (const { uid, blockOwnerDeletion } of before?.owners ?? []) {
      const isBlocked = node.owners.some((owner) => owner.uid === uid && owner.blockOwnerDeletion === true);
      if (blockOwnerDeletion === true && !isBlocked && this.#graph.get(uid)?.isDeleting === true) this.enqueue(uid);
    }
    // As upstream, a reference is checked when its UID appears, and not again when its other fields change.
    const added = node.owners.filter((owner) => before?.owners.some(({ uid }) => uid === owner.uid) !== true);
    for (const owner of added) this.#reportInvalidNamespace(node, owner);
    if (before === undefined)
      for (const dependent of this.#graph.dependentsOf(node.uid))
        for (const owner of dependent.owners) if (owner.uid === node.uid) this.#reportInvalidNamespace(dependent, owner);
    if (!isNews(before, node)) return;
    // GC6.
    if (isWaiting(node) && !(before && isWaiting(before)))
      for (const dependent of this.#graph.dependentsOf(node.uid)) this.enqueue(dependent.uid);
    if (node.isDeleting || !added.every((owner) => this.#knownOwner(node, owner))) this.enqueue(node.uid);
  }

  /** For a reference to a namespaced owner from outside its namespace. */
  #reportInvalidNamespace(dependent: GraphNode, { apiVersion, kind, name, uid }: metav1.OwnerReference): void {
    const namespace = dependent.namespace ?? "";
    if ((this.#graph.get(uid)?.namespace ?? namespace) === namespace) return;
    const { group, version, kind: ownKind } = dependent.resource;
    this.#recorder.event(
      { apiVersion: group === "" ? version : `${group}/${version}`, kind: ownKind, ...keyOf(dependent), uid: dependent.uid },
      "Warning",
      "OwnerRefInvalidNamespace",
      `ownerRef [${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}] does not exist in namespace "${namespace}"`,
    );
  }

  onDelete(uid: string): void {
    const dependents = this.#graph.dependentsOf(uid);
    const node = this.#graph.remove(uid);
    for (const dependent of dependents) this.enqueue(dependent.uid);
    for (const owner of node?.owners ?? []) if (this.#graph.get(owner.uid)?.isDeleting === true) this.enqueue(owner.uid);
  }

  async reconcile(uid: string, call: Call): Promise<{ requeueAfterMs: number; keepsCauses: true } | void> {
    const node = this.#graph.get(uid);
    const awaitsDependents = node?.isDeleting === true && node.finalizers.some((name) => name === ORPHAN || name === FOREGROUND);
    if (awaitsDependents && this.#isSyncing()) return { requeueAfterMs: SYNC_POLL_MS, keepsCauses: true };
    // GC3: at a start many are seen before their owners.
    if (node === undefined || this.#isSettled(node) || (await this.#collectAsSeen(node, call))) return;
    const latest = await this.#read(node.resource, node.namespace, node.name, call);
    if (latest?.metadata?.uid !== uid) {
      this.onDelete(uid);
      return;
    }
    const { deletionTimestamp, finalizers = [], ownerReferences = [] } = latest.metadata;
    if (deletionTimestamp !== undefined) {
      if (finalizers.includes(ORPHAN)) await this.#orphanDependents(node, latest, call);
      else if (finalizers.includes(FOREGROUND)) await this.#finishForeground(node, latest, call);
      return;
    }
    const states = await this.#ownerStates(node, ownerReferences, call);
    if (states === undefined || [...states].some(([owner, state]) => state !== "absent" && this.#graph.get(owner) === undefined))
      this.#undecided.add(uid);
    if (states === undefined) return;
    const dependents = this.#graph.dependentsOf(uid);
    const decision = planCollect(states, dependents.length > 0, finalizers);
    if (decision.verb === "dropOwners") {
      await this.#patchMetadata(
        node,
        {
          resourceVersion: latest.metadata.resourceVersion,
          ownerReferences: ownerReferences.filter((owner) => !decision.uids.includes(owner.uid)),
        },
        call,
      );
    } else if (decision.verb === "delete") {
      const isUnblocking = isInCircle(states, dependents);
      if (isUnblocking) {
        const unblocked = ownerReferences.map((owner) => (owner.blockOwnerDeletion ? { ...owner, blockOwnerDeletion: false } : owner));
        await this.#patchMetadata(node, { resourceVersion: latest.metadata.resourceVersion, ownerReferences: unblocked }, call);
      }
      await this.#delete(node, isUnblocking ? undefined : latest, decision.policy, withReason(call, decision.because));
    }
  }

  #isSyncing(): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    return [...this.#watched.values()].some(({ informer, sinceMs }) => !informer.hasSynced && nowMs - sinceMs < SYNC_WAIT_MS);
  }

  /**
   * Most objects that lost their owner are as the watch showed them: one request takes such a one away, if it has not changed since.
   * False: it takes a closer look.
   */
  async #collectAsSeen(node: GraphNode, call: Call): Promise<boolean> {
    const { uid, resourceVersion, owners, finalizers, isDeleting } = node;
    const isPlain = !isDeleting && finalizers.length === 0 && owners.length > 0 && resourceVersion !== "";
    if (!isPlain || this.#graph.dependentsOf(uid).length > 0) return false;
    const states = await this.#ownerStates(node, owners, call);
    if (states === undefined || ![...states.values()].every((state) => state === "absent")) return false;
    const because = "no owner is left";
    this.#context.logger.debug("Deleting item", { resource: node.resource.resource, object: node.name, because });
    try {
      const preconditions = { uid, resourceVersion };
      await this.#context.client.delete(gvrOf(node.resource), keyOf(node), {
        preconditions,
        propagationPolicy: "Background",
        ...withReason(call, because),
      });
      return true;
    } catch (error) {
      if (isOutdatedWrite(error) || isNotFound(error)) return false;
      throw error;
    }
  }

  #isSettled(node: GraphNode): boolean {
    return !node.isDeleting && node.owners.every((owner) => this.#isSolid(node, owner));
  }

  /** Whether an owner is there and stays, as far as the watches have shown. */
  #isSolid(dependent: GraphNode, owner: metav1.OwnerReference): boolean {
    return this.#knownOwner(dependent, owner)?.isDeleting === false;
  }

  #knownOwner(dependent: GraphNode, { uid, name, kind }: metav1.OwnerReference): GraphNode | undefined {
    const known = this.#graph.get(uid);
    const isNamed =
      known?.name === name && known.resource.kind === kind && (known.namespace ?? dependent.namespace) === dependent.namespace;
    return isNamed ? known : undefined;
  }

  /** Undefined: an owner cannot be looked up, so the object is left alone. */
  async #ownerStates(node: GraphNode, owners: readonly metav1.OwnerReference[], call: Call): Promise<Map<string, OwnerState> | undefined> {
    const states = new Map<string, OwnerState>();
    for (const owner of owners) {
      const entry = this.#catalog.findServed(owner.apiVersion, owner.kind);
      // A cluster-scoped object cannot name a namespaced owner. As upstream, it is then never collected.
      if (entry === undefined || (entry.namespaced && node.namespace === undefined)) return undefined;
      // client-go sends no request for such a name.
      if (isPathSegmentName(owner.name).length > 0) return undefined;
      if (this.#isSolid(node, owner)) {
        states.set(owner.uid, "solid");
        continue;
      }
      const namespace = entry.namespaced ? node.namespace : undefined;
      // Another namespace or kind may have an owner of this uid after all: who named it wrong was answered for the wrong place only.
      const place = [owner.apiVersion, owner.kind, namespace, owner.name, owner.uid].join("/");
      const live = this.#absent.has(place) ? undefined : await this.#read(entry, namespace, owner.name, call);
      if (live?.metadata?.uid !== owner.uid) {
        states.set(owner.uid, "absent");
        this.#noteAbsent(place);
      } else if (live.metadata.deletionTimestamp !== undefined && (live.metadata.finalizers ?? []).includes(FOREGROUND))
        states.set(owner.uid, "waiting");
      else states.set(owner.uid, "solid");
    }
    return states;
  }

  /** A uid never comes back: its dependents, often many, need no further answer. */
  #noteAbsent(place: string): void {
    this.#absent.add(place);
    const [oldest] = this.#absent;
    if (this.#absent.size > absentMax && oldest !== undefined) this.#absent.delete(oldest);
  }

  async #finishForeground(node: GraphNode, latest: KubeObject, call: Call): Promise<void> {
    const dependents = this.#graph.dependentsOf(node.uid);
    const blocking = dependents.filter((dependent) =>
      dependent.owners.some((owner) => owner.uid === node.uid && owner.blockOwnerDeletion === true),
    );
    for (const dependent of blocking) if (!dependent.isDeleting) this.enqueue(dependent.uid);
    if (blocking.length > 0) return;
    // Upstream always reads again. That gives the other dependents the time to find their owner waiting, and to go in foreground too.
    const fresh = dependents.length === 0 ? latest : await this.#read(node.resource, node.namespace, node.name, call);
    if (fresh?.metadata?.uid === node.uid) await this.#removeFinalizer(node, fresh, FOREGROUND, call);
  }

  async #orphanDependents(node: GraphNode, latest: KubeObject, call: Call): Promise<void> {
    const orphan = async (dependent: GraphNode): Promise<void> => {
      const live = await this.#read(dependent.resource, dependent.namespace, dependent.name, call);
      const { uid, resourceVersion, ownerReferences = [] } = live?.metadata ?? {};
      const others = ownerReferences.filter((owner) => owner.uid !== node.uid);
      if (uid === dependent.uid) await this.#patchMetadata(dependent, { resourceVersion, ownerReferences: others }, call);
    };
    // One dependent that cannot be patched must not keep the others.
    const errors: unknown[] = [];
    for (const dependent of this.#graph.dependentsOf(node.uid)) await orphan(dependent).catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
    await this.#removeFinalizer(node, latest, ORPHAN, call);
  }

  #removeFinalizer(node: GraphNode, latest: KubeObject, finalizer: string, call: Call): Promise<void> {
    const finalizers = (latest.metadata?.finalizers ?? []).filter((name) => name !== finalizer);
    return this.#patchMetadata(node, { resourceVersion: latest.metadata?.resourceVersion, finalizers }, call);
  }

  async #patchMetadata(node: GraphNode, metadata: Partial<metav1.ObjectMeta>, call: Call): Promise<void> {
    const body = { metadata: { uid: node.uid, ...metadata } };
    await this.#context.client.patch(gvrOf(node.resource), keyOf(node), { type: "merge", body }, call).catch(ignoring(isNotFound));
  }

  /** An object that has changed since it was `seen` is deleted only if its owners are the same: it may have been adopted. */
  async #delete(
    node: GraphNode,
    seen: KubeObject | undefined,
    propagationPolicy: "Foreground" | "Background" | "Orphan",
    call: Call,
  ): Promise<void> {
    const { because } = call.cause;
    this.#context.logger.debug("Deleting item", { resource: node.resource.resource, object: node.name, propagationPolicy, because });
    const { resourceVersion, ownerReferences } = seen?.metadata ?? {};
    const preconditions = { uid: node.uid, ...(resourceVersion !== undefined && { resourceVersion }) };
    try {
      await this.#context.client.delete(gvrOf(node.resource), keyOf(node), { preconditions, propagationPolicy, ...call });
    } catch (error) {
      if (isNotFound(error)) return;
      const live =
        seen !== undefined && isOutdatedWrite(error) ? await this.#read(node.resource, node.namespace, node.name, call) : undefined;
      if (live?.metadata?.uid !== node.uid || !isSameJSON(live.metadata.ownerReferences, ownerReferences)) throw error;
      await this.#delete(node, undefined, propagationPolicy, call);
    }
  }

  async #read(entry: CatalogEntry, namespace: string | undefined, name: string, call: Call): Promise<KubeObject | undefined> {
    return await this.#context.client
      .get(gvrOf(entry), { name, ...(namespace !== undefined && { namespace }) }, call)
      .catch(ignoring(isNotFound));
  }
}

const isWaiting = ({ isDeleting, finalizers }: GraphNode): boolean => isDeleting && finalizers.includes(FOREGROUND);

/** Whether an object changed in a way that owners and finalizers have to do with. */
function isNews(before: GraphNode | undefined, { isDeleting, finalizers, owners }: GraphNode): boolean {
  if (before === undefined || before.isDeleting !== isDeleting || before.finalizers.join() !== finalizers.join()) return true;
  return before.owners.length !== owners.length || owners.some(({ uid }, i) => before.owners[i]?.uid !== uid);
}

function isCollectable({ group, resource, verbs }: CatalogEntry): boolean {
  const isEvent = resource === "events" && (group === "" || group === "events.k8s.io");
  return !isEvent && ["delete", "list", "watch"].every((verb) => verbs.includes(verb));
}

function keyOf(node: GraphNode): { name: string; namespace?: string } {
  return { name: node.name, ...(node.namespace !== undefined && { namespace: node.namespace }) };
}

function gvrOf({ group, version, resource }: CatalogEntry): { group: string; version: string; resource: string } {
  return { group, version, resource };
}
