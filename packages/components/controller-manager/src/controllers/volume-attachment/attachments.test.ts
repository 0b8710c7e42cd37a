import { type KubeObject, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createAttributesClassProtectionController } from "../volume-protection/controller.js";
import { createVolumeAttachmentController } from "./controller.js";

const key = (name: string) => ({ namespace: "default", name });
const node = (name: string): corev1.Node => ({
  metadata: { name, annotations: { "volumes.kubernetes.io/controller-managed-attach-detach": "true" } },
  status: { conditions: [{ type: "Ready", status: "True" }] },
});
const pod = (name: string, nodeName: string): corev1.Pod => ({
  metadata: key(name),
  spec: {
    nodeName,
    containers: [{ name: "app", image: "app:1" }],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
  },
});
const disk = "kubernetes.io/csi/disk.example.com^vol-1";

async function start(driver: Partial<storagev1.CSIDriverSpec> = {}, release = "1.36"): Promise<TestCluster> {
  return startTestCluster({
    release,
    controllers: [createVolumeAttachmentController],
    seed: async (client) => {
      await client.seed(resources.nodes, node("n1"), node("n2"));
      await client.seed<storagev1.CSIDriver>(resources.csiDrivers, { metadata: { name: "disk.example.com" }, spec: driver });
      await client.seed<corev1.PersistentVolume>(resources.persistentVolumes, {
        metadata: { name: "pv" },
        spec: {
          accessModes: ["ReadWriteOnce"],
          claimRef: { ...key("data"), uid: "data" },
          csi: { driver: "disk.example.com", volumeHandle: "vol-1" },
        },
      });
      await client.seed<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, {
        metadata: { ...key("data"), uid: "data" },
        spec: { volumeName: "pv" },
        status: { phase: "Bound" },
      });
      await client.seed(resources.pods, pod("a", "n1"));
    },
  });
}

const attachments = ({ client }: TestCluster) => client.objects<storagev1.VolumeAttachment>(resources.volumeAttachments);
const events = ({ client }: TestCluster) => client.objects<corev1.Event>(resources.events).map(({ reason }) => reason);

/** What the driver's attacher does. */
async function attach({ client, pass }: TestCluster): Promise<void> {
  for (const { metadata } of client.objects(resources.volumeAttachments))
    await client.patch(
      resources.volumeAttachments,
      { name: metadata?.name ?? "" },
      { type: "merge", body: { status: { attached: true } } },
      { subresource: "status" },
    );
  await pass(1_000);
}

describe("attach and detach controller", () => {
  it("tells the pods after two minutes that no attacher has responded", async () => {
    const cluster = await start();
    await cluster.pass(110_000);
    expect(events(cluster)).toEqual([]);
    await cluster.pass(20_000);
    expect(events(cluster)).toEqual(["FailedAttachVolume"]);
    await cluster.close();
  });

  it("keeps a volume in the node's status while the node still uses it", async () => {
    const cluster = await start();
    await cluster.pass(1_000);
    await attach(cluster);
    const body = { status: { volumesInUse: [disk] } };
    await cluster.client.patch(resources.nodes, { name: "n1" }, { type: "merge", body }, { subresource: "status" });
    await cluster.client.delete(resources.pods, key("a"), { gracePeriodSeconds: 0 });
    await cluster.pass(10_000);
    expect(cluster.client.objects<corev1.Node>(resources.nodes)[0]?.status?.volumesAttached).toMatchObject([{ name: disk }]);
    await cluster.close();
  });

  it("leaves attachments alone that somebody else made", async () => {
    const cluster = await start();
    const spec = { attacher: "disk.example.com", nodeName: "n1", source: { persistentVolumeName: "gone" } };
    await cluster.client.create(resources.volumeAttachments, { metadata: { name: "by-hand" }, spec } as storagev1.VolumeAttachment);
    await cluster.pass(10_000);
    expect(attachments(cluster).map(({ metadata }) => metadata?.name)).toEqual(expect.arrayContaining(["by-hand"]));
    await cluster.close();
  });

  it.each([
    ["1.34", "Multi-Attach error"],
    ["1.36", "Waiting for detach"],
  ])("in %s tells a pod whose volume is on another node: %s", async (release, title) => {
    const cluster = await start({}, release);
    const { client, pass, close } = cluster;
    await pass(1_000);
    await client.create(resources.pods, pod("b", "n2"));
    await pass(1_000);
    expect(events(cluster)).toEqual([]);
    await attach(cluster);
    expect(client.objects<corev1.Event>(resources.events).filter(({ type }) => type === "Warning")).toMatchObject([
      { message: `${title} for volume "pv" Volume is already used by pod(s) a` },
    ]);
    await close();
  });

  it("attaches what pods use, tells their node, and moves an exclusive volume only when it is free", async () => {
    const cluster = await start();
    const { client, pass, close } = cluster;
    await pass(1_000);
    expect(attachments(cluster)).toMatchObject([
      { spec: { attacher: "disk.example.com", nodeName: "n1", source: { persistentVolumeName: "pv" } } },
    ]);
    await attach(cluster);
    const attachedTo = async (name: string): Promise<unknown> =>
      (await client.get<corev1.Node>(resources.nodes, { name })).status?.volumesAttached?.map((one) => one.name);
    expect(await attachedTo("n1")).toEqual([disk]);
    expect(events(cluster)).toContain("SuccessfulAttachVolume");

    await client.create(resources.pods, pod("b", "n2"));
    await client.patch(
      resources.nodes,
      { name: "n1" },
      { type: "merge", body: { status: { volumesInUse: [disk] } } },
      { subresource: "status" },
    );
    await client.delete(resources.pods, key("a"), { gracePeriodSeconds: 0 });
    await pass(10_000);
    // The node has not let it go yet.
    expect(attachments(cluster).map(({ spec }) => spec.nodeName)).toEqual(["n1"]);
    expect(events(cluster)).toContain("FailedAttachVolume");
    await client.patch(
      resources.nodes,
      { name: "n1" },
      { type: "merge", body: { status: { volumesInUse: null } } },
      { subresource: "status" },
    );
    await pass(10_000);
    expect(attachments(cluster).map(({ spec }) => spec.nodeName)).toEqual(["n2"]);
    expect((await attachedTo("n1")) ?? []).toEqual([]);
    await close();
  });

  it("tells the pod what the attacher reports", async () => {
    const cluster = await start();
    const body = { status: { attachError: { message: "no such disk" } } };
    const name = attachments(cluster)[0]?.metadata?.name ?? "";
    await cluster.client.patch(resources.volumeAttachments, { name }, { type: "merge", body }, { subresource: "status" });
    await cluster.pass(1_000);
    expect(cluster.client.objects(resources.events)).toMatchObject([
      { message: 'AttachVolume.Attach failed for volume "pv" : no such disk' },
    ]);
    await cluster.close();
  });

  it("takes the volume from a node that is gone, and leaves drivers alone that attach nothing", async () => {
    const cluster = await start();
    await cluster.client.delete(resources.nodes, { name: "n1" });
    await cluster.client.delete(resources.pods, key("a"), { gracePeriodSeconds: 0 });
    await cluster.pass(10_000);
    expect(attachments(cluster)).toEqual([]);
    await cluster.close();
    const local = await start({ attachRequired: false });
    await local.pass(10_000);
    expect(attachments(local)).toEqual([]);
    await local.close();
  });
});

it("a VolumeAttributesClass stays while a volume has it", async () => {
  const resource = { group: "storage.k8s.io", version: "v1", resource: "volumeattributesclasses" };
  const { client, pass, close } = await startTestCluster({
    controllers: [createAttributesClassProtectionController],
    seed: async (server) => {
      await server.seed<KubeObject>(resource, {
        metadata: { name: "fast" },
        driverName: "disk.example.com",
        parameters: { iops: "100" },
      } as KubeObject);
      await server.seed<corev1.PersistentVolume>(resources.persistentVolumes, {
        metadata: { name: "pv" },
        spec: { volumeAttributesClassName: "fast" },
      });
    },
  });
  await pass(1_000);
  await client.delete(resource, { name: "fast" });
  await pass(1_000);
  expect(client.objects(resource)).toMatchObject([{ metadata: { finalizers: ["kubernetes.io/vac-protection"] } }]);
  await client.delete(resources.persistentVolumes, { name: "pv" });
  await pass(1_000);
  expect(client.objects(resource)).toEqual([]);
  await close();
});

it("attaches nothing to a node that does not ask for it", async () => {
  const cluster = await start();
  await cluster.client.patch(resources.nodes, { name: "n2" }, { type: "merge", body: { metadata: { annotations: null } } });
  await cluster.client.seed(resources.pods, pod("b", "n2"));
  await cluster.client.delete(resources.pods, key("a"), { gracePeriodSeconds: 0 });
  await cluster.pass(20_000);
  expect(attachments(cluster)).toEqual([]);
  await cluster.close();
});

it("attaches no volume that is bound to another PVC", async () => {
  const cluster = await start();
  await cluster.client.patch(
    resources.persistentVolumes,
    { name: "pv" },
    { type: "merge", body: { spec: { claimRef: { uid: "other" } } } },
  );
  await cluster.pass(1_000);
  expect(attachments(cluster)).toEqual([]);
  await cluster.close();
});
