// Turns in a pod's life where two things meet, with the real pod worker under virtual time.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { key, startNode } from "./testing/virtual-node.js";

const app = { name: "app", image: "web:1" };
const probe = { exec: { command: ["true"] }, periodSeconds: 1, failureThreshold: 1 };
const asking = (cpu: string) => ({ containers: [{ ...app, resources: { requests: { cpu } } }] });

it("is not finished while its sidecar runs, and then leaves its room at once", async () => {
  const { client, node, pass, pod, run } = await startNode(({ metadata }) => ({
    startsAfterMs: 0,
    containers: metadata?.name === "web" ? { app: { exit: { afterMs: 1_000, code: 0 } }, side: { stopsAfterMs: 10_000 } } : {},
  }));
  await run({ ...asking("3"), restartPolicy: "Never", initContainers: [{ name: "side", image: "tool:1", restartPolicy: "Always" }] });
  await pass(5_000);
  expect((await pod()).status).toMatchObject({ phase: "Running", containerStatuses: [{ state: { terminated: { exitCode: 0 } } }] });
  await pass(7_000);
  expect((await pod()).status?.phase).toBe("Succeeded");
  await run(asking("3"), {}, "next");
  await pass(1_000);
  expect((await client.get<corev1.Pod>(resources.pods, { ...key, name: "next" })).status?.phase).toBe("Running");
  await node.close();
});

it("starts a container again that its probe had killed, though it ended with 0", async () => {
  const { node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0, fails: { probe: "liveness", afterMs: 5_000 } }));
  await run({ restartPolicy: "OnFailure", containers: [{ ...app, livenessProbe: probe }] });
  await pass(8_000);
  expect((await pod()).status).toMatchObject({
    phase: "Running",
    containerStatuses: [{ restartCount: 1, state: { running: {} }, lastState: { terminated: { exitCode: 0 } } }],
  });
  await node.close();
});

it("is not ready from the moment its probe fails, while the worker waits for another container's hook", async () => {
  const { node, pass, run, status } = await startNode(() => ({
    startsAfterMs: 0,
    containers: { app: { fails: { probe: "readiness", afterMs: 15_000 } }, slow: { exit: { afterMs: 11_000, code: 1 } } },
  }));
  const slow = { name: "slow", image: "tool:1", lifecycle: { postStart: { sleep: { seconds: 10 } } } };
  await run({ containers: [{ ...app, readinessProbe: probe }, slow] });
  await pass(5_000);
  // The containers of one sync are reported together.
  expect((await status())?.state?.waiting?.reason).toBe("ContainerCreating");
  await pass(9_000);
  expect(await status()).toMatchObject({ ready: true });
  await pass(4_000);
  expect(await status()).toMatchObject({ ready: false });
  await node.close();
});

it("judges no container before its hook has ended", async () => {
  const { node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0, fails: { probe: "liveness", afterMs: 0, forMs: 8_000 } }));
  await run({ containers: [{ ...app, livenessProbe: probe, lifecycle: { postStart: { sleep: { seconds: 10 } } } }] });
  await pass(15_000);
  expect(await status()).toMatchObject({ ready: true, restartCount: 0 });
  await node.close();
});

it("spends a startup probe's attempts by its period, however often the pod changes", async () => {
  const { client, node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0, readyAfterMs: 25_000 }));
  await run({ containers: [{ ...app, startupProbe: { ...probe, periodSeconds: 10, failureThreshold: 4 } }] });
  for (let turn = 0; turn < 35; turn += 1) {
    await client.patch(resources.pods, key, { type: "merge", body: { metadata: { labels: { turn: String(turn) } } } });
    await pass(1_000);
  }
  expect(await status()).toMatchObject({ started: true, restartCount: 0 });
  await node.close();
});

it("makes room for a critical pod at the cost of as few others as it can", async () => {
  const { client, node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0 }));
  await run(asking("3"));
  await run(asking("500m"), {}, "small");
  await run({}, {}, "modest");
  await pass(1_000);
  await run(asking("2"), {}, "ordinary");
  await run({ ...asking("2"), priority: 2_000_001_000 }, {}, "critical");
  await pass(3_000);
  const { items } = await client.list<corev1.Pod>(resources.pods);
  expect(Object.fromEntries(items.map(({ metadata, status }) => [metadata?.name, status?.reason ?? status?.phase]))).toEqual({
    web: "Succeeded",
    small: "Running",
    modest: "Running",
    ordinary: "OutOfcpu",
    critical: "Running",
  });
  expect((await pod()).status?.conditions).toContainEqual(
    expect.objectContaining({ type: "DisruptionTarget", message: expect.stringContaining("preempted") }),
  );
  await node.close();
});

it("sets nothing aside for a resize that has to wait", async () => {
  const { client, node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0 }));
  await run(asking("1"));
  await run(asking("2"), {}, "other");
  await pass(1_000);
  await client.patch(resources.pods, key, { type: "merge", body: { spec: asking("3") } });
  await pass(1_000);
  expect((await pod()).status?.conditions).toContainEqual(expect.objectContaining({ type: "PodResizePending", reason: "Deferred" }));
  await run(asking("1"), {}, "fits");
  await pass(1_000);
  expect((await client.get<corev1.Pod>(resources.pods, { ...key, name: "fits" })).status?.phase).toBe("Running");
  await node.close();
});

it("keeps nothing on the disk of a pod that was evicted, although it exited with 0", async () => {
  const { node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0, usage: { storageBytes: 2 ** 21 } }));
  await run({ containers: [{ ...app, resources: { limits: { "ephemeral-storage": "1Mi" } } }] });
  await pass(10_000);
  expect(node.runtime.all().flatMap(({ containers }) => containers)).toEqual([]);
  expect((await pod()).status).toMatchObject({ phase: "Succeeded", containerStatuses: [{ state: { terminated: { exitCode: 0 } } }] });
  await node.close();
});

it("offers resources that somebody adds to the node's capacity, for as long as they are there", async () => {
  const { client, node, pass } = await startNode();
  const offered = async (amount: string | null): Promise<unknown> => {
    const body = { status: { capacity: { "example.com/dongle": amount } } };
    await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body }, { subresource: "status" });
    await pass(100);
    return (await client.get<corev1.Node>(resources.nodes, { name: "n1" })).status?.allocatable?.["example.com/dongle"];
  };
  expect([await offered("4"), await offered("2"), await offered(null)]).toEqual(["4", "2", undefined]);
  await node.close();
});

it("starts a container again that ended while the worker was busy with another, as soon as that is done", async () => {
  const { node, pass, run, status } = await startNode(() => ({
    startsAfterMs: 0,
    containers: { app: { exit: { afterMs: 3_000, code: 1 } } },
  }));
  await run({ containers: [app, { name: "slow", image: "web:1", lifecycle: { postStart: { sleep: { seconds: 5 } } } }] });
  await pass(6_000);
  expect(await status()).toMatchObject({ restartCount: 1, state: { running: {} } });
  await node.close();
});

it.each([
  [0, ["Succeeded"]],
  [5_000, ["Running", "Succeeded"]],
])("tells that it has seen a deletion by itself only when stopping takes long (%i ms)", async (stopsAfterMs, phases) => {
  const { client, node, pass, run } = await startNode(() => ({ startsAfterMs: 0, stopsAfterMs }));
  await run({});
  await pass(1_000);
  const before = client.calls.length;
  await client.delete(resources.pods, key, { gracePeriodSeconds: 30 });
  await pass(6_000);
  const writes = client.calls.slice(before).filter(({ resource, subresource }) => resource === "pods" && subresource === "status");
  expect(writes.map(({ object }) => (object as corev1.Pod).status?.phase ?? "Running")).toEqual(phases);
  await node.close();
});

it("signals a container when its preStop hook has ended", async () => {
  const { client, node, pass, run } = await startNode(() => ({ startsAfterMs: 0, stopsAfterMs: 0 }));
  await run({ containers: [{ ...app, lifecycle: { preStop: { sleep: { seconds: 10 } } } }] });
  await pass(1_000);
  await client.delete(resources.pods, key, { gracePeriodSeconds: 30 });
  await pass(9_000);
  expect(client.objects<corev1.Pod>(resources.pods)).toMatchObject([{ status: { containerStatuses: [{ state: { running: {} } }] } }]);
  await pass(2_000);
  expect(client.objects(resources.pods)).toEqual([]);
  await node.close();
});

it.each([
  [0, [false, true]],
  [5, [false, false, true]],
])("tells its address only with its containers, and its sandbox after a second (a hook of %i s)", async (seconds, areAddresses) => {
  const { client, node, pass, run } = await startNode(() => ({ startsAfterMs: 0 }));
  await run({ containers: [{ ...app, lifecycle: { postStart: { sleep: { seconds } } } }] });
  await pass(6_000);
  const writes = client.calls.filter(({ resource, subresource }) => resource === "pods" && subresource === "status");
  const statuses = writes.map(({ object }) => (object as corev1.Pod).status);
  expect(statuses.map((status) => status?.podIP !== undefined)).toEqual(areAddresses);
  expect(statuses.findIndex((status) => status?.phase === "Running")).toBe(statuses.length - 1);
  await node.close();
});

it("stays Terminating until its postStart hook has ended", async () => {
  const { client, node, pass, reasons, run } = await startNode(() => ({ startsAfterMs: 0 }));
  await run({ containers: [{ ...app, lifecycle: { postStart: { sleep: { seconds: 20 } } } }] });
  await pass(2_000);
  await client.delete(resources.pods, key);
  await pass(15_000);
  expect(await reasons()).not.toContain("Killing: Stopping container app");
  await pass(5_000);
  expect(await reasons()).toContain("Killing: Stopping container app");
  await node.close();
});
