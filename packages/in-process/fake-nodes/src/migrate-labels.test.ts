import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { FakeNode, NodeWatch } from "./index.js";
import { fakeNodeLabels, migrateNodeLabels } from "./labels.js";

it("gives a node of an earlier release the new label and its zone, keeps the old label, and sets no other", async () => {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const ports = { client, clock, random: new SeededRandom(1), logger: silentLogger };
  await client.create(resources.nodes, { metadata: { name: "n1", labels: { "lenj.dev/pretend": "true" } } });
  const watch = new NodeWatch(ports);
  await watch.whenSynced(new AbortController().signal);
  const labels = { ...fakeNodeLabels, "topology.kubernetes.io/zone": "a", disk: "ssd" };
  const options = { name: "n1", addresses: ["10.200.1.1"], capacity: { cpu: "1", memory: "1Gi" }, labels };
  const node = new FakeNode(options, { ...ports, view: watch.viewOf("n1") });
  await node.start();
  await settle();
  const { metadata } = await client.get<corev1.Node>(resources.nodes, { name: "n1" });
  expect(metadata?.labels).toMatchObject({ "lenj.dev/fake": "true", "lenj.dev/pretend": "true", "topology.kubernetes.io/zone": "a" });
  expect(metadata?.labels).not.toHaveProperty("disk");
  expect(metadata?.labels).toMatchObject(migrateNodeLabels({ "lenj.dev/pretend": "true" }));
  await node.close();
  await watch.close();
});
