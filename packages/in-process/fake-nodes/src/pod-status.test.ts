// What clients see of failing and terminating pods, and when. The twin runs compare the same with upstream's kubelet.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { key, startNode } from "./testing/virtual-node.js";

const app = { name: "app", image: "web:1" };
const crashing = () => ({ startsAfterMs: 0, exit: { afterMs: 1_000, code: 2 } });
const condition = (pod: corev1.Pod, wanted: string) => pod.status?.conditions?.find(({ type }) => type === wanted);

it("shows the exit during a short back-off, and CrashLoopBackOff after other news", async () => {
  const { client, node, pass, run, status } = await startNode(crashing);
  await run({});
  await pass(6_000);
  expect(await status()).toMatchObject({ restartCount: 1, state: { terminated: { exitCode: 2 } } });
  await client.patch(resources.pods, key, { type: "merge", body: { metadata: { labels: { a: "b" } } } });
  await pass(100);
  expect(await status()).toMatchObject({ restartCount: 1, state: { waiting: { reason: "CrashLoopBackOff" } } });
  await node.close();
});

it("shows CrashLoopBackOff as soon as a probe finds the container gone", async () => {
  const { node, pass, run, status } = await startNode(crashing);
  await run({ containers: [{ ...app, livenessProbe: { exec: { command: ["true"] }, periodSeconds: 1 } }] });
  await pass(6_000);
  expect((await status())?.state?.waiting?.reason).toBe("CrashLoopBackOff");
  await node.close();
});

it("shows the outcome of each pull one sync later", async () => {
  const { node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0, pullError: "not found" }));
  await run({});
  const reasons = [];
  for (const ms of [5_000, 10_000, 10_000, 10_000]) reasons.push(await pass(ms).then(async () => (await status())?.state?.waiting?.reason));
  expect(reasons).toEqual(["ErrImagePull", "ImagePullBackOff", "ErrImagePull", "ImagePullBackOff"]);
  await node.close();
});

it("restarts all containers without a back-off, and forgets how they exited", async () => {
  const { node, pass, run, status } = await startNode(crashing);
  const restartPolicyRules = [{ action: "RestartAllContainers", exitCodes: { operator: "In", values: [2] } }];
  await run({ restartPolicy: "Never", containers: [{ ...app, restartPolicy: "Never", restartPolicyRules }] });
  await pass(8_500);
  expect(await status()).toMatchObject({
    restartCount: 4,
    lastState: { terminated: { reason: "RestartingAllContainers", exitCode: 137 } },
  });
  await node.close();
});

it("puts its conditions after those of others", async () => {
  const { client, node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 1_000 }));
  await run({});
  const conditions = ["PodScheduled", "example.com/gate"].map((type) => ({ type, status: "True" }));
  await client.patch(resources.pods, key, { type: "merge", body: { status: { conditions } } }, { subresource: "status" });
  await pass(3_000);
  expect((await pod()).status?.conditions?.map(({ type }) => type).join(" ")).toBe(
    "example.com/gate PodReadyToStartContainers Initialized Ready ContainersReady PodScheduled",
  );
  await node.close();
});

describe("a terminating pod", () => {
  const hold = { type: "merge", body: { metadata: { finalizers: ["example.com/hold"] } } } as const;

  it("keeps its first grace period", async () => {
    const { client, node, pass, run, status } = await startNode(() => ({ startsAfterMs: 0, stopsAfterMs: 10_000 }));
    await run({});
    await pass(1_000);
    await client.patch(resources.pods, key, hold);
    for (const seconds of [30, 1]) await client.delete(resources.pods, key, { gracePeriodSeconds: seconds }).then(() => pass(6_000));
    expect((await status())?.state?.terminated?.exitCode).toBe(0);
    await node.close();
  });

  it("still starts the container that it was starting", async () => {
    const { client, node, pass, reasons, run } = await startNode(() => ({ startsAfterMs: 5_000 }));
    await run({});
    await pass(1_000);
    await client.delete(resources.pods, key);
    await pass(10_000);
    expect(await reasons()).toEqual(expect.arrayContaining(["Started: Container started", "Killing: Stopping container app"]));
    await node.close();
  });

  it("fails with the conditions of a pending pod if it never ran", async () => {
    const { client, node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0, pullError: "not found" }));
    await run({});
    await pass(1_000);
    await client.patch(resources.pods, key, hold);
    await client.delete(resources.pods, key);
    await pass(1_000);
    expect([(await pod()).status?.phase, condition(await pod(), "Ready")?.reason]).toEqual(["Failed", "ContainersNotReady"]);
    await node.close();
  });

  it("is unready as soon as it is past its deadline", async () => {
    const { node, pass, pod, run } = await startNode(() => ({ startsAfterMs: 0, stopsAfterMs: 10_000 }));
    await run({ activeDeadlineSeconds: 2 });
    await pass(5_000);
    expect([(await pod()).status?.phase, condition(await pod(), "Ready")?.reason]).toEqual(["Running", "PodFailed"]);
    await node.close();
  });
});

it("rejects the newest pod that no longer fits after a restart of the kubelet", async () => {
  const { client, node, pass, run } = await startNode(() => ({ startsAfterMs: 0 }));
  const offer = (count: string) =>
    client.patch(
      resources.nodes,
      { name: "n1" },
      { type: "merge", body: { status: { capacity: { "a.test/x": count } } } },
      { subresource: "status" },
    );
  await offer("2").then(() => pass(1_000));
  for (const name of ["old", "new"])
    await run({ containers: [{ ...app, resources: { requests: { "a.test/x": "1" } } }] }, {}, name).then(() => pass(2_000));
  await offer("1").then(() => pass(1_000));
  node.powerOff();
  node.powerOn();
  await pass(15_000);
  const { items } = await client.list<corev1.Pod>(resources.pods);
  expect(items.flatMap(({ metadata, status }) => (status?.phase === "Failed" ? `${metadata?.name} ${status.reason}` : []))).toEqual([
    "new OutOfa.test/x",
  ]);
  await node.close();
});

it("records that its node is cordoned, and restores the label of the operating system", async () => {
  const { client, node, pass, reasons } = await startNode();
  const body = { metadata: { labels: { "kubernetes.io/os": null } }, spec: { unschedulable: true } };
  await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body });
  await pass(100);
  expect(await reasons()).toContain("NodeNotSchedulable: Node n1 status is now: NodeNotSchedulable");
  expect((await client.get<corev1.Node>(resources.nodes, { name: "n1" })).metadata?.labels?.["kubernetes.io/os"]).toBe("linux");
  await node.close();
});
