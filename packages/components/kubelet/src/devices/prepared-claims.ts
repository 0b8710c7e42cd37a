// The claims of pods: prepared before a sandbox is created, and unprepared when the last pod that uses them has terminated.
//
// D1. A claim and its pod are on the disk before a driver is called, so a later kubelet unprepares it.
// D2. Nothing is recorded until all of the pod's claims and drivers are usable, so a pod whose driver never came can be deleted.
// D3. A container restarts from the record, without the driver and the api-server.
// D4. A new kubelet prepares a claim again before its next sandbox, because the node may have rebooted.
// Source: pkg/kubelet/cm/dra/manager.go.
import { getOrInsert, KeyedLock } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { podNamespace, podUID } from "../pods/core/identity.js";
import { claimProblem, driversOf, type PreparedDevice, podClaims } from "./core/claims.js";
import type { ClaimIdentity, DeviceDriver } from "./device-drivers.js";

export interface PreparedClaim extends ClaimIdentity {
  readonly drivers: readonly string[];
  /** UIDs of the pods that use it. */
  readonly pods: readonly string[];
  /** Absent until all drivers have prepared it. */
  readonly devices?: readonly PreparedDevice[];
}

/** Records by UID that survive a restart of the kubelet. */
export interface RecordStore<T extends { readonly uid: string }> {
  all(): readonly T[];
  write(record: T): Promise<void>;
  remove(uid: string): Promise<void>;
}

export interface PreparedClaimsOptions {
  readonly client: Pick<ApiClient, "get">;
  readonly drivers: { get(name: string): DeviceDriver };
  readonly store: RecordStore<PreparedClaim>;
}

export class PreparedClaims {
  readonly #lock = new KeyedLock();
  /** UIDs of the claims that this process has prepared (D4). */
  readonly #fresh = new Set<string>();

  constructor(readonly options: PreparedClaimsOptions) {}

  /** `name`: the pod's own for the claim. Undefined: it is not prepared. */
  devicesOf(pod: corev1.Pod, name: string | undefined): readonly PreparedDevice[] | undefined {
    const { claimName, isMissing } = podClaims(pod).find((claim) => claim.name === name) ?? {};
    if (claimName === undefined) return isMissing === true ? undefined : [];
    return this.options.store.all().find((claim) => claim.name === claimName && claim.pods.includes(podUID(pod)))?.devices;
  }

  async prepare(pod: corev1.Pod, signal: AbortSignal): Promise<void> {
    const { store, drivers } = this.options;
    const wanted = await this.#fetch(pod, signal);
    await this.#locked(wanted, async () => {
      const due: PreparedClaim[] = [];
      for (const claim of wanted) {
        const known = store.all().find(({ namespace, name }) => namespace === claim.namespace && name === claim.name) ?? claim;
        if (known.uid !== claim.uid)
          throw new Error(
            `old ResourceClaim with same name ${claim.name} and different UID ${known.uid} still exists (previous pod force-deleted?!)`,
          );
        const record = { ...known, pods: [...new Set([...known.pods, podUID(pod)])] };
        if (record.pods.length > known.pods.length) await store.write(record);
        if (!this.#fresh.has(claim.uid)) due.push(record);
      }
      const devices = new Map<string, PreparedDevice[]>();
      for (const [driver, claims] of byDriver(due)) {
        const prepared = await drivers.get(driver).prepare(claims, signal);
        for (const [at, { uid }] of claims.entries()) getOrInsert(devices, uid, () => []).push(...(prepared[at] ?? []));
      }
      for (const claim of due) {
        await store.write({ ...claim, devices: devices.get(claim.uid) ?? [] });
        this.#fresh.add(claim.uid);
      }
    });
  }

  async release(pod: string, signal: AbortSignal): Promise<void> {
    const { store, drivers } = this.options;
    const own = (): PreparedClaim[] => store.all().filter(({ pods }) => pods.includes(pod));
    await this.#locked(own(), async () => {
      for (const claim of own()) if (claim.pods.length > 1) await store.write({ ...claim, pods: claim.pods.filter((uid) => uid !== pod) });
      const unused = own();
      for (const { uid } of unused) this.#fresh.delete(uid);
      for (const [driver, claims] of byDriver(unused)) await drivers.get(driver).unprepare(claims, signal);
      for (const { uid } of unused) await store.remove(uid);
    });
  }

  /** Reads from the api-server, because a cached claim may not be allocated yet. */
  async #fetch(pod: corev1.Pod, signal: AbortSignal): Promise<PreparedClaim[]> {
    const namespace = podNamespace(pod);
    const claims = new Map<string, PreparedClaim>();
    for (const { claimName: name, isGenerated, isMissing } of podClaims(pod)) {
      if (isMissing === true) throw new Error(`pod "${namespace}/${pod.metadata?.name}": ResourceClaim not created yet`);
      if (name === undefined) continue;
      const claim = await this.options.client
        .get<resourcev1.ResourceClaim>(resources.resourceClaims, { namespace, name }, { signal })
        .catch((error: unknown) => {
          throw new Error(`fetch ResourceClaim ${name}: ${(error as Error).message}`, { cause: error });
        });
      const problem = claimProblem(claim, pod, isGenerated);
      if (problem !== undefined) throw new Error(problem);
      // D2: it throws for a driver that is not registered.
      for (const driver of driversOf(claim)) this.options.drivers.get(driver);
      claims.set(name, { namespace, name, uid: claim.metadata?.uid ?? "", drivers: driversOf(claim), pods: [] });
    }
    return [...claims.values()];
  }

  /** The keys are sorted, so that two pods cannot deadlock. */
  #locked(claims: readonly ClaimIdentity[], work: () => Promise<void>): Promise<void> {
    const keys = new Set(claims.map(({ namespace, name }) => `${namespace}/${name}`).sort());
    return [...keys].reduce((inner, key) => () => this.#lock.run(key, inner), work)();
  }
}

/** A driver gets all of a pod's claims in one call. */
function byDriver(claims: readonly PreparedClaim[]): Map<string, ClaimIdentity[]> {
  const batches = new Map<string, ClaimIdentity[]>();
  for (const { namespace, name, uid, drivers } of claims)
    for (const driver of drivers) getOrInsert(batches, driver, () => []).push({ namespace, name, uid });
  return batches;
}
