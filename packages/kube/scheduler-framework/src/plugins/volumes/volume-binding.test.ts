import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { VolumeView } from "../../core/node-snapshot.js";
import { node, pod, reasonsOf, snapshotOf } from "../../testing/cluster.js";
import { readClaims } from "./claimed-volumes.js";
import { volumeBinding } from "./volume-binding.js";

const claim: corev1.PersistentVolumeClaim = { metadata: { name: "data" }, spec: { storageClassName: "zonal" } };
const zonal: storagev1.StorageClass = {
  metadata: { name: "zonal" },
  provisioner: "disk.example.com",
  volumeBindingMode: "WaitForFirstConsumer",
  allowedTopologies: [{ matchLabelExpressions: [{ key: "zone", values: ["1"] }] }],
};

it("has a volume made only where the class allows it", () => {
  const volumes: VolumeView = { claim: () => claim, volume: () => undefined, volumes: () => [], storageClass: () => zonal };
  const nodes = [node("a", { labels: { zone: "1" } }), node("b", { labels: { zone: "2" } })];
  const wanted = pod({ spec: { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] } });
  expect(reasonsOf(volumeBinding, wanted, { ...snapshotOf(nodes), volumes })).toEqual({
    b: ["node(s) didn't find available persistent volumes to bind"],
  });
});

it("has a volume made only where its driver has room, if the driver tells", () => {
  const wanted: corev1.PersistentVolumeClaim = { ...claim, spec: { ...claim.spec, resources: { requests: { storage: "5Gi" } } } };
  const capacity = (zone: string, size: string, maximumVolumeSize?: string): storagev1.CSIStorageCapacity => ({
    storageClassName: "zonal",
    nodeTopology: { matchLabels: { zone } },
    capacity: size,
    ...(maximumVolumeSize !== undefined && { maximumVolumeSize }),
  });
  const view = (storageCapacity: boolean): VolumeView => ({
    claim: () => wanted,
    volume: () => undefined,
    volumes: () => [],
    storageClass: () => ({ ...zonal, allowedTopologies: [] }),
    csiDriver: () => ({ metadata: { name: "disk.example.com" }, spec: { storageCapacity } }),
    capacities: () => [capacity("1", "10Gi"), capacity("2", "1Gi"), capacity("3", "10Gi", "2Gi")],
  });
  const nodes = ["1", "2", "3", "4"].map((zone) => node(`n${zone}`, { labels: { zone } }));
  const mounting = pod({ spec: { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] } });
  const reason = ["node(s) did not have enough free storage"];
  expect(reasonsOf(volumeBinding, mounting, { ...snapshotOf(nodes), volumes: view(true) })).toEqual({ n2: reason, n3: reason, n4: reason });
  expect(reasonsOf(volumeBinding, mounting, { ...snapshotOf(nodes), volumes: view(false) })).toEqual({});
});

it("places no pod whose ephemeral volume has the name of another's claim", () => {
  const wanted = {
    metadata: { name: "a", namespace: "shop", uid: "new" },
    spec: { containers: [], volumes: [{ name: "b", ephemeral: {} }] },
  };
  const problemWith = (uid: string): string | undefined => {
    const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "a", uid, controller: true }];
    const found = { ...claim, metadata: { name: "a-b", ownerReferences } };
    return readClaims(wanted, { claim: () => found, volume: () => undefined, volumes: () => [], storageClass: () => zonal })?.problem;
  };
  expect([problemWith("new"), problemWith("old")]).toEqual([undefined, "PVC shop/a-b was not created for pod shop/a (pod is not owner)"]);
});
