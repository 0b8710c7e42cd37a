import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { settle } from "@lenj/client/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../testing/pod-fixtures.js";
import { ProbeSet } from "./probe-set.js";

it.each([
  [{}, 1_000],
  [{ timeoutSeconds: 7 }, 7_000],
])("gives a probe %j as long as it may take", async (more: corev1.Probe, expected) => {
  const clock = new ManualClock();
  const times: number[] = [];
  const set = new ProbeSet({
    clock,
    logger: silentLogger,
    random: new SeededRandom(1),
    podIP: () => "",
    onChange: () => undefined,
    onUnhealthy: () => undefined,
    subject: () => ({ containerID: "c", running: true, startedAtMs: 0, started: true, podEnding: false, passedBefore: false }),
    probe: async (_probe, _target, timeoutMs) => {
      times.push(timeoutMs);
      return { result: "success", output: "" };
    },
  });
  set.addPod("u1", pod({ containers: [container("app", { livenessProbe: { exec: { command: ["true"] }, ...more } })] }));
  clock.advance(1_000);
  expect(times).toEqual([expected]);
  set.close();
});

it.each<[string, number, number[]]>([
  ["livenessProbe", 0, [10, 20]],
  ["livenessProbe", 12, [20]],
  ["readinessProbe", 0, [2, 12, 22]],
  ["readinessProbe", 3, [12, 22]],
])("runs a %s with an initial delay of %i s at %j, for a container that starts after 2 s", async (field, initialDelaySeconds, expected) => {
  const clock = new ManualClock();
  const startedAtMs = clock.wallMs() + 2_000;
  const times: number[] = [];
  const subject = { containerID: "c", running: true, startedAtMs, started: true, podEnding: false, passedBefore: false };
  const set = new ProbeSet({
    clock,
    logger: silentLogger,
    random: new SeededRandom(1),
    podIP: () => "",
    onChange: () => undefined,
    onUnhealthy: () => undefined,
    subject: () => (clock.wallMs() < startedAtMs ? undefined : subject),
    probe: async () => {
      times.push((clock.wallMs() - startedAtMs) / 1000 + 2);
      return { result: "success", output: "" };
    },
  });
  set.addPod("u1", pod({ containers: [container("app", { [field]: { initialDelaySeconds } })] }));
  for (let second = 0; second < 25; second += 1) {
    set.poke("u1");
    clock.advance(0);
    await settle();
    clock.advance(1_000);
    await settle();
  }
  expect(times).toEqual(expected);
  set.close();
});

it.each([
  ["success", 1, [1]],
  ["failure", 3, [3]],
  ["error", 3, []],
] as const)("in three syncs, runs a readiness probe whose result is %s %i times, and counts %j", async (result, times, counted) => {
  const clock = new ManualClock();
  const probe = jest.fn().mockResolvedValue({ result, output: "" });
  const set = new ProbeSet({
    clock,
    logger: silentLogger,
    random: new SeededRandom(1),
    podIP: () => "",
    onChange: () => undefined,
    onUnhealthy: () => undefined,
    subject: () => ({ containerID: "c", running: true, startedAtMs: 0, started: true, podEnding: false, passedBefore: false }),
    probe,
  });
  set.addPod("u1", pod({ containers: [container("app", { readinessProbe: {} })] }));
  for (let sync = 0; sync < 3; sync += 1) {
    set.poke("u1", true);
    clock.advance(0);
    await settle();
  }
  expect(probe).toHaveBeenCalledTimes(times);
  expect(set.counts.metrics()[0]?.samples).toMatchObject(counted.map((value) => ({ value })));
  set.close();
});
