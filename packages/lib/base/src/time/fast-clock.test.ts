import { ManualClock } from "../testing/index.js";
import { FastClock, formatClockSpeed, parseClockSpeed, untilWall } from "./fast-clock.js";

it("tells a time of day that goes on faster, and measures and waits in true time", () => {
  const machine = new ManualClock();
  const sinceMs = machine.wallMs();
  const clock = new FastClock(machine, { rate: 60, sinceMs });
  const startMs = clock.monotonicMs();
  let hasFired = false;
  clock.after(1_000, () => (hasFired = true));
  machine.advance(1_000);
  expect([clock.wallMs() - sinceMs, clock.monotonicMs() - startMs, hasFired]).toEqual([60_000, 1_000, true]);
  expect([untilWall(clock, 60_000), untilWall(clock, 1_000), untilWall(clock, 50), untilWall(machine, 60_000)]).toEqual([
    1_000, 100, 50, 60_000,
  ]);
});

it("is written as a flag", () => {
  const speed = { rate: 60, sinceMs: 1_700_000_000_000 };
  expect(parseClockSpeed(formatClockSpeed(speed))).toEqual(speed);
  for (const wrong of ["", "60", "x60", "x0@1", "x-1@1", "x1.5@1"]) expect(parseClockSpeed(wrong)).toBeUndefined();
});
