import { applyExit, applyStart, newRecord, type ProcessRecord } from "./process-state.js";

const diesAfter = (record: ProcessRecord, startMs: number, lifeMs: number, killedAtMs?: number) =>
  applyExit({ ...applyStart(record, startMs), killedAtMs }, "SIGKILL", startMs + lifeMs, false);

describe("a process that ends", () => {
  it("waits longer for its next start with each quick death, and not after a long life", () => {
    let record = newRecord;
    const delays: (number | undefined)[] = [];
    for (let death = 0; death < 9; death++) {
      const ended = diesAfter(record, death * 1_000, 50);
      delays.push(ended.restartInMs);
      record = ended.record;
    }
    expect(delays).toEqual([100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]);
    expect(diesAfter(record, 100_000, 60_000).restartInMs).toBe(100);
  });

  it("does not wait when the user killed it, however often", () => {
    let record = newRecord;
    for (let death = 0; death < 9; death++) {
      const ended = diesAfter(record, death * 1_000, 50, death * 1_000 + 40);
      expect(ended.restartInMs).toBe(100);
      record = ended.record;
    }
    expect(record).toMatchObject({ restarts: 9, quickDeaths: 0 });
  });

  it("stays down when it is held or was told to stop", () => {
    expect(applyExit({ ...applyStart(newRecord, 0), held: true }, "SIGKILL", 5, false)).toMatchObject({
      record: { phase: "held" },
      restartInMs: undefined,
    });
    expect(applyExit(applyStart(newRecord, 0), "exit code 0", 5, true)).toMatchObject({
      record: { phase: "stopped" },
      restartInMs: undefined,
    });
  });
});
