// The objects of one run on a lab: follows them, waits for them, and deletes them.
//
// Owns:  a watch of every resource, and a session with which the lab cleans up if this process is killed; close() ends them.
import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock, SystemRandom } from "@lenj/base";
import { apiVersionOf, InformerFactory, isConflict, type KubeObject, qualifiedResource, type ServedResource } from "@lenj/client";
import { undoWithSession } from "@lenj/experiments/run/session-changes";
import type { LabSession } from "@lenj/lab";
import { discoverResources } from "@lenj/lab/drivers";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Check, CheckError } from "../../check.js";
import type { Change } from "../../testbed.js";
import { ignoreNotFound } from "../administrator.js";
import { crdsOf, nameOf, ofKind } from "../objects.js";
import { Ownership, uidOf } from "../ownership.js";
import { type Installation, persist, removeFinalizers, resourceOf } from "./lab-installation.js";

const pollMs = 50;
/** The time without a change after which the lab counts as settled. The longer one exceeds the default grace period. */
const quietMs = { idle: 300, busy: 60_000 };

export class LabRun {
  readonly ownership: Ownership;
  /** Receives the changes of new objects, except those of others in namespaces that the check does not use. */
  onChange: ((change: Change) => void) | undefined;
  served: readonly ServedResource[] = [];
  readonly #informers: InformerFactory;
  readonly #older = new Set<string>();
  /** By UID. The operator may yet turn out to have created the object. */
  readonly #withheld = new Map<string, KubeObject>();
  readonly #handovers: Promise<unknown>[] = [];
  #changedAtMs = 0;

  constructor(
    readonly check: Check,
    readonly installation: Installation,
    readonly session: LabSession,
  ) {
    this.ownership = new Ownership(installation.installed);
    this.#informers = new InformerFactory({ client: installation.client, clock: new SystemClock(), random: new SystemRandom() });
  }

  async start(): Promise<void> {
    await persist(this.check, async () => {
      this.served = await discoverResources(this.installation.config);
      const missing = crdsOf(this.check.setup).find(
        (crd) => !this.served.some(({ resource, group }) => nameOf(crd).name === `${resource}.${group}`),
      );
      if (missing !== undefined)
        throw new CheckError(`The lab does not serve ${nameOf(missing).name}. Check the CRD's names and versions.`);
    });
    for (const resource of this.served.filter(({ verbs, kind }) => verbs.includes("watch") && kind !== "Event")) {
      const report = (type: Change["type"], object: KubeObject): void =>
        this.#report(type, { ...object, apiVersion: apiVersionOf(resource), kind: resource.kind });
      this.#informers.informer(resource).addHandler({
        onAdd: (object, isInInitialList) => (isInInitialList ? void this.#older.add(uidOf(object)) : report("ADDED", object)),
        onUpdate: (_, object) => report("MODIFIED", object),
        onDelete: (object) => report("DELETED", object),
      });
    }
    this.#informers.start();
    await persist(this.check, async () => {
      const pending = this.served.filter((resource) => this.#informers.existing(resource)?.hasSynced === false).map(qualifiedResource);
      // Somebody else's CRD may have been deleted meanwhile.
      const current = pending.length === 0 ? [] : await discoverResources(this.installation.config);
      const late = current.map(qualifiedResource).filter((name) => pending.includes(name));
      if (late.length > 0) throw new CheckError(`Cannot list ${late.join(", ")} in the lab. Check it with \`lenj status\`.`);
    });
  }

  /** Marks an object as created by this run. */
  readonly claim = (object: KubeObject): void => {
    const resource = resourceOf(this.served, object);
    if (resource === undefined || resource.kind === "Event" || uidOf(object) === "") return;
    this.ownership.claim(object);
    const withheld = this.#withheld.get(uidOf(object));
    if (withheld !== undefined) this.#report("ADDED", withheld);
    this.#handovers.push(Promise.allSettled([undoWithSession(this.session, resource, object)]));
  };

  /** Waits until controllers and kubelets have nothing more to do for the run's objects. */
  async settle(): Promise<void> {
    const startMs = performance.now();
    for (;;) {
      await sleep(pollMs);
      const { remaining } = this.ownership;
      const isBusy = remaining.some((object) => this.ownership.isGarbage(object)) || hasPendingWork(remaining);
      const nowMs = performance.now();
      if (nowMs - this.#changedAtMs > (isBusy ? quietMs.busy : quietMs.idle) || nowMs - startMs > quietMs.busy) return;
    }
  }

  async close(): Promise<void> {
    this.onChange = undefined;
    try {
      await persist(this.check, async () => {
        const { remaining } = this.ownership;
        const outcomes = await Promise.allSettled(remaining.map((object) => this.#delete(object)));
        if (remaining.length === 0 && performance.now() - this.#changedAtMs > quietMs.idle) return;
        const names = remaining.map((object) => `${object.kind}/${nameOf(object).name}`).join(", ");
        const failure = outcomes.find((outcome) => outcome.status === "rejected")?.reason as Error | undefined;
        throw new CheckError(`Cannot delete ${names} from the lab after a run: ${failure?.message ?? "still terminating"}`);
      });
    } finally {
      await this.#informers.close();
      await Promise.all(this.#handovers);
      await this.session.close();
    }
  }

  #report(type: Change["type"], object: KubeObject): void {
    if (this.#older.has(uidOf(object)) || object.metadata?.ownerReferences?.some(({ uid = "" }) => this.#older.has(uid))) return;
    this.ownership.observe(object, type === "DELETED");
    const { namespace } = nameOf(object);
    const isUsed = namespace === "" || ofKind(this.check.setup, "Namespace").some((one) => nameOf(one).name === namespace);
    this.#withheld.delete(uidOf(object));
    if (!isUsed && !this.ownership.isOwn(object) && !this.ownership.remaining.includes(object))
      return void (type === "DELETED" || this.#withheld.set(uidOf(object), object));
    if (object.kind !== "Lease") this.#changedAtMs = performance.now();
    this.onChange?.({ type, revision: Number(object.metadata?.resourceVersion), object });
  }

  async #delete(object: KubeObject): Promise<void> {
    const { client } = this.installation;
    const resource = resourceOf(this.served, object) as ServedResource;
    const { namespace, name } = nameOf(object);
    const options = { preconditions: { uid: uidOf(object) }, propagationPolicy: "Background", gracePeriodSeconds: 1 } as const;
    await client.delete(resource, { name, ...(namespace && { namespace }) }, options).catch((error: unknown) => {
      if (!isConflict(error)) ignoreNotFound(error);
      this.ownership.observe(object, true);
    });
    await removeFinalizers(client, resource, object);
  }
}

function hasPendingWork(objects: readonly KubeObject[]): boolean {
  const pods = ofKind<corev1.Pod>(objects, "Pod").filter(({ status }) => status?.phase !== "Succeeded" && status?.phase !== "Failed");
  const isChanging = ({ metadata, status }: corev1.Pod): boolean =>
    Boolean(metadata?.deletionTimestamp) ||
    metadata?.ownerReferences?.[0]?.kind === "Job" ||
    !status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True");
  const isRollingOut = ({ metadata, spec, status }: appsv1.Deployment): boolean =>
    status?.observedGeneration !== metadata?.generation || (status?.readyReplicas ?? 0) !== spec?.replicas;
  return pods.some(isChanging) || ofKind<appsv1.Deployment>(objects, "Deployment", "ReplicaSet", "StatefulSet").some(isRollingOut);
}
