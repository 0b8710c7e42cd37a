import { TestServer } from "@lenj/apiserver/testing";
import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type KubeObject, resources } from "@lenj/client";
import { settle } from "@lenj/client/testing";
import { noQueueMetrics } from "@lenj/controller-runtime";
import { createControllerManager, defaultConfig } from "./assembly.js";
import { testResources } from "./testing/test-resources.js";

it("limits the requests of each controller apart, with its events", async () => {
  const clock = new ManualClock();
  const client = await TestServer.start({ clock });
  const template = (app: string): object => ({ metadata: { labels: { app } }, spec: { containers: [{ name: "main", image: "web:1" }] } });
  for (const [resource, name, selector] of [
    [resources.replicaSets, "a", { matchLabels: { app: "a" } }],
    [resources.replicationControllers, "b", { app: "b" }],
  ] as const)
    await client.create(resource, {
      metadata: { namespace: "shop", name },
      spec: { replicas: 50, selector, template: template(name) },
    } as KubeObject);
  const ports = { client, clock, random: new SeededRandom(1), logger: silentLogger, queueMetrics: () => noQueueMetrics };
  const manager = createControllerManager(
    { ...ports, discovery: { discover: async () => testResources } },
    { ...defaultConfig, requestRate: { qps: 2, burst: 10 } },
    ["replicaset", "replicationcontroller"],
  );
  const before = client.calls.length;
  const countWrites = (): number => client.calls.slice(before).filter(({ verb }) => verb === "create").length;
  manager.start();
  await settle(200);
  expect(countWrites()).toBe(2 * 10);
  clock.advance(1_000);
  await settle(200);
  expect(countWrites()).toBe(2 * 12);
  await manager.close();
  await client.close();
});
