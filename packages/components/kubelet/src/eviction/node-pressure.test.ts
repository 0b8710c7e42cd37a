import { silentLogger, TaskGroup } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { pod } from "../testing/pod-fixtures.js";
import type { NodeSupply } from "./core/eviction.js";
import { type EvictablePod, NodePressure } from "./node-pressure.js";

const mebibyte = 2 ** 20;

/** A node whose one pod holds the memory that it lacks. */
function start(availableMebibytes: number): {
  clock: ManualClock;
  stops: number[];
  signals: string[];
  pass(ms: number): Promise<void>;
  has(): boolean;
  close(): Promise<void>;
} {
  const clock = new ManualClock();
  const tasks = new TaskGroup();
  const stops: number[] = [];
  const signals: string[] = [];
  let supply: NodeSupply = {
    memoryAvailableBytes: availableMebibytes * mebibyte,
    nodefsAvailableBytes: 9,
    nodefsCapacityBytes: 10,
    memoryCapacityBytes: 2 ** 31,
    nodefsInodesFree: 9,
    nodefsInodes: 10,
  };
  const worker = {
    pod: pod({ terminationGracePeriodSeconds: 20 }),
    stage: "running" as EvictablePod["stage"],
    isCleaned: false,
    stop({ graceSeconds }: { graceSeconds: number }) {
      stops.push(graceSeconds);
      worker.stage = "stopped";
      worker.isCleaned = true;
      supply = { ...supply, memoryAvailableBytes: 2 ** 30 };
    },
  };
  const used = { memoryBytes: 900 * mebibyte, storageBytes: 0, containers: new Map(), volumes: new Map() };
  const pressure = new NodePressure({
    meter: { supply: async () => supply, pods: async () => new Map([["u1", used]]) } as never,
    thresholds: { memory: "100Mi" },
    onEvicted: (signal) => void signals.push(signal),
    soft: {
      thresholds: { memory: "300Mi" },
      graceMs: { memory: 60_000, "ephemeral-storage": 0, inodes: 0, pids: 0 },
      podGraceSecondsMax: 15,
    },
    clock,
    logger: silentLogger,
    transitionMs: 0,
    intervalMs: 10_000,
    pods: () => [worker],
    removeImages: async () => undefined,
    hasRemains: () => false,
    onChange: () => undefined,
    warnNode: () => undefined,
    warnPod: () => undefined,
  });
  pressure.start(tasks);
  return {
    clock,
    stops,
    signals,
    has: () => pressure.has("MemoryPressure"),
    close: () => tasks.close(),
    async pass(ms) {
      for (let left = ms; left >= 0; left -= 10_000) {
        for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
        if (left > 0) clock.advance(Math.min(left, 10_000));
      }
    },
  };
}

it("ends a pod below a soft threshold only when that lasts, and gives it time to end", async () => {
  const node = start(200);
  await node.pass(50_000);
  expect([node.has(), node.stops]).toEqual([true, []]);
  await node.pass(20_000);
  expect(node.stops).toEqual([15]);
  await node.close();
});

it("ends a pod below a hard threshold at once", async () => {
  const node = start(50);
  await node.pass(0);
  expect([node.stops, node.signals]).toEqual([[1], ["memory.available"]]);
  await node.close();
});
