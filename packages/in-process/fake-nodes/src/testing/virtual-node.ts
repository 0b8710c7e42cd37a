// A fake node under virtual time, with an api-server in memory.
import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodBehaviour } from "../behaviour.js";
import { FakeNode } from "../fake-node.js";

export const key = { namespace: "default", name: "web" };

export async function startNode(behaviourOf?: (pod: corev1.Pod) => PodBehaviour, more: Record<string, string> = {}) {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const options = { name: "n1", addresses: ["10.200.1.1"], capacity: { cpu: "4", memory: "8Gi", "example.com/gpu": "2", ...more } };
  const node = new FakeNode(
    { ...options, ...(behaviourOf !== undefined && { behaviourOf }) },
    { client, clock, random: new SeededRandom(1), logger: silentLogger },
  );
  const pass = async (ms: number): Promise<void> => {
    const endMs = clock.monotonicMs() + ms;
    for (;;) {
      await settle(2);
      const dueMs = clock.nextDueInMs();
      if (dueMs === undefined || clock.monotonicMs() + dueMs > endMs) break;
      clock.advance(dueMs);
    }
    clock.advance(endMs - clock.monotonicMs());
    await settle(2);
  };
  await node.start();
  await pass(100);
  await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body: { spec: { podCIDR: "10.244.1.0/24" } } });
  await pass(100);
  return {
    client,
    node,
    pass,
    run: (spec: Partial<corev1.PodSpec>, annotations: Record<string, string> = {}, name = key.name) =>
      client.create<corev1.Pod>(resources.pods, {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { ...key, name, annotations },
        spec: { nodeName: "n1", containers: [{ name: "app", image: "web:1" }], ...spec } as corev1.PodSpec,
      }),
    pod: () => client.get<corev1.Pod>(resources.pods, key),
    status: async () => (await client.get<corev1.Pod>(resources.pods, key)).status?.containerStatuses?.[0],
    reasons: async () => (await client.list<corev1.Event>(resources.events)).items.map(({ reason, message }) => `${reason}: ${message}`),
  };
}
