import { ManualClock } from "@lenj/base";
import { findDownContainer } from "./down-containers.js";

const at = (second: number): string => new Date(second * 1_000).toISOString();
const exited = (second: number, reason = "Error") => ({ lastState: { terminated: { finishedAt: at(second), reason } } });
const since = (second: number) => ({ state: { running: { startedAt: at(second) } } });

// The stress lasts from 10 s to 16 s.
it.each([
  ["never exited", since(1), false],
  ["was restarted before", { ...exited(5), ...since(8) }, false],
  ["was restarted at once", { ...exited(10), ...since(11) }, false],
  ["exited at the start, and is still down", exited(10), true],
  ["returned at the very end", { ...exited(9), ...since(15) }, true],
  ["ran out of memory", exited(10, "OOMKilled"), false],
])("tells whether a container that %s has missed a stress", async (_, status, isMissed) => {
  const clock = Object.assign(new ManualClock(), { wallMs: () => 16_000 });
  const pod = { spec: { containers: [{ name: "app" }] }, status: { containerStatuses: [{ name: "app", ...status }] } };
  const ports = { clock, client: { get: async () => pod } };
  const miss = await findDownContainer([{ type: "stress", target: "pod/a", memoryBytes: 1 }], 6_000, ports as never);
  expect(miss).toBe(isMissed ? "its container app was down for most of that time" : undefined);
});
