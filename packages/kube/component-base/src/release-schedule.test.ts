import { ReleaseSchedule } from "./release-schedule.js";

/** The seconds of the releases in twenty minutes. A release brings the process back to 50 MB. */
function releases(utilizationAt: (second: number) => number, bytesPerSecond = 0): number[] {
  const schedule = new ReleaseSchedule();
  const found: number[] = [];
  for (let second = 20; second <= 1_200; second += 20) {
    const residentBytes = 50e6 + (second - (found.at(-1) ?? 0)) * bytesPerSecond;
    if (!schedule.isDue({ atMs: second * 1_000, utilization: utilizationAt(second), residentBytes })) continue;
    schedule.onReleased(second * 1_000, 50e6);
    found.push(second);
  }
  return found;
}

it("releases once what an idle process needed for its start", () => expect(releases(() => 0.01)).toEqual([20]));

it("never stops a busy process", () => expect(releases(() => 0.5, 1e6)).toEqual([]));

it("releases after a burst, and again while its caches age", () =>
  expect(releases((second) => (second === 200 ? 1 : 0))).toEqual([20, 220, 280, 340, 400, 460]));

it("releases what an idle process gathers, at most once a minute", () => {
  expect(releases(() => 0, 5_000)).toEqual([20, 440, 860]);
  expect(releases(() => 0, 1e6)).toHaveLength(20);
});
