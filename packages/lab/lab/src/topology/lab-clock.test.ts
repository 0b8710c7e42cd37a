import { withSkew } from "../backends/faults/nodes-and-components/skewed-clock.js";
import { describeClock, isOtherClock, planClock } from "./lab-clock.js";

const nowMs = Date.parse("2026-01-01T00:00:00Z");
const clockStart = Date.parse("2025-03-09T04:00:00Z");

describe("a lab's clock", () => {
  it("is the machine's, or faster, or begins at another time", () => {
    expect(planClock({}, nowMs)).toBeUndefined();
    expect(planClock({ clock: 60 }, nowMs)).toEqual({ rate: 60, sinceMs: nowMs });
    expect(planClock({ clockStart }, nowMs)).toEqual({ rate: 1, sinceMs: nowMs, skewMs: clockStart - nowMs });
    expect(() => planClock({ clockStart: 0 }, nowMs)).toThrow("within 30 years");
  });

  it("may be asked for again at later starts, but no other", () => {
    const clock = planClock({ clock: 60, clockStart }, nowMs);
    expect(describeClock(clock)).toBe("--clock x60 --clock-start 2025-03-09T04:00:00Z");
    const wishes = [{}, { clock: 60, clockStart }, { clock: 2 }, { clockStart: nowMs }];
    expect(wishes.map((wish) => isOtherClock(wish, clock))).toEqual([false, false, true, true]);
    expect(isOtherClock({ clockStart }, undefined)).toBe(true);
  });

  it("is what the wrong clock of one process is wrong by", () => {
    expect(withSkew(["--clock-speed=x60@7-9000"], 5_000)).toEqual(["--clock-speed=x60@7-4000"]);
  });
});
