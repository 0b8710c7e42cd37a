import { ManualClock } from "@lenj/base/testing";
import type { KubeObject } from "../auth/ports.js";
import { MemoryReader } from "../testing/memory-reader.js";
import type { UsageSummary } from "./usage.js";
import { UsageReader } from "./usage-reader.js";

const time = "2026-01-01T00:00:00Z";
const usage = (nanoCores: number, mebibytes: number) => ({
  cpu: { time, usageNanoCores: nanoCores },
  memory: { time, workingSetBytes: mebibytes * 2 ** 20 },
});

describe("metrics.k8s.io", () => {
  const clock = new ManualClock();
  const reader = new MemoryReader();
  const asked: string[] = [];
  let answer: () => Promise<UsageSummary>;
  const source = new UsageReader(
    reader,
    (node) => {
      asked.push(node);
      return answer();
    },
    clock,
  );
  const signal = new AbortController().signal;
  const any = { namespace: "", name: "" };
  reader.put({ group: "", resource: "nodes" }, { metadata: { name: "node-1", labels: { zone: "a" } } } as KubeObject);
  for (const name of ["web", "new"])
    reader.put({ group: "", resource: "pods" }, {
      metadata: { namespace: "shop", name, uid: name },
      spec: { nodeName: "node-1" },
      status: { phase: "Running" },
    } as KubeObject);

  it("asks each kubelet once for all who want to know, and again when it failed", async () => {
    answer = () => Promise.reject(new Error("not now"));
    expect(await source.nodes(any, signal)).toEqual([]);
    answer = () =>
      Promise.resolve({
        node: usage(5e8, 100),
        pods: [{ podRef: { name: "web", namespace: "shop", uid: "web" }, containers: [{ name: "main", ...usage(1e7, 3) }] }],
      });
    expect(await source.nodes(any, signal)).toEqual([
      {
        metadata: { name: "node-1", labels: { zone: "a" } },
        timestamp: time,
        window: "10s",
        usage: { cpu: "500000000n", memory: "102400Ki" },
      },
    ]);
    // A pod that was not measured yet is left out.
    expect(await source.pods(any, signal)).toMatchObject([
      { metadata: { name: "web", namespace: "shop" }, containers: [{ name: "main", usage: { cpu: "10000000n", memory: "3072Ki" } }] },
    ]);
    expect(asked).toHaveLength(2);
    clock.advance(6_000);
    await source.pods({ namespace: "shop", name: "web" }, signal);
    expect(asked).toHaveLength(3);
  });
});
