// DRA devices of pods: prepared before the containers start, and unprepared when the last pod that uses them has terminated.
//
// D1. Which claims are prepared for whom is on the disk before a driver is asked: a later kubelet gives them back.
// D2. A claim that several pods of the node share is prepared once, and given back with the last of them.
// Source: pkg/kubelet/cm/dra/manager.go.
import { KeyedLock } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { podNamespace, podUID } from "../pods/core/identity.js";
import type { PodDevicesPort } from "../pods/pod-ports.js";
import { claimProblem, driversOf, type PreparedDevice, podClaims } from "./core/claims.js";
import type { ClaimIdentity, DeviceDriver } from "./device-drivers.js";

export interface PreparedClaim extends ClaimIdentity {
  readonly drivers: readonly string[];
  /** UIDs of the pods that use it. */
  readonly pods: readonly string[];
}

/** What survives a restart of the kubelet. */
export interface ClaimStore {
  all(): Promise<readonly PreparedClaim[]>;
  write(claim: PreparedClaim): Promise<void>;
  remove(uid: string): Promise<void>;
}

export interface PodDevicesOptions {
  readonly client: ApiClient;
  readonly drivers: { get(name: string): DeviceDriver };
  readonly store: ClaimStore;
}

export class PodDevices implements PodDevicesPort {
  readonly #lock = new KeyedLock();
  /** By claim UID. */
  readonly #prepared = new Map<string, readonly PreparedDevice[]>();

  constructor(readonly options: PodDevicesOptions) {}

  async prepare(pod: corev1.Pod, signal: AbortSignal): Promise<ReadonlyMap<string, readonly PreparedDevice[]>> {
    const devices = new Map<string, readonly PreparedDevice[]>();
    for (const { name, claimName } of podClaims(pod)) {
      if (claimName === undefined) continue;
      const claim = await this.#claim(podNamespace(pod), claimName, signal);
      const problem = claimProblem(claim, pod);
      if (problem !== undefined) throw new Error(problem);
      devices.set(name, await this.#lock.run(claim.metadata?.uid ?? "", () => this.#prepare(claim, podUID(pod), signal)));
    }
    return devices;
  }

  async release(uid: string, signal: AbortSignal): Promise<void> {
    for (const { uid: claim, pods } of await this.options.store.all())
      if (pods.includes(uid)) await this.#lock.run(claim, () => this.#giveBack(claim, uid, signal));
  }

  async #claim(namespace: string, name: string, signal: AbortSignal): Promise<resourcev1.ResourceClaim> {
    // As it is now: what it was a moment ago may not have been allocated.
    return this.options.client
      .get<resourcev1.ResourceClaim>(resources.resourceClaims, { namespace, name }, { signal })
      .catch((error: unknown) => {
        throw isNotFound(error)
          ? new Error(`fetch ResourceClaim ${name}: resourceclaims.resource.k8s.io ${JSON.stringify(name)} not found`)
          : error;
      });
  }

  async #prepare(claim: resourcev1.ResourceClaim, pod: string, signal: AbortSignal): Promise<readonly PreparedDevice[]> {
    const { namespace = "", name = "", uid = "" } = claim.metadata ?? {};
    const { store, drivers } = this.options;
    const identity = { namespace, name, uid };
    const names = driversOf(claim);
    const known = await this.#record(uid);
    if (known?.pods.includes(pod) !== true) await store.write({ ...identity, drivers: names, pods: [...(known?.pods ?? []), pod] });
    let devices = this.#prepared.get(uid);
    if (devices === undefined) {
      const answers: PreparedDevice[] = [];
      for (const driver of names) answers.push(...(await drivers.get(driver).prepare(identity, signal)));
      devices = answers;
      this.#prepared.set(uid, devices);
    }
    return devices;
  }

  async #giveBack(uid: string, pod: string, signal: AbortSignal): Promise<void> {
    const { store, drivers } = this.options;
    const claim = await this.#record(uid);
    if (claim === undefined) return;
    const pods = claim.pods.filter((user) => user !== pod);
    if (pods.length > 0) {
      await store.write({ ...claim, pods });
      return;
    }
    const { namespace, name } = claim;
    for (const driver of claim.drivers) await drivers.get(driver).unprepare({ namespace, name, uid }, signal);
    this.#prepared.delete(uid);
    await store.remove(uid);
  }

  async #record(uid: string): Promise<PreparedClaim | undefined> {
    return (await this.options.store.all()).find((claim) => claim.uid === uid);
  }
}
