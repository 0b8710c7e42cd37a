// Volumes of storage drivers and devices of claims, with small drivers that register and work as any other does.
import { fileURLToPath } from "node:url";
import { attachmentName } from "@lenj/api/volume-attachment";
import { describeNeeding } from "@lenj/base/testing";
import type { corev1, resourcev1, storagev1 } from "@lenj/proto/k8s";
import type { DriverOptions } from "../testing/csi-driver.js";
import { embeddedTestImage } from "../testing/embedded-node.js";
import { NodeSandbox, nodeNeeds } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

const driver = "disk.example.com";

describeNeeding(nodeNeeds("lenj"), "drivers beside the kubelet", () => {
  let node: NodeSandbox;
  const directory = (): string => `${node.directory}/driver`;

  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime: "lenj", flags: ["--sync-frequency=1s"] });
  });
  afterAll(async () => {
    await node?.close();
  });

  /** `program`: below ./testing. Its directory gets the list of calls, and its process ID. */
  const startPlugin = (program: string, place: string, settings: string): Promise<unknown> => {
    const script = `mkdir -p "$3"; "$1" "$2" "$3" "$4" "$5" > "$3/log" 2>&1 & echo $! > "$3/pid"`;
    const file = fileURLToPath(new URL(`../testing/${program}.js`, import.meta.url));
    return node.run("sh", "-c", script, "sh", process.execPath, file, place, `${node.directory}/kubelet/plugins_registry`, settings);
  };
  const startDriver = (options: DriverOptions): Promise<unknown> => startPlugin("csi-driver", directory(), JSON.stringify(options));
  const calls = async (): Promise<{ name: string; request: Record<string, unknown> }[]> =>
    (await node.run("cat", `${directory()}/calls`)).text
      .split("\n")
      .filter((line) => line.startsWith("{"))
      .map((line) => JSON.parse(line) as { name: string; request: Record<string, unknown> });
  const steps = async (): Promise<string[]> => (await calls()).map(({ name }) => name).filter((name) => /Volume$/.test(name));
  const drivers = async (): Promise<readonly storagev1.CSINodeDriver[]> =>
    (await node.get<storagev1.CSINode>("csiNodes", "", "n1"))?.spec?.drivers ?? [];
  const inUse = async (): Promise<readonly string[]> => (await node.get<corev1.Node>("nodes", "", "n1"))?.status?.volumesInUse ?? [];

  const pod = (name: string, script: string, volume: corev1.VolumeSource, more: Partial<corev1.PodSpec> = {}): corev1.Pod => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", uid: `uid-${name}` },
    spec: {
      nodeName: "n1",
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 1,
      serviceAccountName: "app",
      volumes: [{ name: "data", ...volume }],
      containers: [
        { name: "c", image: embeddedTestImage, command: ["sh", "-c", script], volumeMounts: [{ name: "data", mountPath: "/data" }] },
      ],
      ...more,
    },
  });
  const running = (name: string): Promise<unknown> =>
    node.until(
      () => node.get<corev1.Pod>("pods", "default", name),
      (found) => found?.status?.containerStatuses?.[0]?.state?.running !== undefined,
    );
  const ended = (name: string): Promise<string | undefined> =>
    node
      .until(
        () => node.get<corev1.Pod>("pods", "default", name),
        (found) => found?.status?.containerStatuses?.[0]?.state?.terminated !== undefined,
      )
      .then((found) => found?.status?.containerStatuses?.[0]?.state?.terminated?.message?.trim());

  async function createVolume(name: string, spec: Partial<corev1.PersistentVolumeSpec>): Promise<void> {
    const { volumeMode = "Filesystem" } = spec;
    await node.create("persistentVolumes", {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name },
      spec: { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], claimRef: { uid: `uid-${name}` }, ...spec },
    } as corev1.PersistentVolume);
    await node.create("persistentVolumeClaims", {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name, namespace: "default", uid: `uid-${name}` },
      spec: { volumeName: name, volumeMode },
      status: { phase: "Bound", capacity: { storage: "1Gi" } },
    } as corev1.PersistentVolumeClaim);
  }

  const secret = (name: string): corev1.Secret => ({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "default" },
    data: { key: Buffer.from(name).toString("base64") },
  });
  /** As an attacher does it. */
  const attach = (volumeHandle: string): Promise<unknown> =>
    node.create("volumeAttachments", {
      apiVersion: "storage.k8s.io/v1",
      kind: "VolumeAttachment",
      metadata: { name: attachmentName(volumeHandle, driver, "n1") },
      spec: { attacher: driver, nodeName: "n1", source: { persistentVolumeName: volumeHandle } },
      status: { attached: true, attachmentMetadata: { lun: "3" } },
    } as storagev1.VolumeAttachment);

  it("registers a driver, and tells the cluster of it", async () => {
    // Drivers' pods mount it as a host path that must be there.
    expect((await node.run("test", "-d", `${node.directory}/kubelet/plugins`)).code).toBe(0);
    await startDriver({
      name: driver,
      abilities: ["STAGE_UNSTAGE_VOLUME", "EXPAND_VOLUME", "GET_VOLUME_STATS"],
      topology: { "topology.example.com/rack": "r7" },
      device: "/dev/loop0",
    });
    await node.create("csiDrivers", {
      apiVersion: "storage.k8s.io/v1",
      kind: "CSIDriver",
      metadata: { name: driver },
      spec: { podInfoOnMount: true, fsGroupPolicy: "File", volumeLifecycleModes: ["Persistent", "Ephemeral"] },
    } as storagev1.CSIDriver);
    const [registered] = await node.until(drivers, (found) => found.length === 1);
    const topologyKeys = ["topology.example.com/rack"];
    expect(registered).toEqual({ name: driver, nodeID: "here", allocatable: { count: 7 }, topologyKeys });
    const { metadata } = (await node.get<corev1.Node>("nodes", "", "n1")) ?? {};
    expect(metadata?.labels?.["topology.example.com/rack"]).toBe("r7");
    expect(metadata?.annotations?.["csi.volume.kubernetes.io/nodeid"]).toBe(`{"${driver}":"here"}`);
    await node.until(calls, (seen) =>
      seen.some(({ name, request }) => name === "notifyRegistrationStatus" && request["pluginRegistered"] === true),
    );
  });

  it("attaches, stages, publishes and grows a volume, and takes it down with its last pod", async () => {
    for (const name of ["stage", "publish", "expand"]) await node.create("secrets", secret(name));
    await createVolume("pv1", {
      mountOptions: ["noatime"],
      csi: {
        driver,
        volumeHandle: "v1",
        fsType: "ext4",
        volumeAttributes: { tier: "gold" },
        nodeStageSecretRef: { name: "stage", namespace: "default" },
        nodePublishSecretRef: { name: "publish", namespace: "default" },
        nodeExpandSecretRef: { name: "expand", namespace: "default" },
      },
    });
    const persistentVolumeClaim = { claimName: "pv1" };
    const script = "echo kept > /data/file; busybox stat -c %g:%a /data > /dev/termination-log; busybox sleep 1000";
    await node.create("pods", pod("first", script, { persistentVolumeClaim }, { securityContext: { fsGroup: 2000 } }));
    // Nobody has attached it yet.
    await node.until(inUse, (names) => names.includes(`kubernetes.io/csi/${driver}^v1`));
    expect((await calls()).some(({ name }) => name === "nodeStageVolume")).toBe(false);
    await attach("v1");
    await running("first");

    expect(await steps()).toEqual(["nodeStageVolume", "nodePublishVolume"]);
    const asked = Object.fromEntries((await calls()).map(({ name, request }) => [name, request]));
    const mount = { fsType: "ext4", mountFlags: ["noatime"], volumeMountGroup: "" };
    const common = {
      volumeId: "v1",
      publishContext: { lun: "3" },
      volumeCapability: { accessType: { $case: "mount", value: mount }, accessMode: { mode: 1 } },
    };
    expect(asked["nodeStageVolume"]).toMatchObject({ ...common, secrets: { key: "stage" }, volumeContext: { tier: "gold" } });
    expect(asked["nodePublishVolume"]).toMatchObject({
      ...common,
      readonly: false,
      stagingTargetPath: asked["nodeStageVolume"]?.["stagingTargetPath"],
      secrets: { key: "publish" },
      volumeContext: {
        tier: "gold",
        "csi.storage.k8s.io/pod.name": "first",
        "csi.storage.k8s.io/pod.namespace": "default",
        "csi.storage.k8s.io/pod.uid": "uid-first",
        "csi.storage.k8s.io/serviceAccount.name": "app",
        "csi.storage.k8s.io/ephemeral": "false",
      },
    });

    // A later kubelet knows what there is.
    await node.call("restart", "--sync-frequency=1s");
    const grown = await node.get<corev1.PersistentVolume>("persistentVolumes", "", "pv1");
    await node.call("update", "persistentVolumes", { ...grown, spec: { ...grown?.spec, capacity: { storage: "2Gi" } } });
    await node.until(
      () => node.get<corev1.PersistentVolumeClaim>("persistentVolumeClaims", "default", "pv1"),
      (claim) => claim?.status?.capacity?.["storage"] === "2Gi",
    );
    const expansion = (await calls()).find(({ name }) => name === "nodeExpandVolume")?.request;
    expect(expansion).toMatchObject({ volumeId: "v1", capacityRange: { requiredBytes: 2 ** 31 }, secrets: { key: "expand" } });

    const series = (await node.call<string>("metrics")).split("\n").filter((line) => line.startsWith("kubelet_volume_stats_"));
    const claim = '{namespace="default",persistentvolumeclaim="pv1"}';
    expect(series).toEqual(
      ["capacity_bytes", "available_bytes", "used_bytes"].map((name, at) => `kubelet_volume_stats_${name}${claim} ${[100, 75, 25][at]}`),
    );

    // A second pod finds the volume staged, and only reads.
    const reader = "cat /data/file; touch /data/mine || echo refused";
    await node.create(
      "pods",
      pod("second", `(${reader}) > /dev/termination-log 2>/dev/null`, { persistentVolumeClaim: { claimName: "pv1", readOnly: true } }),
    );
    expect(await ended("second")).toBe("kept\nrefused");
    await node.call("delete", "pods", "default", "second");
    await node.call("delete", "pods", "default", "first");
    await node.until(inUse, (names) => names.length === 0);
    expect((await steps()).slice(-3)).toEqual(["nodeUnpublishVolume", "nodeUnpublishVolume", "nodeUnstageVolume"]);
    const { text } = await node.run(
      "sh",
      "-c",
      `grep -c ${driver} /proc/self/mountinfo; find ${node.directory}/kubelet/plugins/kubernetes.io -name vol_data.json`,
    );
    expect(text.trim()).toBe("0");
  });

  it("gives up a refused size when the claim requests another", async () => {
    await createVolume("pv9", { csi: { driver, volumeHandle: "v9" } });
    await attach("v9");
    await node.create("pods", pod("grows", "busybox sleep 1000", { persistentVolumeClaim: { claimName: "pv9" } }));
    await running("grows");
    const claim = (): Promise<corev1.PersistentVolumeClaim | undefined> => node.get("persistentVolumeClaims", "default", "pv9");
    const request = async (storage: string): Promise<unknown> =>
      node.call("update", "persistentVolumeClaims", {
        ...(await claim()),
        spec: { volumeName: "pv9", resources: { requests: { storage } } },
      });
    const untilStatus = (wanted: string): Promise<unknown> =>
      node.until(claim, (found) => found?.status?.allocatedResourceStatuses?.["storage"] === wanted);
    await request("9Gi");
    const resized = { allocatedResources: { storage: "9Gi" }, allocatedResourceStatuses: { storage: "NodeResizePending" } };
    const requested = await claim();
    await node.call("updateStatus", "persistentVolumeClaims", { ...requested, status: { ...requested?.status, ...resized } });
    const volume = await node.get<corev1.PersistentVolume>("persistentVolumes", "", "pv9");
    await node.call("update", "persistentVolumes", { ...volume, spec: { ...volume?.spec, capacity: { storage: "9Gi" } } });
    await untilStatus("NodeResizeInProgress");
    await node.until(claim, (found) => found?.status?.conditions?.[0]?.type === "NodeResizeError");
    await request("5Gi");
    await untilStatus("NodeResizeInfeasible");
    await node.call("delete", "pods", "default", "grows");
    await node.until(inUse, (names) => names.length === 0);
  });

  it("reports in Events what it has enforced and expanded", async () =>
    expect((await node.list<corev1.Event>("events")).map(({ reason }) => reason)).toEqual(
      expect.arrayContaining(["NodeAllocatableEnforced", "FileSystemResizeSuccessful", "VolumeResizeFailed"]),
    ));

  it("reads a driver's volume limit again", async () => {
    await node.run("sh", "-c", `echo 3 > ${directory()}/limit`);
    const known = await node.get<storagev1.CSIDriver>("csiDrivers", "", driver);
    await node.call("update", "csiDrivers", { ...known, spec: { ...known?.spec, nodeAllocatableUpdatePeriodSeconds: 10 } });
    await node.until(drivers, ([found]) => found?.allocatable?.count === 3);
  });

  it("makes a pod a volume of its own", async () => {
    const csi = { driver, volumeAttributes: { size: "1" }, nodePublishSecretRef: { name: "publish" } };
    await node.create("pods", pod("own", "touch /data/mine && echo made > /dev/termination-log", { csi }));
    expect(await ended("own")).toBe("made");
    // The pod has ended, so its volume may be unpublished already.
    expect((await calls()).findLast(({ name }) => name === "nodePublishVolume")).toMatchObject({
      request: {
        volumeId: expect.stringMatching(/^csi-[0-9a-f]{64}$/),
        stagingTargetPath: "",
        secrets: { key: "publish" },
        volumeContext: { size: "1", "csi.storage.k8s.io/ephemeral": "true" },
      },
    });
    await node.call("delete", "pods", "default", "own");
    await node.until(steps, (names) => names.at(-1) === "nodeUnpublishVolume");
  });

  it("shows a volume as the block device that it is, and forgets a driver that leaves", async () => {
    await createVolume("raw", { volumeMode: "Block", csi: { driver, volumeHandle: "raw1" } });
    await attach("raw1");
    const script = "busybox stat -c '%F %t:%T' /dev/xvda > /dev/termination-log";
    const containers = [
      { name: "c", image: embeddedTestImage, command: ["sh", "-c", script], volumeDevices: [{ name: "data", devicePath: "/dev/xvda" }] },
    ];
    await node.create("pods", pod("raw", "", { persistentVolumeClaim: { claimName: "raw" } }, { containers }));
    expect(await ended("raw")).toBe("block special file 7:0");
    await node.call("delete", "pods", "default", "raw");
    const all = ["nodeStageVolume", "nodePublishVolume", "nodeUnpublishVolume", "nodeUnstageVolume"];
    await node.until(steps, (names) => names.slice(-4).join() === all.join());
    await node.run("sh", "-c", `kill $(cat ${directory()}/pid); rm ${node.directory}/kubelet/plugins_registry/*`);
    await node.until(drivers, (found) => found.length === 0);
  });

  it("gives containers the devices of their claims, and gives them back", async () => {
    const cards = "cards.example.com";
    const place = `${node.directory}/device-driver`;
    const asked = async (): Promise<string[]> =>
      [...(await node.run("cat", `${place}/calls`)).text.matchAll(/"name":"(node\w+)"/g)].map((match) => match[1] ?? "");
    await node.create("resourceClaims", {
      apiVersion: "resource.k8s.io/v1",
      kind: "ResourceClaim",
      metadata: { name: "cards", namespace: "default", uid: "uid-cards" },
      status: {
        allocation: { devices: { results: [{ request: "small", driver: cards, pool: "n1", device: "0" }] } },
        reservedFor: [{ resource: "pods", name: "player", uid: "uid-player" }],
      },
    } as resourcev1.ResourceClaim);
    const script = "(ls /dev/card*; env | grep ^CARD) > /dev/termination-log 2>/dev/null; true";
    const container = (name: string, claims: corev1.ResourceClaim[]): corev1.Container => ({
      name,
      image: embeddedTestImage,
      command: ["sh", "-c", script],
      resources: { claims },
    });
    await node.create("pods", {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "player", namespace: "default", uid: "uid-player" },
      spec: {
        nodeName: "n1",
        restartPolicy: "Never",
        resourceClaims: [{ name: "game", resourceClaimName: "cards" }],
        containers: [container("all", [{ name: "game" }]), container("one", [{ name: "game", request: "large" }]), container("none", [])],
      },
    } as corev1.Pod);
    // Nobody can prepare it yet.
    await node.until(
      async () => (await node.list<corev1.Event>("events")).map(({ message }) => message),
      (messages) =>
        messages.includes(`Failed to prepare dynamic resources: prepare dynamic resources: DRA driver ${cards} is not registered`),
    );
    await startPlugin("device-driver", place, cards);
    const ended = await node.until(
      () => node.get<corev1.Pod>("pods", "default", "player"),
      (pod) => pod?.status?.phase === "Succeeded",
    );
    const messages = ended?.status?.containerStatuses?.map(({ state }) => state?.terminated?.message?.trim().split("\n").sort());
    expect(messages).toEqual([["/dev/card0", "/dev/card1", "CARD_0=yes", "CARD_1=yes"], undefined, ["/dev/card1", "CARD_1=yes"]]);
    await node.until(asked, (names) => names.at(-1) === "nodeUnprepareResources");
    expect(await asked()).toEqual(["nodePrepareResources", "nodeUnprepareResources"]);
  });
});
