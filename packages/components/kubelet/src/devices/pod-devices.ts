// The devices of pods, whether from DRA drivers or from device plugins.
import type { corev1 } from "@lenj/proto/k8s";
import { podUID } from "../pods/core/identity.js";
import type { PodDevicesPort } from "../pods/pod-ports.js";
import { devicesFor, extendedClaims, type PreparedDevice } from "./core/claims.js";
import { type DeviceEdits, mergeEdits } from "./core/edits.js";
import type { DeviceDrivers } from "./device-drivers.js";
import type { DevicePlugins } from "./device-plugins.js";
import type { Allocation, PluginAllocations } from "./plugin-allocations.js";
import type { PreparedClaims } from "./prepared-claims.js";

export interface PodDevicesOptions {
  readonly drivers: DeviceDrivers;
  readonly claims: PreparedClaims;
  readonly plugins: DevicePlugins;
  readonly allocations: PluginAllocations;
}

export class PodDevices implements PodDevicesPort {
  onChange = (): void => {};

  constructor(readonly options: PodDevicesOptions) {}

  amounts(): Record<"capacity" | "allocatable", Record<string, string>> {
    return this.options.plugins.amounts();
  }

  async prepare(pod: corev1.Pod, signal: AbortSignal): Promise<void> {
    await this.options.allocations.allocate(pod, signal);
    await this.options.claims.prepare(pod, signal);
  }

  async editsOf(pod: corev1.Pod, container: corev1.Container, signal: AbortSignal): Promise<DeviceEdits> {
    const { claims, plugins } = this.options;
    const references = [...(container.resources?.claims ?? []), ...extendedClaims(container.name, pod.status)];
    if (references.some(({ name }) => claims.devicesOf(pod, name) === undefined)) await claims.prepare(pod, signal);
    const names = references.flatMap((reference) => this.#claimed(pod, reference)).flatMap(({ cdiDeviceIDs }) => cdiDeviceIDs);
    const allocations = this.#allocated(pod, container);
    for (const { resource, ids } of allocations) await plugins.get(resource)?.plugin?.preStart(ids, signal);
    return mergeEdits([{ cdiDevices: names.map((name) => ({ name })) }, ...allocations.map(({ edits }) => edits)]);
  }

  withHealth(pod: corev1.Pod, status: corev1.PodStatus): corev1.PodStatus {
    if (status.containerStatuses === undefined) return status;
    const containerStatuses = status.containerStatuses.map((before) => {
      const container = pod.spec?.containers?.find(({ name }) => name === before.name);
      const allocatedResourcesStatus = container === undefined ? [] : this.#healthOf(pod, container);
      return allocatedResourcesStatus.length === 0 ? before : { ...before, allocatedResourcesStatus };
    });
    return { ...status, containerStatuses };
  }

  async release(uid: string, signal: AbortSignal): Promise<void> {
    await this.options.allocations.release(uid);
    await this.options.claims.release(uid, signal);
  }

  #claimed(pod: corev1.Pod, { name, request }: corev1.ResourceClaim): PreparedDevice[] {
    return devicesFor(this.options.claims.devicesOf(pod, name) ?? [], request);
  }

  #allocated(pod: corev1.Pod, { name }: corev1.Container): Allocation[] {
    return this.options.allocations.of(podUID(pod)).filter(({ container }) => container === name);
  }

  #healthOf(pod: corev1.Pod, container: corev1.Container): corev1.ResourceStatus[] {
    const { drivers, plugins } = this.options;
    const allocated = this.#allocated(pod, container).map(({ resource, ids }) => ({
      name: resource,
      resources: ids.map((id): corev1.ResourceHealth => {
        return { resourceID: id, health: plugins.get(resource)?.devices.get(id) === false ? "Unhealthy" : "Healthy" };
      }),
    }));
    const claimed = (container.resources?.claims ?? []).map((reference) => {
      const byID = new Map(this.#claimed(pod, reference).map(({ id, cdiDeviceIDs }) => [cdiDeviceIDs[0] ?? id, drivers.healthOf(id)]));
      const name = `claim:${reference.name}${reference.request ? `/${reference.request}` : ""}`;
      return { name, resources: [...byID].map(([resourceID, health]) => ({ resourceID, ...health })) };
    });
    return [...allocated, ...claimed].filter(({ resources }) => resources.length > 0);
  }
}
