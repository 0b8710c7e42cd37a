import { resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createEphemeralVolumeController } from "../ephemeral-volumes/controller.js";
import { createVolumeFolderProvisioner } from "../local-provisioner/controller.js";
import { createClaimProtectionController, createVolumeProtectionController } from "../volume-protection/controller.js";
import { createPersistentVolumeBinder } from "./controller.js";

const key = (name: string) => ({ namespace: "default", name });

const volume = (name: string, storage: string, spec: Partial<corev1.PersistentVolumeSpec> = {}): corev1.PersistentVolume => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: {
    capacity: { storage },
    accessModes: ["ReadWriteOnce"],
    persistentVolumeReclaimPolicy: "Retain",
    hostPath: { path: `/data/${name}` },
    ...spec,
  },
});

const claim = (name: string, storage: string, spec: Partial<corev1.PersistentVolumeClaimSpec> = {}): corev1.PersistentVolumeClaim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: key(name),
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } }, ...spec },
});

const standard: storagev1.StorageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standard", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "lenj.dev/folder",
  reclaimPolicy: "Delete",
  volumeBindingMode: "Immediate",
  allowVolumeExpansion: true,
};

describe("claims and volumes", () => {
  let cluster: TestCluster;
  const folders = new Set<string>();
  const start = async (...objects: (corev1.PersistentVolume | corev1.PersistentVolumeClaim | storagev1.StorageClass)[]): Promise<void> => {
    folders.clear();
    cluster = await startTestCluster({
      controllers: [
        createPersistentVolumeBinder,
        createClaimProtectionController,
        createVolumeProtectionController,
        createEphemeralVolumeController,
        createVolumeFolderProvisioner,
      ],
      volumeFolders: {
        create: async (name) => `/volumes/${[...folders.add(name)].at(-1) ?? ""}`,
        copy: async (_from, name) => `/volumes/${[...folders.add(name)].at(-1) ?? ""}`,
        remove: async (name) => void folders.delete(name),
      },
    });
    for (const object of objects) await create(object);
  };
  const create = async (
    object: corev1.PersistentVolume | corev1.PersistentVolumeClaim | corev1.Pod | storagev1.StorageClass,
  ): Promise<void> => {
    const of = {
      PersistentVolume: resources.persistentVolumes,
      PersistentVolumeClaim: resources.persistentVolumeClaims,
      Pod: resources.pods,
      StorageClass: resources.storageClasses,
    }[object.kind as "Pod"];
    await cluster.client.seed(of, object);
    await cluster.pass(500);
  };
  afterEach(() => cluster.close());
  const claimNamed = (name: string): corev1.PersistentVolumeClaim | undefined =>
    cluster.client.objects<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims).find(({ metadata }) => metadata?.name === name);
  const volumes = (): string[] =>
    cluster.client
      .objects<corev1.PersistentVolume>(resources.persistentVolumes)
      .map(({ metadata, spec, status }) => `${metadata?.name} ${status?.phase} ${spec?.claimRef?.name ?? "-"}`);

  it("a claim gets the smallest volume that is large enough, and an idle one comes later", async () => {
    await start(volume("large", "10Gi"), volume("small", "1Gi"), volume("fit", "5Gi"), claim("data", "2Gi", { storageClassName: "" }));
    expect(volumes()).toEqual(["fit Bound data", "large Available -", "small Available -"]);
    expect(claimNamed("data")).toMatchObject({ spec: { volumeName: "fit" }, status: { phase: "Bound", capacity: { storage: "5Gi" } } });
    await create(claim("later", "20Gi", { storageClassName: "" }));
    expect(claimNamed("later")?.status?.phase).toBe("Pending");
    await create(volume("huge", "50Gi"));
    expect(claimNamed("later")?.status?.phase).toBe("Bound");
  });

  it("two claims never share a volume, and one that lost its volume says so", async () => {
    await start(volume("only", "5Gi"), claim("a", "1Gi", { storageClassName: "" }), claim("b", "1Gi", { storageClassName: "" }));
    expect([claimNamed("a")?.status?.phase, claimNamed("b")?.status?.phase]).toEqual(["Bound", "Pending"]);
    await cluster.client.patch(resources.persistentVolumes, { name: "only" }, { type: "merge", body: { metadata: { finalizers: [] } } });
    await cluster.client.delete(resources.persistentVolumes, { name: "only" });
    await cluster.client
      .patch(resources.persistentVolumes, { name: "only" }, { type: "merge", body: { metadata: { finalizers: [] } } })
      .catch(() => {});
    await cluster.pass(500);
    expect(claimNamed("a")?.status?.phase).toBe("Lost");
  });

  it("a volume kept after its claim is Released, and nobody else gets it", async () => {
    await start(volume("kept", "5Gi"), claim("a", "1Gi", { storageClassName: "" }));
    await cluster.client.delete(resources.persistentVolumeClaims, key("a"));
    await cluster.pass(500);
    expect(claimNamed("a")).toBeUndefined();
    await create(claim("b", "1Gi", { storageClassName: "" }));
    expect(volumes()).toEqual(["kept Released a"]);
  });

  it("provisions a folder, lets it grow, and removes it with the claim once no pod uses it", async () => {
    await start(standard, claim("data", "1Gi"));
    expect(claimNamed("data")).toMatchObject({ spec: { storageClassName: "standard" }, status: { phase: "Bound" } });
    expect(folders.size).toBe(1);
    await cluster.client.patch(resources.persistentVolumeClaims, key("data"), {
      type: "merge",
      body: { spec: { resources: { requests: { storage: "3Gi" } } } },
    });
    await cluster.pass(500);
    expect(claimNamed("data")?.status?.capacity).toEqual({ storage: "3Gi" });
    const pod: corev1.Pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: key("user"),
      spec: { nodeName: "n", containers: [], volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] },
    };
    await create(pod);
    await cluster.client.delete(resources.persistentVolumeClaims, key("data"));
    await cluster.pass(500);
    expect([claimNamed("data")?.metadata?.deletionTimestamp !== undefined, folders.size]).toEqual([true, 1]);
    await cluster.client.delete(resources.pods, key("user"), { gracePeriodSeconds: 0 });
    await cluster.pass(500);
    expect([claimNamed("data"), volumes(), folders.size]).toEqual([undefined, [], 0]);
  });

  it("keeps the folder of a class that retains its volumes", async () => {
    await start({ ...standard, reclaimPolicy: "Retain" }, claim("data", "1Gi"));
    await cluster.client.delete(resources.persistentVolumeClaims, key("data"));
    await cluster.pass(500);
    expect([volumes(), folders.size]).toEqual([[expect.stringMatching(/ Released data$/)], 1]);
  });

  it("fails a volume that is to be deleted with its claim, and that nobody here can delete", async () => {
    await start(volume("foreign", "5Gi", { persistentVolumeReclaimPolicy: "Delete" }), claim("a", "1Gi", { storageClassName: "" }));
    await cluster.client.delete(resources.persistentVolumeClaims, key("a"));
    await cluster.pass(500);
    expect(volumes()).toEqual(["foreign Failed a"]);
  });

  it("deletes a released hostPath volume below /tmp", async () => {
    const scratch = volume("scratch", "5Gi", { persistentVolumeReclaimPolicy: "Delete", hostPath: { path: "/tmp/scratch" } });
    await start(scratch, claim("a", "1Gi", { storageClassName: "" }));
    await cluster.client.delete(resources.persistentVolumeClaims, key("a"));
    await cluster.pass(500);
    expect(volumes()).toEqual([]);
  });

  it("recycles a released volume with a pod, and tries again if the pod fails", async () => {
    await start(volume("used", "5Gi", { persistentVolumeReclaimPolicy: "Recycle" }), claim("a", "1Gi", { storageClassName: "" }));
    const { client, pass } = cluster;
    const end = async (phase: string): Promise<void> => {
      const body = { status: { phase } };
      await client.patch(resources.pods, key("recycler-for-used"), { type: "merge", body }, { subresource: "status" });
      await pass(1_000);
    };
    await client.delete(resources.persistentVolumeClaims, key("a"));
    await pass(500);
    expect(client.objects(resources.pods)).toMatchObject([
      {
        spec: {
          activeDeadlineSeconds: 150,
          volumes: expect.arrayContaining([{ name: "vol", hostPath: { path: "/data/used", type: "" } }]),
        },
      },
    ]);
    await end("Failed");
    expect(volumes()).toEqual(["used Failed a"]);
    await end("Succeeded");
    expect([volumes(), client.objects(resources.pods)]).toEqual([["used Available -"], []]);
  });

  it("binds a reserved volume of another class", async () => {
    await start(volume("mine", "5Gi", { claimRef: key("a") }), claim("a", "1Gi", { storageClassName: "fast" }));
    expect([claimNamed("a")?.status?.phase, volumes()]).toEqual(["Bound", ["mine Bound a"]]);
  });

  it("binds a claim that names its volume when that volume appears", async () => {
    await start(claim("a", "1Gi", { storageClassName: "", volumeName: "late" }), volume("late", "5Gi"));
    expect(volumes()).toEqual(["late Bound a"]);
  });

  it("repeats the event of a claim that waits for a provisioner, which replaces an in-tree one", async () => {
    await start({ ...standard, provisioner: "kubernetes.io/aws-ebs" }, claim("data", "1Gi"));
    const event = (): corev1.Event | undefined =>
      cluster.client.objects<corev1.Event>(resources.events).find(({ reason }) => reason === "ExternalProvisioning");
    const before = event()?.count ?? 0;
    await cluster.pass(15_000);
    expect(event()).toMatchObject({ count: before + 1, message: expect.stringContaining("'ebs.csi.aws.com'") });
  });

  it("binds nothing of a class that waits for the first pod", async () => {
    const waiting = { ...standard, volumeBindingMode: "WaitForFirstConsumer" as const };
    await start(waiting, volume("idle", "5Gi", { storageClassName: "standard" }), claim("data", "1Gi"));
    expect([claimNamed("data")?.status?.phase, volumes()]).toEqual(["Pending", ["idle Available -"]]);
  });

  it("tells a pod that another's claim has the name of its own, and creates its own once that is gone", async () => {
    await start(claim("user-scratch", "1Gi"));
    const volumes = [{ name: "scratch", ephemeral: { volumeClaimTemplate: { spec: claim("", "1Gi").spec ?? {} } } }];
    await create({ apiVersion: "v1", kind: "Pod", metadata: key("user"), spec: { containers: [], volumes } });
    expect(cluster.client.objects<corev1.Event>(resources.events).map(({ message }) => message)).toContain(
      "ephemeral volume scratch: PVC default/user-scratch was not created for pod default/user (pod is not owner)",
    );
    await cluster.pass(100_000);
    await cluster.client.delete(resources.persistentVolumeClaims, key("user-scratch"));
    await cluster.pass(500);
    expect(claimNamed("user-scratch")?.metadata?.ownerReferences).toMatchObject([{ name: "user" }]);
  });

  it("makes the claims of a pod's own volumes", async () => {
    await start(standard);
    const volumeClaimTemplate = { metadata: { labels: { app: "x" } }, spec: claim("", "1Gi").spec ?? {} };
    await create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: key("user"),
      spec: { containers: [], volumes: [{ name: "scratch", ephemeral: { volumeClaimTemplate } }] },
    });
    expect(claimNamed("user-scratch")).toMatchObject({
      metadata: { labels: { app: "x" }, ownerReferences: [{ kind: "Pod", name: "user" }] },
      spec: { resources: { requests: { storage: "1Gi" } } },
      status: { phase: "Bound" },
    });
  });
});
