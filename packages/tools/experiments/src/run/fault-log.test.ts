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

it("gives each target its own peers, and names the one that it did not hit", async () => {
  const [a, b] = ["pod/n/a", "pod/n/b"];
  const reports = [
    { id: "1", fault: { type: "partition", target: a, from: b }, hits: 5 },
    { id: "2", fault: { type: "partition", target: b, from: a }, hits: 0 },
  ];
  const log = new FaultLog({ lab: { faults: async () => reports }, clock: new ManualClock() } as never, () => 0, jest.fn());
  log.add({ injections: reports } as never);
  await log.update();
  expect(log.records).toMatchObject([
    { detail: `${a} partitioned from ${b}, ${b} partitioned from ${a}; hit 5 packets; hit nothing on ${b}` },
  ]);
});

it.each([
  [2_500, undefined],
  [21_000, 19_000],
])("a pause of 2 s that ends after %d ms has the overrun %j", async (endedAtMs, overrunMs) => {
  const report = { id: "1", fault: { type: "pause", target: "apiserver-1" }, durationMs: 2_000, injectedAtMs: 0, endedAtMs };
  const log = new FaultLog({ lab: { faults: async () => [report] }, clock: new ManualClock() } as never, () => 0, jest.fn());
  log.add({ injections: [report] } as never);
  await log.update();
  expect(log.records.map((one) => one.overrunMs)).toEqual([overrunMs]);
});

it.each([
  [1_000, "it found no running container to kill"],
  [6_000, undefined],
])("a kill at 5 s of a container that is down, and was held until %d ms, has the miss %j", async (endedAtMs, miss) => {
  const fault = { type: "kill", target: "pod/a/b", hold: true };
  const reports = [
    { id: "1", fault, requestedMs: 0, confirmedMs: 0, endedAtMs },
    { id: "2", fault, requestedMs: 5_000, confirmedMs: 5_000, endedAtMs: 9_000, wasDown: true },
  ];
  const log = new FaultLog({ lab: { faults: async () => reports }, clock: { wallMs: () => 0 } } as never, () => 0, jest.fn());
  for (const report of reports) log.add({ injections: [report] } as never);
  await log.update();
  expect([log.records[1]?.miss, log.records[1]?.detail]).toEqual([miss, expect.stringMatching(/^was already down/)]);
});

it.each([
  [true, 3],
  [false, 0],
])("of three overlapping holds, the first with wasDown %j, %d are misses", async (wasDown, misses) => {
  const fault = { type: "kill", target: "pod/a/b", hold: true };
  const reports = [0, 4_000, 8_000].map((ms) => ({
    id: `${ms}`,
    fault,
    requestedMs: ms,
    confirmedMs: ms,
    endedAtMs: ms + 5_000,
    wasDown: wasDown || ms > 0,
  }));
  const log = new FaultLog({ lab: { faults: async () => reports }, clock: { wallMs: () => 0 } } as never, () => 0, jest.fn());
  for (const report of reports) log.add({ injections: [report] } as never);
  await log.update();
  expect(log.records.filter(({ miss }) => miss)).toHaveLength(misses);
});

it("says which of several pods got which damage", () => {
  const log = new FaultLog({} as never, () => 0, jest.fn());
  log.add({ injections: ["a", "b"].map((name) => ({ fault: { type: "kill", target: `pod/n/${name}` }, damage: "flipped" })) } as never);
  expect(log.records[0]?.detail).toContain("pod/n/a: flipped; pod/n/b: flipped");
});
