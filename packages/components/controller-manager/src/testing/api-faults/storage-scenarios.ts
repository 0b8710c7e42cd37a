// Scenarios for the controllers of volumes and devices.
import { type GroupVersionResource, resources } from "@lenj/client";
import { snapshotResources, snapshotVersion, type VolumeSnapshot } from "../../controllers/volume-snapshots/kinds.js";
import { all, define, inDefault, node, patch, pod, ready, remove, type Scenario, type Step, seed } from "./scenario.js";

const { pods, resourceClaims, persistentVolumes: volumes, persistentVolumeClaims: claims } = resources;
const attributesClasses = { group: "storage.k8s.io", version: "v1", resource: "volumeattributesclasses" };
const claimTemplates = { group: "resource.k8s.io", version: "v1", resource: "resourceclaimtemplates" };
const data = "default/data";
const claimSpec = { accessModes: ["ReadWriteOnce"], storageClassName: "standard", resources: { requests: { storage: "1Gi" } } };
const volumeSpec = { accessModes: ["ReadWriteOnce"], storageClassName: "standard", capacity: { storage: "1Gi" } };
const csi = { driver: "example.com", volumeHandle: "disk" };

const claim = (spec: object = {}, phase = "Pending"): Step =>
  seed(claims, inDefault("data", { uid: "data" }), { spec: { ...claimSpec, ...spec }, status: { phase } });
const volume = (spec: object = {}): Step => seed(volumes, { name: "disk" }, { spec: { ...volumeSpec, csi, ...spec } });
const boundPair = all(volume({ claimRef: inDefault("data", { uid: "data" }) }), claim({ volumeName: "disk" }, "Bound"));
const folderClass = seed(
  resources.storageClasses,
  { name: "standard" },
  { provisioner: "lenj.dev/folder", reclaimPolicy: "Delete", allowVolumeExpansion: true },
);
const localPathClass = seed(
  resources.storageClasses,
  { name: "standard" },
  { provisioner: "rancher.io/local-path", reclaimPolicy: "Delete", volumeBindingMode: "WaitForFirstConsumer" },
);
const scheduledClaim = seed(claims, inDefault("data", { uid: "data", annotations: { "volume.kubernetes.io/selected-node": "n1" } }), {
  spec: claimSpec,
  status: { phase: "Pending" },
});
const protection = (resource: GroupVersionResource, name: string, step: Step): Scenario => ({
  steps: [step, remove(resource, name)],
  later: step,
});
const userOfData = pod("web", {}, { nodeName: "n1", volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
const managedNode = seed(
  resources.nodes,
  { name: "n1", annotations: { "volumes.kubernetes.io/controller-managed-attach-detach": "true" } },
  { status: ready() },
);
const attach: Step = async (server) => {
  for (const { metadata } of server.objects(resources.volumeAttachments))
    await patch(resources.volumeAttachments, metadata?.name ?? "", { status: { attached: true } })(server);
};
const snapshot: Step = (server) =>
  server.create<VolumeSnapshot>(snapshotResources.snapshots, {
    apiVersion: snapshotVersion,
    kind: "VolumeSnapshot",
    metadata: inDefault("backup"),
    spec: { source: { persistentVolumeClaimName: "data" } },
  });

const device = { driver: "example.com", pool: "n1", device: "gpu" };
const devices = { requests: [{ name: "gpu", exactly: { deviceClassName: "gpu" } }] };
const allocated = {
  allocation: { devices: { results: [{ request: "gpu", ...device }] } },
  reservedFor: [{ resource: "pods", name: "web", uid: "web" }],
};
const userOfDevice = (source: object): Step => pod("web", { uid: "web" }, { nodeName: "n1", resourceClaims: [{ name: "gpu", ...source }] });
/** As the scheduler does. */
const allocate: Step = async (server) => {
  const name = `default/${server.objects(resourceClaims)[0]?.metadata?.name}`;
  await patch(resourceClaims, name, { metadata: { finalizers: ["resource.kubernetes.io/delete-protection"] } })(server);
  await patch(resourceClaims, name, { status: allocated })(server);
};

export const storageScenarios: Readonly<Record<string, Scenario>> = {
  "persistentvolume-binder": {
    steps: [
      volume({ csi: undefined, hostPath: { path: "/tmp/disk" }, persistentVolumeReclaimPolicy: "Delete" }),
      claim(),
      remove(claims, data),
    ],
    later: all(volume(), claim()),
  },
  "volume-folder-provisioner": {
    beside: ["persistentvolume-binder"],
    steps: [
      all(folderClass, claim()),
      patch(claims, data, { spec: { resources: { requests: { storage: "2Gi" } } } }),
      remove(claims, data),
    ],
    later: claim(),
  },
  "local-path-provisioner": {
    beside: ["persistentvolume-binder"],
    steps: [all(node("n1"), localPathClass, scheduledClaim), remove(claims, data)],
    later: scheduledClaim,
  },
  "volume-snapshot-controller": {
    beside: ["persistentvolume-binder", "volume-folder-provisioner"],
    steps: [
      all(
        define(snapshotResources.classes, "VolumeSnapshotClass", "Cluster"),
        define(snapshotResources.contents, "VolumeSnapshotContent", "Cluster"),
        define(snapshotResources.snapshots, "VolumeSnapshot", "Namespaced"),
        folderClass,
        claim(),
      ),
      snapshot,
      remove(snapshotResources.snapshots, "default/backup"),
    ],
    later: snapshot,
  },
  "pvc-protection": protection(claims, data, claim()),
  "pv-protection": protection(volumes, "disk", volume()),
  "volumeattributesclass-protection-controller": protection(
    attributesClasses,
    "fast",
    seed(attributesClasses, { name: "fast" }, { driverName: "example.com", parameters: { speed: "high" } }),
  ),
  attachdetach: {
    others: attach,
    steps: [
      all(managedNode, seed(resources.csiDrivers, { name: csi.driver }, { spec: { attachRequired: true } }), boundPair, userOfData),
      remove(pods, "default/web"),
    ],
    later: userOfData,
  },
  "ephemeral-volume": {
    steps: [pod("web", {}, { volumes: [{ name: "data", ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }] })],
    later: remove(claims, "default/web-data"),
  },
  "resource-claim-controller": {
    steps: [
      all(seed(claimTemplates, inDefault("gpu"), { spec: { spec: { devices } } }), userOfDevice({ resourceClaimTemplateName: "gpu" })),
      all(allocate, patch(pods, "default/web", { status: { phase: "Succeeded" } })),
    ],
    later: all(remove(pods, "default/web"), userOfDevice({ resourceClaimTemplateName: "gpu" })),
  },
  "device-taint-eviction-controller": {
    steps: [
      all(
        seed(
          resources.resourceSlices,
          { name: "n1" },
          {
            spec: {
              driver: device.driver,
              nodeName: "n1",
              pool: { name: "n1", generation: 1, resourceSliceCount: 1 },
              devices: [{ name: "gpu", taints: [{ key: "broken", effect: "NoExecute" }] }],
            },
          },
        ),
        seed(resourceClaims, inDefault("gpu"), { spec: { devices }, status: allocated }),
        userOfDevice({ resourceClaimName: "gpu" }),
      ),
    ],
    later: all(remove(pods, "default/web"), userOfDevice({ resourceClaimName: "gpu" })),
  },
};
