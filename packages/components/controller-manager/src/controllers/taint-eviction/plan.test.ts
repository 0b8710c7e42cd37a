import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createTaintEvictionController } from "./controller.js";
import { planTaintEviction } from "./plan.js";

const startMs = Date.UTC(2026, 0, 1);
const unreachable: corev1.Taint = { key: "node.kubernetes.io/unreachable", effect: "NoExecute", timeAdded: "2026-01-01T00:00:00Z" };
const byHand: corev1.Taint = { key: "maintenance", value: "now", effect: "NoExecute" };
const tolerating = (tolerationSeconds?: number, key = ""): corev1.Toleration => ({
  operator: "Exists",
  ...(key !== "" && { key }),
  ...(tolerationSeconds !== undefined && { effect: "NoExecute" as const, tolerationSeconds }),
});

function pod(tolerations: corev1.Toleration[]): corev1.Pod {
  return {
    metadata: { name: "a", namespace: "shop", uid: "a" },
    spec: { nodeName: "n1", containers: [{ name: "a", image: "a" }], tolerations },
  };
}

/** How many seconds are left; 0: goes now; undefined: stays. */
function leftSeconds(object: corev1.Pod, taints: corev1.Taint[], afterSeconds: number, deadlineSeconds?: number): number | undefined {
  const nowMs = startMs + afterSeconds * 1_000;
  const deadlineMs = deadlineSeconds === undefined ? undefined : startMs + deadlineSeconds * 1_000;
  const plan = planTaintEviction({ object, taints, deadlineMs, nowMs });
  if ((plan.actions ?? []).length > 0) return 0;
  return plan.requeueAfterMs === undefined ? undefined : plan.requeueAfterMs / 1_000;
}

describe("planTaintEviction()", () => {
  it.each<[string, number | undefined, number | undefined]>([
    ["evicts at once what tolerates nothing", 0, leftSeconds(pod([]), [byHand], 0)],
    ["lets stay what tolerates without end", undefined, leftSeconds(pod([tolerating()]), [byHand], 0)],
    ["does not care for other effects", undefined, leftSeconds(pod([]), [{ ...byHand, effect: "NoSchedule" }], 0)],
    ["counts from the first sight, whatever the taint's time is", 30, leftSeconds(pod([tolerating(30)]), [unreachable], 10)],
    ["and goes on from there", 10, leftSeconds(pod([tolerating(30)]), [byHand], 119, 129)],
    ["even if the toleration is shortened", 10, leftSeconds(pod([tolerating(1)]), [byHand], 119, 129)],
    ["until the time is up", 0, leftSeconds(pod([tolerating(30)]), [byHand], 129, 129)],
    ["uses the first toleration that fits a taint", 300, leftSeconds(pod([tolerating(300, "maintenance"), tolerating(30)]), [byHand], 0)],
    ["and the shortest over all taints", 30, leftSeconds(pod([tolerating(300, "maintenance"), tolerating(30)]), [byHand, unreachable], 0)],
  ])("%s", (_rule, expected, actual) => expect(actual).toBe(expected));

  it("marks the pod before it deletes it, and says when it does not", () => {
    const { actions } = planTaintEviction({ object: pod([]), taints: [byHand], deadlineMs: undefined, nowMs: startMs });
    expect(actions).toMatchObject([
      {
        verb: "patch",
        subresource: "status",
        body: { status: { conditions: [{ type: "DisruptionTarget", reason: "DeletionByTaintManager" }] } },
      },
      { verb: "delete" },
    ]);
    const spared = planTaintEviction({ object: pod([]), taints: [], deadlineMs: startMs + 1, nowMs: startMs });
    expect(spared.events).toMatchObject([{ message: "Cancelling deletion of Pod shop/a" }]);
  });
});

describe("taint eviction controller", () => {
  it("marks a pod that is terminating already, once", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createTaintEvictionController] });
    await client.create(resources.pods, pod([]));
    await client.delete(resources.pods, { namespace: "shop", name: "a" });
    await client.create<corev1.Node>(resources.nodes, { metadata: { name: "n1" }, spec: { taints: [byHand] } });
    await pass(10_000);
    expect(client.objects<corev1.Pod>(resources.pods)[0]?.status?.conditions).toMatchObject([
      { type: "DisruptionTarget", observedGeneration: 2 },
    ]);
    expect(client.objects(resources.events)).toMatchObject([{ count: 1 }]);
    await close();
  });

  it("waits out tolerationSeconds after a taint that was put by hand, unless it is taken back", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createTaintEvictionController] });
    await client.create(resources.nodes, { metadata: { name: "n1" } });
    const name = { namespace: "shop", name: "a" };
    await client.create(resources.pods, pod([tolerating(5)]));
    const isGoing = () => client.objects(resources.pods)[0]?.metadata?.deletionTimestamp !== undefined;
    const taint = (taints: corev1.Taint[]) => client.patch(resources.nodes, { name: "n1" }, { type: "merge", body: { spec: { taints } } });
    await taint([byHand]);
    await pass(4_000);
    await taint([]);
    await pass(10_000);
    expect(isGoing()).toBe(false);
    await taint([byHand]);
    await pass(4_000);
    // Another change of the pod does not begin the wait anew.
    await client.patch(resources.pods, name, { type: "merge", body: { metadata: { labels: { seen: "true" } } } });
    expect(isGoing()).toBe(false);
    await pass(1_000);
    expect(isGoing()).toBe(true);
    await close();
  });
});

it("says that it cancels the eviction of a pod that goes before its time", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createTaintEvictionController] });
  await client.seed<corev1.Node>(resources.nodes, { metadata: { name: "n1" }, spec: { taints: [byHand] } });
  await client.seed(resources.pods, pod([tolerating(30)]));
  await pass(1_000);
  await client.delete(resources.pods, { namespace: "shop", name: "a" }, { gracePeriodSeconds: 0 });
  await pass(1_000);
  expect(client.objects<corev1.Event>(resources.events).map(({ message, involvedObject }) => [message, involvedObject.uid])).toEqual([
    ["Cancelling deletion of Pod shop/a", undefined],
  ]);
  await close();
});

it("evicts a pod at its time although the node has been deleted", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createTaintEvictionController] });
  await client.seed<corev1.Node>(resources.nodes, { metadata: { name: "n1" }, spec: { taints: [byHand] } });
  await client.seed(resources.pods, pod([tolerating(30)]));
  await pass(1_000);
  await client.delete(resources.nodes, { name: "n1" });
  await pass(1_000);
  expect(client.objects(resources.events)).toEqual([]);
  await pass(30_000);
  expect(client.objects<corev1.Event>(resources.events)[0]?.message).toBe("Marking for deletion Pod shop/a");
  await close();
});
