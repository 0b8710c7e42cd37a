// Where upstream drops more or less than the fields that proto/k8s marks with a gate.
// Source: the drop functions of pkg/api/pod, pkg/api/persistentvolumeclaim and pkg/registry/resource.
import type { corev1 } from "@lenj/proto/k8s";

export interface Drop<T = Record<string, unknown>> {
  readonly gate: string;
  /** The first release that drops it. */
  readonly since?: string;
  isUsed(owner: T): boolean;
  drop(owner: T): void;
}

const containersOf = (spec: corev1.PodSpec): corev1.Container[] => [
  ...(spec.initContainers ?? []),
  ...(spec.containers ?? []),
  ...(spec.ephemeralContainers ?? []),
];

/** A sidecar's policy is older than the gate. */
const withOwnRestartPolicy = (spec: corev1.PodSpec): corev1.Container[] =>
  containersOf(spec).filter(
    (one) => one.restartPolicy !== undefined && !(one.restartPolicy === "Always" && spec.initContainers?.includes(one)),
  );

const podDrops: readonly Drop<corev1.PodSpec>[] = [
  {
    gate: "ContainerRestartRules",
    since: "1.34",
    isUsed: (spec) => withOwnRestartPolicy(spec).length > 0,
    drop(spec) {
      for (const container of withOwnRestartPolicy(spec)) delete container.restartPolicy;
    },
  },
  {
    gate: "ContainerStopSignals",
    isUsed: (spec) => containersOf(spec).some(({ lifecycle }) => lifecycle?.stopSignal !== undefined),
    drop(spec) {
      for (const container of containersOf(spec)) {
        const { stopSignal, postStart, preStop } = container.lifecycle ?? {};
        if (stopSignal !== undefined && postStart === undefined && preStop === undefined) delete container.lifecycle;
      }
    },
  },
  {
    gate: "ImageVolume",
    isUsed: ({ volumes = [] }) => volumes.some(({ image }) => image !== undefined),
    drop(spec) {
      const names = new Set(spec.volumes?.flatMap(({ name, image }) => (image === undefined ? [] : name)));
      if (names.size === 0) return;
      removeItems(spec, "volumes", ({ image }: corev1.Volume) => image !== undefined);
      for (const container of containersOf(spec)) removeItems(container, "volumeMounts", ({ name }: corev1.VolumeMount) => names.has(name));
    },
  },
];

function removeItems<K extends string, T>(owner: { [key in K]?: T[] | undefined }, list: K, isRemoved: (item: T) => boolean): void {
  const kept = (owner[list] ?? []).filter((item) => !isRemoved(item));
  if (kept.length > 0) owner[list] = kept;
  else delete owner[list];
}

const claimDrops: readonly Drop<corev1.PersistentVolumeClaimSpec>[] = [
  {
    gate: "CrossNamespaceVolumeDataSource",
    isUsed: ({ dataSourceRef }) => dataSourceRef !== undefined,
    drop(spec) {
      if (spec.dataSourceRef?.namespace) delete spec.dataSourceRef;
    },
  },
];

/** By type. They run before the type's marked fields are dropped. */
export const irregularDrops = {
  "io.k8s.api.core.v1.PodSpec": podDrops,
  "io.k8s.api.core.v1.PersistentVolumeClaimSpec": claimDrops,
} as Readonly<Record<string, readonly Drop<never>[]>> as Readonly<Record<string, readonly Drop[]>>;

/** Fields in and below which nothing is dropped. */
const untouched: Readonly<Record<string, { readonly until?: string }>> = {
  "io.k8s.api.apps.v1.StatefulSetSpec.volumeClaimTemplates": {},
  "io.k8s.api.core.v1.ContainerStatus.resources": {},
  "io.k8s.api.core.v1.EphemeralVolumeSource.volumeClaimTemplate": {},
  "io.k8s.api.resource.v1.DeviceConstraint.distinctAttribute": { until: "1.34" },
  "io.k8s.api.resource.v1.DeviceRequestAllocationResult.tolerations": {},
  "io.k8s.api.resource.v1.DeviceSubRequest.tolerations": { until: "1.34" },
  "io.k8s.api.resource.v1.ExactDeviceRequest.tolerations": { until: "1.34" },
  "io.k8s.api.storage.v1.VolumeAttachmentSource.inlineVolumeSpec": {},
};

export function isUntouched(type: string, field: string, release: string): boolean {
  const entry = untouched[`${type}.${field}`];
  return entry !== undefined && release <= (entry.until ?? release);
}
