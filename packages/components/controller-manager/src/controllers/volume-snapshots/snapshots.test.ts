// Snapshots from their definitions (examples/volume-snapshot-api.yaml) to claims that begin with them.

import { readFileSync } from "node:fs";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { lenjPath } from "@lenj/base/installation";
import { type KubeObject, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createVolumeFolderProvisioner } from "../local-provisioner/controller.js";
import { createPersistentVolumeBinder } from "../persistent-volumes/controller.js";
import { createVolumeSnapshotController } from "./controller.js";
import { snapshotResources, type VolumeSnapshot, type VolumeSnapshotContent } from "./kinds.js";

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;
const manifest = readFileSync(lenjPath("examples/volume-snapshot-api.yaml"), "utf8");

let cluster: TestCluster;
/** What each folder was copied from. */
const folders = new Map<string, string>();

beforeEach(async () => {
  folders.clear();
  const make = async (name: string, from = ""): Promise<string> => `/volumes/${folders.set(name, from) && name}`;
  cluster = await startTestCluster({
    controllers: [createPersistentVolumeBinder, createVolumeFolderProvisioner, createVolumeSnapshotController],
    volumeFolders: { create: make, copy: (from, name) => make(name, from), remove: async (name) => void folders.delete(name) },
  });
  await cluster.client.seed<storagev1.StorageClass>(resources.storageClasses, {
    metadata: { name: "standard" },
    provisioner: "lenj.dev/folder",
    reclaimPolicy: "Delete",
    volumeBindingMode: "Immediate",
  });
  for (const { value } of parseYAMLDocuments(manifest)) await cluster.client.create(definitions, value as KubeObject);
  await claim("data", "2Gi");
});
afterEach(() => cluster.close());

async function claim(name: string, storage: string, dataSource?: corev1.TypedLocalObjectReference): Promise<string | undefined> {
  await cluster.client.create<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, {
    metadata: { namespace: "default", name },
    spec: {
      storageClassName: "standard",
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage } },
      ...(dataSource !== undefined && { dataSource }),
    },
  });
  await cluster.pass(5_000);
  return volumeOf(name);
}

const volumeOf = async (name: string): Promise<string | undefined> =>
  (await cluster.client.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, { namespace: "default", name })).spec
    ?.volumeName;

async function snapshot(name: string, spec: VolumeSnapshot["spec"]): Promise<VolumeSnapshot> {
  await cluster.client.create<VolumeSnapshot>(snapshotResources.snapshots, {
    apiVersion: "snapshot.storage.k8s.io/v1",
    kind: "VolumeSnapshot",
    metadata: { namespace: "default", name },
    spec,
  });
  await cluster.pass(5_000);
  return cluster.client.get(snapshotResources.snapshots, { namespace: "default", name });
}

const ofSnapshot = (name: string) => ({ apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name });

it("copies a claim's volume aside, and begins new ones with the copy; both are gone with the snapshot and the claim", async () => {
  const { status, metadata } = await snapshot("before", { source: { persistentVolumeClaimName: "data" } });
  const content = `snapcontent-${metadata?.uid}`;
  expect(status).toMatchObject({ readyToUse: true, restoreSize: "2Gi", boundVolumeSnapshotContentName: content });
  expect(folders.get(content)).toBe(await volumeOf("data"));

  const restored = await claim("restored", "3Gi", ofSnapshot("before"));
  expect(folders.get(restored ?? "")).toBe(content);
  const cloned = await claim("cloned", "2Gi", { kind: "PersistentVolumeClaim", name: "data" });
  expect(folders.get(cloned ?? "")).toBe(await volumeOf("data"));
  expect(await claim("small", "1Gi", ofSnapshot("before"))).toBeUndefined();
  const said = cluster.client.objects<corev1.Event>(resources.events).map(({ message }) => message);
  expect(said).toContainEqual(expect.stringContaining("requested volume size 1Gi is less than the size 2Gi of the source before"));

  // What goes does so without the classes, too: their definition may have gone before.
  await cluster.client.delete(definitions, { name: "volumesnapshotclasses.snapshot.storage.k8s.io" });
  await cluster.client.delete(snapshotResources.snapshots, { namespace: "default", name: "before" });
  await cluster.pass(5_000);
  expect((await cluster.client.list(snapshotResources.snapshots, {})).items).toEqual([]);
  expect((await cluster.client.list(snapshotResources.contents, {})).items).toEqual([]);
  expect(folders.has(content)).toBe(false);
  expect(folders.has(restored ?? "")).toBe(true);
});

it("waits for what is missing, and says so", async () => {
  const { status } = await snapshot("early", { source: { persistentVolumeClaimName: "later" } });
  expect(status?.error?.message).toContain('persistentvolumeclaim "later" not found');
  await claim("later", "1Gi");
  const { status: now } = await cluster.client.get<VolumeSnapshot>(snapshotResources.snapshots, { namespace: "default", name: "early" });
  expect(now).toMatchObject({ readyToUse: true });
  expect(now?.error).toBeUndefined();
});

it("takes over a copy that was kept", async () => {
  await cluster.client.create<VolumeSnapshotContent>(snapshotResources.contents, {
    apiVersion: "snapshot.storage.k8s.io/v1",
    kind: "VolumeSnapshotContent",
    metadata: { name: "kept" },
    spec: {
      deletionPolicy: "Retain",
      driver: "lenj.dev/folder",
      source: { snapshotHandle: "old-copy" },
      volumeSnapshotRef: { namespace: "default", name: "again" },
    },
  });
  const { status } = await snapshot("again", { source: { volumeSnapshotContentName: "kept" } });
  expect(status).toMatchObject({ readyToUse: true, boundVolumeSnapshotContentName: "kept" });
  expect(folders.get((await claim("restored", "1Gi", ofSnapshot("again"))) ?? "")).toBe("old-copy");
});
