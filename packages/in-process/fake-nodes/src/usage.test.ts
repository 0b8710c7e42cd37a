import { resources } from "@lenj/client";
import { key, startNode } from "./testing/virtual-node.js";

it("reports usage above zero for an idle node and container, as metrics-server requires", async () => {
  const { node, pass, run } = await startNode(() => ({ startsAfterMs: 0 }));
  await run({});
  await pass(5_000);
  const usage = node.usage();
  for (const measured of [usage.node, usage.pods[0]?.containers[0]]) {
    expect(measured?.cpu?.nanoCores).toBe(0);
    expect(measured?.cpu?.totalNanoSeconds).toBeGreaterThan(0);
    expect(measured?.memory?.workingSetBytes).toBeGreaterThan(0);
  }
  await node.close();
});

it("counts the node's CPU time only while a pod runs, and keeps it when the pod is gone", async () => {
  const { client, node, pass, run } = await startNode(() => ({
    startsAfterMs: 0,
    usage: { milliCPU: 500 },
    exit: { afterMs: 10_000, code: 0 },
  }));
  const seconds = (): number => node.usage().node.cpu.totalNanoSeconds / 1e9;
  await pass(60_000);
  await run({ restartPolicy: "Never" });
  await pass(4_000);
  expect(seconds()).toBeCloseTo(2, 0);
  await pass(20_000);
  await client.delete(resources.pods, key);
  await pass(60_000);
  expect(node.runtime.all()).toEqual([]);
  expect(seconds()).toBeCloseTo(5, 1);
  await node.close();
});
