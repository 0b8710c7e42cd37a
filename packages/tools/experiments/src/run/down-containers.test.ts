import { ManualClock } from "@lenj/base";
import { findCausedExit } from "./down-containers.js";
import { FaultLog } from "./fault-log.js";

const exited = (second: number, reason: string) => ({ terminated: { finishedAt: new Date(second * 1_000).toISOString(), reason } });

// The stress lasts from 10 s to 16 s.
it.each([
  ["never exited", undefined, {}, false],
  ["was restarted at once", 1_000, exited(10, "Error"), false],
  ["returned at the very end", 5_000, exited(10, "Error"), true],
  ["ran out of memory", 5_000, exited(10, "OOMKilled"), false],
  ["had run out of memory before", 5_000, exited(5, "OOMKilled"), true],
  ["was down, and cannot be read", 5_000, undefined, true],
])("tells whether a container that %s has missed a stress", async (_, idleMs, lastState, isMissed) => {
  const fault = { type: "stress", target: "pod/a", memoryBytes: 1 } as const;
  const pod = { spec: { containers: [{ name: "app" }] }, status: { containerStatuses: [{ name: "app", lastState }] } };
  const lab = { faults: async () => [{ id: "1", fault, idleMs, injectedAtMs: 10_000, endedAtMs: 16_000 }] };
  const ports = { lab, clock: new ManualClock(), client: { get: async () => (lastState ? pod : Promise.reject(new Error())) } } as never;
  const log = new FaultLog(
    ports,
    () => 16_000,
    () => {},
  );
  log.add({ injections: [{ id: "1", fault }], causedExit: await findCausedExit([fault], 10_000, ports) } as never);
  await log.update();
  expect(log.records[0]?.miss).toBe(isMissed ? "its container was down for most of that time" : undefined);
});

it.each([
  [12, 1, "a container exited with 1 meanwhile"],
  [12, 137, undefined],
  [5, 1, undefined],
])("tells whether an exit at %d s with %d is the effect of a clock-skew from 10 s on", async (second, exitCode, expected) => {
  const lastState = { terminated: { ...exited(second, "Error").terminated, exitCode } };
  const client = { get: async () => ({ status: { containerStatuses: [{ name: "app", lastState }] } }) };
  const fault = { type: "clock-skew", target: "pod/a", skewMs: 1 } as const;
  expect(await findCausedExit([fault], 10_000, { clock: new ManualClock(), client } as never)).toBe(expected);
});
