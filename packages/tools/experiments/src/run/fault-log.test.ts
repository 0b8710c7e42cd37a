import { ManualClock } from "@lenj/base";
import { FaultLog } from "./fault-log.js";

it.each([
  [400, undefined],
  [3_000, "pod/a/b was deleted, and then remained only as Terminating"],
])("a target that was Terminating for %d ms gives the early end %j", async (terminatingMs, earlyEnd) => {
  const fault = { type: "pause", target: "pod/a/b" };
  const lab = { faults: async () => [{ id: "1", fault, terminatingMs, injectedAtMs: 1, endedAtMs: 6_000, endReason: "Completed" }] };
  const log = new FaultLog({ lab, clock: new ManualClock() } as never, () => 6_000, jest.fn());
  log.add({ injections: [{ id: "1", fault }] } as never);
  await log.update();
  expect(log.records.map((one) => [one.earlyEnd, one.detail])).toEqual([[earlyEnd, expect.stringContaining("Terminating for")]]);
});
