import { judgeClient } from "./clients.js";
import { Findings } from "./findings.js";

/** A write succeeds every 200 ms for 20 s, beside a new connection. A fault lasts from 2 s to 6 s. */
function judge(isRefused: (atMs: number) => boolean, bounds: object, failedReads = 0, readMs = 0) {
  const values = Array.from({ length: 100 }, (_, at) => at * 200);
  const read = (result: object) => [{ type: "invoke", f: "read" }, result].map((line, at) => ({ line, atMs: 20_000 + at * readMs }));
  const printed = [
    ...values.flatMap((atMs) =>
      [{ type: "invoke", f: "add", value: atMs }, { type: "ok" }, { lenjConnectMs: 0, ...(isRefused(atMs) && { error: "refused" }) }].map(
        (line) => ({ line, atMs }),
      ),
    ),
    ...Array.from({ length: failedReads }, () => read({ type: "fail" })).flat(),
    ...read({ type: "ok", value: values }),
  ];
  const record = { lines: printed.map(({ line }) => JSON.stringify(line)), timesMs: printed.map(({ atMs }) => atMs) };
  const found = new Findings();
  const disturbances = { spans: [{ name: "f", fromMs: 2_000, untilMs: 6_000 }], firstMs: 2_000, countedUntilMs: 12_000 };
  judgeClient({ name: "db", model: "set", ...record }, bounds, found, disturbances, () => false);
  return { broken: found.violations.map(({ text }) => text), unproven: found.inconclusive };
}

const oneOfThreeUntil = (untilMs: number) => (atMs: number) => atMs > 2_000 && atMs <= untilMs && atMs % 600 === 0;

it("accepts an endpoint that is dead only during the fault", () => {
  expect(judge(oneOfThreeUntil(6_000), { recoveryMsMax: 1_000, availabilityPercentMin: 100 })).toEqual({ broken: [], unproven: [] });
});

it("bounds the time for which it stays dead", () => {
  expect(judge(oneOfThreeUntil(12_000), { recoveryMsMax: 3_000 }).broken).toEqual([expect.stringContaining("kept failing for 6.0 s")]);
});

it("does not pass one that is dead at the end, even without a bound", () => {
  expect(judge(oneOfThreeUntil(20_000), {}).unproven).toEqual([expect.stringContaining("One endpoint may be dead")]);
});

it("counts a repeated last read among all operations, and not as half of the reads", () => {
  expect(judge(() => false, { availabilityPercentMin: 95 }, 1).broken).toEqual([]);
  expect(judge(() => false, { availabilityPercentMin: 100 }, 1).broken).toHaveLength(1);
});

it("does not pass a slow recovery because a connection had failed before the fault", () => {
  const { unproven } = judge((atMs) => atMs === 1_000 || oneOfThreeUntil(12_000)(atMs), { recoveryMsMax: 3_000 });
  expect(unproven).toEqual([expect.stringContaining("had failed before the first fault")]);
});

it.each([{ recoveryMsMax: 1_000 }, { availabilityPercentMin: 100 }])("does not take a long last read for an outage with %j", (bounds) => {
  expect(judge(() => false, bounds, 0, 5_000)).toEqual({ broken: [], unproven: [] });
});

it("quotes the store's error if it refuses the last read", () => {
  const printed = [
    { type: "invoke", f: "add", value: 1 },
    { type: "ok" },
    { type: "invoke", f: "read" },
    { type: "fail", error: "bad page" },
  ];
  const record = { name: "db", model: "set" as const, lines: printed.map((line) => JSON.stringify(line)), timesMs: [0, 1, 8, 9] };
  const found = new Findings();
  const { kinds } = judgeClient(record, {}, found, { spans: [], firstMs: 5 }, () => false);
  expect(kinds.map(({ lastError }) => lastError)).toEqual([undefined, "bad page"]);
  expect(found.inconclusive.filter((text) => text.includes('"bad page"'))).toHaveLength(2);
  expect(found.inconclusive.join()).not.toContain("end the history");
});
