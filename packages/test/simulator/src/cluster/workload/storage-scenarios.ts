// Scenarios about what goes with volumes: classes of attributes, and snapshots.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { folderClass } from "./manifests.js";
import { scenarioNamespace as namespace, oneGibibyte, type Scenario, type Thing, thing, unless } from "./scenario.js";

const attributesClasses: GroupVersionResource = { group: "storage.k8s.io", version: "v1", resource: "volumeattributesclasses" };
const definitions: GroupVersionResource = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };
const group = "snapshot.storage.k8s.io";

interface Snapshot extends KubeObject {
  readonly status?: { readonly readyToUse?: boolean; readonly boundVolumeSnapshotContentName?: string };
}

function definition(kind: string, plural: string, scope: "Cluster" | "Namespaced"): Thing {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema, subresources: { status: {} } }];
  const metadata = { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved, without a schema" } };
  return thing(definitions, metadata, { spec: { group, scope, names: { kind, plural }, versions } });
}

export const storageGround: readonly Thing[] = [
  definition("VolumeSnapshotClass", "volumesnapshotclasses", "Cluster"),
  definition("VolumeSnapshotContent", "volumesnapshotcontents", "Cluster"),
  definition("VolumeSnapshot", "volumesnapshots", "Namespaced"),
];

export const storageScenarios: Readonly<Record<string, Scenario>> = {
  /** The class is taken away first, while its claim still names it. */
  "attributes class": {
    things: (id) => [
      thing(
        resources.persistentVolumeClaims,
        { namespace, name: id },
        { spec: { ...oneGibibyte, storageClassName: id, volumeAttributesClassName: id } },
      ),
      thing(attributesClasses, { name: id }, { driverName: "example.com", parameters: { speed: "high" } }),
    ],
    lacks: (id, ledger) =>
      unless(
        ledger.get(`VolumeAttributesClass ${id}`)?.metadata?.finalizers?.includes("kubernetes.io/vac-protection") === true,
        "is not protected",
      ),
  },

  snapshot: {
    things: (id) => [
      thing(resources.persistentVolumeClaims, { namespace, name: id }, { spec: { ...oneGibibyte, storageClassName: folderClass } }),
      thing(
        { group, version: "v1", resource: "volumesnapshots" },
        { namespace, name: id },
        { apiVersion: `${group}/v1`, kind: "VolumeSnapshot", spec: { source: { persistentVolumeClaimName: id } } },
      ),
    ],
    lacks: (id, ledger) => {
      const { status } = ledger.get<Snapshot>(`VolumeSnapshot ${namespace}/${id}`) ?? {};
      const content = ledger.get<Snapshot>(`VolumeSnapshotContent ${status?.boundVolumeSnapshotContentName}`);
      return unless(status?.readyToUse === true && content?.status?.readyToUse === true, "is not ready to use");
    },
  },
};
