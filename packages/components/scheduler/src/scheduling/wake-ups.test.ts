// A pod that could be scheduled stays pending until something wakes it.
import { resources } from "@lenj/client";
import { pod, start, type TestLoop } from "../testing/test-loop.js";

let loop: TestLoop;
afterEach(() => loop.close());

const key = { namespace: "shop", name: "waiting" };
const patch = (metadata: object) => loop.client.patch(resources.pods, key, { type: "merge", body: { metadata } });

it.each([
  ["a label of its own", () => patch({ labels: { x: "y" } })],
  ["the flush", () => loop.pass(330_000)],
])("leaves a pod whose affinity selects namespaces by label to %s", async (_what, wake) => {
  loop = await start([]);
  const { client } = loop;
  const status = { allocatable: { cpu: "1", pods: "10" } };
  await client.seed(resources.nodes, { metadata: { name: "n1", labels: { zone: "a" } }, status } as object);
  await client.seed(resources.namespaces, { metadata: { name: "shop", labels: { team: "a" } } });
  const namespaceSelector = { matchLabels: { team: "a" } };
  const terms = [{ topologyKey: "zone", labelSelector: { matchLabels: { app: "db" } }, namespaceSelector }];
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
  await client.seed(resources.pods, pod(key.name, 0, "1m", { affinity }));
  await loop.pass(0);
  const bound = pod("db", 0, "1m", { nodeName: "n1" });
  await client.seed(resources.pods, { ...bound, metadata: { ...bound.metadata, labels: { app: "db" } } });
  await client.seed(resources.pods, pod("unrelated", 0, "1m", { nodeName: "n1" }));
  await patch({ annotations: { x: "y" } });
  await loop.pass(60_000);
  expect(loop.events).toEqual(["FailedScheduling waiting"]);
  await wake();
  await loop.pass(0);
  expect(loop.read(key.name)?.spec?.nodeName).toBe("n1");
});
