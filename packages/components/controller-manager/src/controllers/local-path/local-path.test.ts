import { resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createPersistentVolumeBinder } from "../persistent-volumes/controller.js";
import { createLocalPathProvisioner } from "./controller.js";

const key = { namespace: "default", name: "data" };
const directories = new Set<string>();
let cluster: TestCluster;

async function start(
  spec: object = {},
  ofClass: object = {},
  annotations: object = { "volume.kubernetes.io/selected-node": "n1" },
): Promise<void> {
  directories.clear();
  cluster = await startTestCluster({
    controllers: [createPersistentVolumeBinder, createLocalPathProvisioner],
    localPaths: {
      create: async (node, name) => void directories.add(`${node}:${name}`),
      remove: async (node, name) => void directories.delete(`${node}:${name}`),
    },
    seed: async (client) => {
      await client.seed(resources.nodes, { metadata: { name: "n1", labels: { zone: "a" } } });
      await client.seed<storagev1.StorageClass>(resources.storageClasses, {
        metadata: { name: "standard" },
        provisioner: "rancher.io/local-path",
        volumeBindingMode: "WaitForFirstConsumer",
        ...ofClass,
      });
      await client.seed<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, {
        metadata: { ...key, uid: "u", annotations: { ...annotations } },
        spec: { storageClassName: "standard", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, ...spec },
      });
    },
  });
  await cluster.pass(5_000);
}
afterEach(() => cluster.close());

const volumes = () => cluster.client.objects<corev1.PersistentVolume>(resources.persistentVolumes);
const phase = () => cluster.client.objects<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims)[0]?.status?.phase;
const pinned = (label: string, value: string) => ({
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key: label, operator: "In", values: [value] }] }] },
});

it("pins a directory to the selected node, and deletes it with the volume", async () => {
  await start();
  const hostPath = { path: "/var/local-path-provisioner/pvc-u_default_data", type: "DirectoryOrCreate" };
  expect(volumes()).toMatchObject([{ spec: { hostPath, nodeAffinity: pinned("kubernetes.io/hostname", "n1") } }]);
  expect([phase(), ...directories]).toEqual(["Bound", "n1:pvc-u_default_data"]);
  await cluster.client.patch(resources.persistentVolumes, { name: "pvc-u" }, { type: "merge", body: { metadata: { finalizers: null } } });
  await cluster.client.patch(resources.persistentVolumeClaims, key, { type: "merge", body: { metadata: { finalizers: null } } });
  await cluster.client.delete(resources.persistentVolumeClaims, key);
  await cluster.pass(5_000);
  expect([...volumes(), ...directories]).toEqual([]);
});

it("waits for the first consumer", async () => {
  await start({}, {}, {});
  expect([phase(), ...volumes(), ...directories]).toEqual(["Pending"]);
});

it("follows the settings of the class", async () => {
  const parameters = { pathPattern: "{{ .PVC.Namespace }}/{{.PVC.Name}}/{{ .PVName }}/", nodeAffinityKey: "zone", volatile: "true" };
  await start({}, { metadata: { name: "standard", annotations: { defaultVolumeType: "local" } }, parameters });
  expect(volumes()).toMatchObject([
    {
      metadata: { annotations: { "lenj.dev/volatile": "true" } },
      spec: { local: { path: "/var/local-path-provisioner/default/data/pvc-u" }, nodeAffinity: pinned("zone", "a") },
    },
  ]);
});

it.each<[Parameters<typeof start>, string]>([
  [[{ accessModes: ["ReadWriteMany"] }], "NodePath only supports ReadWriteOnce"],
  [[{ accessModes: ["ReadWriteOnce", "ReadOnlyMany"] }], "NodePath only supports ReadWriteOnce"],
  [[{ volumeMode: "Block" }], "does not support block volume provisioning"],
  [[{ selector: { matchLabels: { a: "b" } } }], "claim.Spec.Selector is not supported"],
  [[{}, { volumeBindingMode: "Immediate" }, {}], "no node was specified"],
  [[{}, { parameters: { nodePath: "/data" } }], "config doesn't contain path /data on node n1"],
  [[{}, { parameters: { pathPattern: "{{ .PVC.Name }}" } }], "pathPattern must start with"],
  [[{}, { parameters: { pathPattern: "default/data/../../.." } }], "invalid references"],
  [[{}, { parameters: { pathPattern: "default/data/{{ .PVC.Labels.app }}" } }], "Lenj supports only the fields"],
])("refuses %j", async (given, message) => {
  await start(...given);
  expect([phase(), ...volumes(), ...directories]).toEqual(["Pending"]);
  expect(cluster.client.objects(resources.events)).toContainEqual(
    expect.objectContaining({ type: "Warning", reason: "ProvisioningFailed", message: expect.stringContaining(message) }),
  );
});
