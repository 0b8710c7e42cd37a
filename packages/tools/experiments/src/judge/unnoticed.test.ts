import { describeUnnoticed } from "./unnoticed.js";

it.each([
  [510, 0],
  [10, 1],
])("calls that take %d ms from a fault on, instead of 10, leave %d notes", (slowMs, count) => {
  const calls = Array.from({ length: 200 }, (_, at) => ({ atMs: at * 100, tookMs: at < 20 ? 10 : slowMs }));
  const fault = { name: "f", fromMs: 2_000, untilMs: 6_000, observed: [{ fault: { type: "delay", target: "pod/a/b" } }] };
  expect(describeUnnoticed([[fault]] as never, { requests: [{ calls }] } as never)).toHaveLength(count);
});

it("does not take an earlier fault's slow calls for the usual", () => {
  const calls = Array.from({ length: 200 }, (_, at) => ({ atMs: at * 100, tookMs: at % 100 < 20 ? 10 : 510 }));
  const faults = [2_000, 12_000].map((fromMs) => ({
    fromMs,
    untilMs: fromMs + 8_000,
    observed: [{ fault: { type: "delay", target: "pod/a/b" } }],
  }));
  expect(describeUnnoticed(faults.map((one) => [one]) as never, { requests: [{ calls }], faults } as never)).toEqual([]);
});
