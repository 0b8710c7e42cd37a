import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createPodGCController } from "./controller.js";
import { planCollection } from "./plan.js";

it("collects the pods of a node only once the api-server confirms that the node is gone", async () => {
  let exists = true;
  const between = (client: ApiClient): ApiClient =>
    new Proxy(client, { get: (target, verb: "get") => (verb === "get" && exists ? async () => ({}) : target[verb].bind(target)) });
  const { client, pass, close } = await startTestCluster({ controllers: [createPodGCController], between });
  await client.create<corev1.Pod>(resources.pods, {
    metadata: { namespace: "shop", name: "p", finalizers: ["example.com/keep"] },
    spec: { nodeName: "n1", containers: [{ name: "a", image: "a" }] },
  });
  const status = (): corev1.PodStatus | undefined => client.objects<corev1.Pod>(resources.pods)[0]?.status;
  await pass(120_000);
  expect(status()?.phase).toBe("Pending");
  exists = false;
  await pass(20_000);
  expect(status()).toMatchObject({
    phase: "Failed",
    observedGeneration: 1,
    conditions: [{ reason: "DeletionByPodGC", observedGeneration: 1 }],
  });
  await close();
});

it("keeps the time since which a pod is a disruption's target", () => {
  const lastTransitionTime = "2026-01-01T00:00:00Z";
  const pod: corev1.Pod = {
    spec: { nodeName: "n1", containers: [] },
    status: { conditions: [{ type: "DisruptionTarget", status: "True", lastTransitionTime }] },
  };
  const [collected] = planCollection({ pods: [pod], nodes: new Map(), goneNodes: new Set(["n1"]), terminatedMax: 0, nowMs: 0 });
  expect(collected?.status?.conditions).toMatchObject([{ reason: "DeletionByPodGC", lastTransitionTime }]);
});
