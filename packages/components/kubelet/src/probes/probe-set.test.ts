import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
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
