// The real pod worker, node status and events, under virtual time.
import { resources } from "@lenj/client";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import { key, startNode } from "./testing/virtual-node.js";

describe("FakeNode", () => {
  it("is a ready node with what it was given, and keeps its lease", async () => {
    const { client, node, pass } = await startNode();
    const shown = await client.get<corev1.Node>(resources.nodes, { name: "n1" });
    expect(shown.status?.capacity).toMatchObject({ cpu: "4", memory: "8388608Ki", pods: "110", "example.com/gpu": "2" });
    expect(shown.status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("True");
    const renewed = async () =>
      (await client.list<coordinationv1.Lease>(resources.leases, { namespace: "kube-node-lease" })).items[0]?.spec?.renewTime;
    const before = await renewed();
    await pass(20_000);
    expect(await renewed()).not.toBe(before);
    await node.close();
  });

  it("says at once that it lives when it was taken for dead", async () => {
    const { client, node, pass } = await startNode();
    const ready = async (): Promise<string | undefined> =>
      (await client.get<corev1.Node>(resources.nodes, { name: "n1" })).status?.conditions?.find(({ type }) => type === "Ready")?.status;
    const conditions = [{ type: "Ready", status: "Unknown", reason: "NodeStatusUnknown" }];
    await client.patch(resources.nodes, { name: "n1" }, { type: "strategic", body: { status: { conditions } } }, { subresource: "status" });
    expect(await ready()).toBe("Unknown");
    await pass(100);
    expect(await ready()).toBe("True");
    await node.close();
  });

  it("goes on at once after a sidecar that has no probe", async () => {
    const { node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0 }));
    await run({ initContainers: [{ name: "beside", image: "tool:1", restartPolicy: "Always" }] });
    await pass(1_000);
    expect((await pod()).status).toMatchObject({ phase: "Running", containerStatuses: [{ ready: true }] });
    await node.close();
  });

  it.each([
    ["stays ready while its container gets another image at once", 0, "True"],
    ["is not ready while that takes long", 3, "False"],
  ])("%s", async (_, seconds, meanwhile) => {
    const { client, node, pass, pod, run, status } = await startNode(() => ({ startsAfterMs: 0 }));
    const withImage = (image: string) => ({ containers: [{ name: "app", image, lifecycle: { postStart: { sleep: { seconds } } } }] });
    await run(withImage("web:1"));
    await pass(6_000);
    await client.patch(resources.pods, key, { type: "merge", body: { spec: withImage("web:2") } });
    const readiness = async () => (await pod()).status?.conditions?.find(({ type }) => type === "Ready");
    const before = await readiness();
    await pass(2_500);
    expect((await readiness())?.status).toBe(meanwhile);
    await pass(3_000);
    expect((await readiness())?.lastTransitionTime === before?.lastTransitionTime).toBe(meanwhile === "True");
    expect(await status()).toMatchObject({ ready: true, restartCount: 1, image: expect.stringContaining("web:2") });
    await node.close();
  });

  it("runs init containers to their end before the others start", async () => {
    const { node, pass, pod, run } = await startNode(() => ({
      startsAfterMs: 1_000,
      containers: { prepare: { exit: { afterMs: 5_000, code: 0 } } },
    }));
    await run({ initContainers: [{ name: "prepare", image: "tool:1" }] });
    await pass(3_000);
    expect((await pod()).status).toMatchObject({ phase: "Pending", initContainerStatuses: [{ state: { running: {} } }] });
    await pass(4_000);
    const { status } = await pod();
    expect(status).toMatchObject({ phase: "Running", podIP: "10.244.1.2", containerStatuses: [{ ready: true }] });
    expect(status?.initContainerStatuses?.[0]?.state?.terminated?.reason).toBe("Completed");
    await node.close();
  });

  it("is ready when its behaviour says so, with or without a probe, and not while it answers nothing", async () => {
    const { node, pass, run, status } = await startNode(() => ({
      startsAfterMs: 0,
      readyAfterMs: 4_000,
      fails: { afterMs: 20_000, forMs: 10_000 },
    }));
    await run({});
    await pass(3_900);
    expect(await status()).toMatchObject({ ready: false, state: { running: {} } });
    await pass(200);
    expect((await status())?.ready).toBe(true);
    await pass(20_000);
    expect((await status())?.ready).toBe(false);
    await pass(10_000);
    expect(await status()).toMatchObject({ ready: true, restartCount: 0 });
    await node.close();
  });

  it("restarts a container that fails its liveness probe", async () => {
    const { node, pass, reasons, run, status } = await startNode(() => ({
      startsAfterMs: 0,
      fails: { afterMs: 5_000, probe: "liveness" },
    }));
    const livenessProbe = { httpGet: { port: 80 }, periodSeconds: 1, failureThreshold: 2 };
    await run({ containers: [{ name: "app", image: "web:1", livenessProbe }] });
    await pass(15_000);
    expect((await status())?.restartCount).toBe(1);
    expect(await reasons()).toContainEqual("Killing: Container app failed liveness probe, will be restarted");
    await node.close();
  });

  it("lets a container crash a few times, and then run", async () => {
    const crash = { afterMs: 100, code: 137, reason: "OOMKilled" };
    const { node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0, exit: [crash, crash, { afterMs: 1e9, code: 0 }] }));
    await run({});
    await pass(5_000);
    expect(await status()).toMatchObject({
      restartCount: 1,
      state: { terminated: { exitCode: 137, reason: "OOMKilled" } },
      lastState: { terminated: { exitCode: 137, reason: "OOMKilled" } },
    });
    await pass(10_000);
    expect(await status()).toMatchObject({ restartCount: 2, ready: true });
    await node.close();
  });

  it("waits for the ConfigMap that a volume is made from", async () => {
    const { client, node, pass, pod, reasons, run } = await startNode();
    const mounted = { name: "app", image: "web:1", volumeMounts: [{ name: "settings", mountPath: "/etc/web" }] };
    await run({ containers: [mounted], volumes: [{ name: "settings", configMap: { name: "web" } }] });
    await pass(5_000);
    expect((await pod()).status?.phase).toBe("Pending");
    expect(await reasons()).toContainEqual('FailedMount: MountVolume.SetUp failed for volume "settings" : configmap "web" not found');
    await client.create(resources.configMaps, { apiVersion: "v1", kind: "ConfigMap", metadata: key });
    await pass(20_000);
    expect((await pod()).status?.phase).toBe("Running");
    await node.close();
  });

  it("takes the behaviour from an annotation, and names what is wrong in one", async () => {
    const { client, node, pass, pod, reasons, run, status } = await startNode();
    await run({}, { "lenj.dev/behaviour": '{"pullError":"no such image"}' });
    await pass(5_000);
    expect((await status())?.state?.waiting).toMatchObject({ message: expect.stringContaining("no such image") });
    await client.delete(resources.pods, key, { gracePeriodSeconds: 0 });
    await pass(5_000);
    await run({}, { "lenj.dev/behaviour": '{"exit":{"afterMs":5,"cod":1}}' });
    await pass(5_000);
    expect((await pod()).status?.phase).toBe("Pending");
    expect(await reasons()).toContainEqual(
      'FailedCreatePodSandBox: Failed to create pod sandbox: annotation lenj.dev/behaviour: unknown field "exit.cod"',
    );
    await node.close();
  });

  it("says nothing without power, and starts its pods again with it", async () => {
    const { client, node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0 }));
    await run({});
    await pass(5_000);
    node.powerOff();
    const calls = client.calls.length;
    await pass(60_000);
    expect(client.calls.length).toBe(calls);
    node.powerOn();
    await pass(15_000);
    expect(await status()).toMatchObject({ ready: true, restartCount: 1 });
    await node.close();
  });

  it("ends the pod that takes most beyond its request when memory runs short, and says so for a while", async () => {
    const { client, node, pass, pod, reasons, run } = await startNode(
      ({ metadata }) => ({
        startsAfterMs: 0,
        stopsAfterMs: 60_000,
        usage: { memoryBytes: metadata?.name === "web" ? 700 * 2 ** 20 : 300 * 2 ** 20 },
      }),
      { memory: "1Gi" },
    );
    const asking = (memory: string) => ({ containers: [{ name: "app", image: "web:1", resources: { requests: { memory } } }] });
    await run(asking("400Mi"), {}, "modest");
    await pass(5_000);
    const pressure = async () =>
      (await client.get<corev1.Node>(resources.nodes, { name: "n1" })).status?.conditions?.find(({ type }) => type === "MemoryPressure");
    expect((await pressure())?.status).toBe("False");
    await run(asking("100Mi"));
    await pass(7_000);
    expect((await pod()).status).toMatchObject({
      phase: "Failed",
      reason: "Evicted",
      message:
        "The node was low on resource: memory. Threshold quantity: 100Mi, available: 24Mi. " +
        "Container app was using 700Mi, request is 100Mi, has larger consumption of memory. ",
    });
    expect((await pod()).status?.conditions).toContainEqual(
      expect.objectContaining({ type: "DisruptionTarget", status: "True", reason: "TerminationByKubelet" }),
    );
    expect(await reasons()).toContainEqual("EvictionThresholdMet: Attempting to reclaim memory");
    expect((await client.get<corev1.Pod>(resources.pods, { ...key, name: "modest" })).status?.phase).toBe("Running");
    expect(await pressure()).toMatchObject({ status: "True", reason: "KubeletHasInsufficientMemory" });
    await pass(5 * 60_000 + 15_000);
    expect((await pressure())?.status).toBe("False");
    await node.close();
  });

  it("tells what its pods use", async () => {
    const { node, pass, run } = await startNode(() => ({ startsAfterMs: 0, usage: { milliCPU: 250, memoryBytes: 1_000 } }));
    await run({});
    await pass(1_000);
    expect(node.usageDocument()).toMatchObject({
      node: { nodeName: "n1", cpu: { usageNanoCores: 250_000_000 } },
      pods: [{ podRef: { name: "web" }, containers: [{ name: "app", memory: { workingSetBytes: 1_000 } }] }],
    });
    await node.close();
  });

  it("ends a pod that writes more than it may", async () => {
    const { node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0, stopsAfterMs: 60_000, usage: { storageBytes: 2 ** 21 } }));
    await run({ containers: [{ name: "app", image: "web:1", resources: { limits: { "ephemeral-storage": "1Mi" } } }] });
    await pass(7_000);
    expect((await pod()).status).toMatchObject({
      phase: "Failed",
      reason: "Evicted",
      message: "Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. ",
    });
    await node.close();
  });

  it("removes images that nobody uses when the disk fills up", async () => {
    const { client, node, pass, run } = await startNode(() => ({ startsAfterMs: 0 }), { "ephemeral-storage": "500M" });
    for (let turn = 1; turn <= 9; turn += 1) {
      await run({ containers: [{ name: "app", image: `tool:${turn}` }] }, {}, `tool-${turn}`);
      await pass(1_000);
      if (turn < 9) await client.delete(resources.pods, { ...key, name: `tool-${turn}` }, { gracePeriodSeconds: 0 });
    }
    expect(await node.runtime.listImages()).toHaveLength(9);
    await pass(10 * 60_000);
    const left = (await node.runtime.listImages()).flatMap(({ repoTags }) => repoTags);
    expect(left).toHaveLength(8);
    expect(left).not.toContain("tool:1");
    await node.close();
  });
});
