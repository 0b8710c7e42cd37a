import { ReleaseSchedule } from "./release-schedule.js";

/** The seconds of the releases in twenty minutes, by kind. A release brings the process back to 50 MB, plus the code that it keeps. */
function releases(utilizationAt: (second: number) => number, bytesPerSecond = 0, compiledAt = (_second: number) => 0) {
  const schedule = new ReleaseSchedule();
  const found = { garbage: [] as number[], code: [] as number[] };
  let [lastSecond, codeBytes] = [0, 0];
  for (let second = 20; second <= 1_200; second += 20) {
    codeBytes += compiledAt(second);
    const residentBytes = 50e6 + codeBytes + (second - lastSecond) * bytesPerSecond;
    const release = schedule.plan({ atMs: second * 1_000, utilization: utilizationAt(second), residentBytes });
    if (release === undefined) continue;
    if (release === "code") codeBytes = 0;
    schedule.onReleased(release, second * 1_000, 50e6 + codeBytes);
    found[release].push(second);
    lastSecond = second;
  }
  return found;
}

it("releases once what an idle process needed for its start, and later its code", () =>
  expect(releases(() => 0.01)).toEqual({ garbage: [20], code: [100] }));

it("never stops a busy process", () => expect(releases(() => 0.5, 1e6)).toEqual({ garbage: [], code: [] }));

it("releases after a burst, and again while its caches age", () =>
  expect(releases((second) => (second === 200 ? 1 : 0))).toEqual({ garbage: [20, 220, 280, 400, 460], code: [100, 340, 580] }));

it("discards the code of a burst after a rest", () => {
  const isBurst = (second: number) => Number(second === 600);
  expect(releases(isBurst, 0, (second) => 8e6 * isBurst(second)).code).toEqual([100, 700, 940]);
});

it("discards the code of light use at most every four minutes", () =>
  expect(
    releases(
      () => 0.01,
      0,
      () => 2e6,
    ).code,
  ).toEqual([100, 340, 580, 820, 1_060]));

it("discards the code of a short light use, even if it is little", () => {
  const usedAt = (second: number) => (second === 200 ? 2.5e6 : 0);
  expect(releases(() => 0.01, 0, usedAt)).toEqual({ garbage: [20, 200], code: [100, 340] });
});

it("releases what an idle process gathers, at most once a minute, and its code at most every four", () => {
  expect(releases(() => 0, 5_000)).toEqual({ garbage: [20], code: [100, 520, 940] });
  const { garbage, code } = releases(() => 0, 1e6);
  expect(garbage.length + code.length).toBe(21);
  expect(code).toEqual([100, 340, 580, 820, 1_060]);
});
