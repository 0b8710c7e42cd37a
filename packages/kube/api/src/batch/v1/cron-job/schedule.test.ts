import { isTimeZone, parseCronSchedule } from "./schedule.js";

const runs = (text: string, after: string, count: number, timeZone?: string): string[] => {
  const schedule = parseCronSchedule(text, timeZone);
  const times: string[] = [];
  for (let at = schedule.next(Date.parse(after)); at !== undefined && times.length < count; at = schedule.next(at))
    times.push(new Date(at).toISOString().slice(0, 16));
  return times;
};

describe("parseCronSchedule()", () => {
  it.each([
    ["*/20 * * * *", ["2026-01-01T00:20", "2026-01-01T00:40", "2026-01-01T01:00"]],
    ["30 9-17/4 * * mon-fri", ["2026-01-01T09:30", "2026-01-01T13:30", "2026-01-01T17:30"]],
    ["0 0 29 2 *", ["2028-02-29T00:00", "2032-02-29T00:00"]],
    ["0 0 13 * fri", ["2026-01-02T00:00", "2026-01-09T00:00", "2026-01-13T00:00"]],
    ["*-1-2 * * * *", ["2026-01-01T00:01"]],
    ["@monthly", ["2026-02-01T00:00", "2026-03-01T00:00"]],
    ["@every 1h30m", ["2026-01-01T01:30", "2026-01-01T03:00"]],
    ["0 0 30 2 *", []],
  ])("%s", (text, expected) => {
    expect(runs(text, "2026-01-01T00:00:00Z", Math.max(1, expected.length))).toEqual(expected);
  });

  it("leaves out an hour that a change of clocks skips, and repeats one that comes twice", () => {
    expect(runs("30 2 * * *", "2026-03-28T12:00:00Z", 2, "Europe/Berlin")).toEqual(["2026-03-30T00:30", "2026-03-31T00:30"]);
    expect(runs("30 2 * * *", "2026-10-24T12:00:00Z", 3, "Europe/Berlin")).toEqual([
      "2026-10-25T00:30",
      "2026-10-25T01:30",
      "2026-10-26T01:30",
    ]);
    expect(runs("0 0 * * *", "2026-03-28T12:00:00Z", 2, "Europe/Berlin")).toEqual(["2026-03-28T23:00", "2026-03-29T22:00"]);
    // There clocks change at midnight, so that this day begins at one.
    expect(runs("0 1 * * *", "2026-09-05T12:00:00Z", 2, "America/Santiago")).toEqual(["2026-09-06T04:00", "2026-09-07T04:00"]);
  });

  it.each([
    ["* * * *", "expected exactly 5 fields, found 4: [* * * *]"],
    ["60 * * * *", "end of range (60) above maximum (59): 60"],
    ["* * 0 * *", "beginning of range (0) below minimum (1): 0"],
    ["5-1 * * * *", "beginning of range (5) beyond end of range (1): 5-1"],
    ["*/0 * * * *", "step of range should be a positive number: */0"],
    ["x * * * *", 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'],
    [" ", "expected exactly 5 fields, found 0: []"],
    ["@every 1d", 'failed to parse duration @every 1d: time: unknown unit "d" in duration "1d"'],
    ["x/y/z * * * *", "failed to parse int from x"],
    ["*/99999999999999999999 * * * *", "value out of range"],
    ["@often", "unrecognized descriptor: @often"],
  ])("refuses %s", (text, message) => {
    expect(() => parseCronSchedule(text)).toThrow(message);
  });

  it("misses a run, as upstream does, if the search passes a month that begins with a change of clocks", () => {
    expect(runs("0 0 29 2 *", "1900-01-01T00:00:00Z", 2, "Asia/Kolkata")).toEqual(["1904-02-28T18:38"]);
  });

  it("knows the world's time zones", () => {
    expect(["Asia/Pyongyang", "Etc/UTC", "Mars/Olympus", ""].map(isTimeZone)).toEqual([true, true, false, false]);
  });
});
