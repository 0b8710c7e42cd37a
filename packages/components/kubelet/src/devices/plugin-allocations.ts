// Which container has which devices of device plugins.
//
// A1. Pods are allocated one at a time. The allocation is on the disk before a container uses it, and lasts until the pod has terminated.
// A2. Later containers reuse the devices of an init container that is no sidecar.
// A3. A pod that cannot have its devices fails, as in upstream's admission.
// Source: pkg/kubelet/cm/devicemanager/manager.go.
import { KeyedLock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";
import { podContainers } from "../pods/core/containers.js";
import { PodRejectedError } from "../pods/core/errors.js";
import { podUID } from "../pods/core/identity.js";
import { extendedClaims } from "./core/claims.js";
import type { DeviceEdits } from "./core/edits.js";
import type { PluginResource } from "./device-plugins.js";
import type { RecordStore } from "./prepared-claims.js";

export interface Allocation {
  readonly container: string;
  readonly resource: string;
  readonly ids: readonly string[];
  readonly edits: DeviceEdits;
}

export interface PluginAllocationsOptions {
  readonly plugins: { get(resource: string): PluginResource | undefined };
  /** By the pod's UID. */
  readonly store: RecordStore<{ readonly uid: string; readonly allocations: readonly Allocation[] }>;
  /** A pod that was deleted by force may still be stopping when the scheduler gives its devices away. */
  readonly isStopping: (pod: string) => boolean;
}

export class PluginAllocations {
  readonly #lock = new KeyedLock();

  constructor(readonly options: PluginAllocationsOptions) {}

  of(pod: string): readonly Allocation[] {
    return this.options.store.all().find(({ uid }) => uid === pod)?.allocations ?? [];
  }

  /** Rejects with PodRejectedError. */
  async allocate(pod: corev1.Pod, signal: AbortSignal): Promise<void> {
    const { plugins, store } = this.options;
    const requests = podContainers(pod).flatMap(({ container: { name, resources }, role }) =>
      Object.entries(resources?.limits ?? {})
        .filter(([resource]) => plugins.get(resource) && !extendedClaims(name, pod.status).some((claim) => claim.resource === resource))
        .map(([resource, limit]) => ({ container: name, role, resource, count: wholeUnits(limit) }))
        .filter(({ count }) => count > 0),
    );
    if (requests.length === 0 || this.of(podUID(pod)).length > 0) return;
    await this.#lock.run("", async () => {
      const allocations: Allocation[] = [];
      const reusable = new Map<string, readonly string[]>();
      try {
        for (const { container, role, resource, count } of requests) {
          const spare = reusable.get(resource) ?? [];
          const { ids, edits } = await this.#take(resource, count, spare, allocations, signal);
          allocations.push({ container, resource, ids, edits });
          reusable.set(resource, role === "init" ? [...new Set([...spare, ...ids])] : spare.filter((id) => !ids.includes(id)));
        }
      } catch (error) {
        if (signal.aborted) throw error;
        throw new PodRejectedError("UnexpectedAdmissionError", `Allocate failed due to ${(error as Error).message}, which is unexpected`);
      }
      await store.write({ uid: podUID(pod), allocations });
    });
  }

  async release(pod: string): Promise<void> {
    if (this.of(pod).length > 0) await this.options.store.remove(pod);
  }

  async #take(
    resource: string,
    count: number,
    spare: readonly string[],
    own: readonly Allocation[],
    signal: AbortSignal,
  ): Promise<Pick<Allocation, "ids" | "edits">> {
    const { plugins, store, isStopping } = this.options;
    const { plugin, devices = [] } = plugins.get(resource) ?? {};
    const healthy = [...devices].flatMap(([id, isHealthy]) => (isHealthy ? [id] : []));
    if (plugin === undefined || healthy.length === 0)
      throw new Error(`no healthy devices present; cannot allocate unhealthy devices ${resource}`);
    const freeOf = (pods: ReturnType<typeof store.all>): string[] => {
      const taken = [...own, ...pods.flatMap(({ allocations }) => allocations)].filter((other) => other.resource === resource);
      return healthy.filter((id) => !taken.some(({ ids }) => ids.includes(id)));
    };
    const reused = spare.slice(0, count);
    const needed = count - reused.length;
    const unused = freeOf(store.all());
    const free = unused.length >= needed ? unused : freeOf(store.all().filter(({ uid }) => !isStopping(uid)));
    if (free.length < needed)
      throw new Error(`requested number of devices unavailable for ${resource}. Requested: ${needed}, Available: ${free.length}`);
    const preferred = needed === 0 ? [] : await plugin.prefer([...free, ...reused], reused, count, signal);
    const ids = [...new Set([...reused, ...preferred.filter((id) => free.includes(id)), ...free])].slice(0, count);
    return { ids, edits: await plugin.allocate(ids, signal) };
  }
}
