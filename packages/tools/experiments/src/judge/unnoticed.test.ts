import { describeUnnoticed } from "./unnoticed.js";

it.each([
  [510, 0],
  [10, 1],
])("calls that take %d ms from a fault on, instead of 10, leave %d notes", (slowMs, count) => {
  const calls = Array.from({ length: 200 }, (_, at) => ({ atMs: at * 100, tookMs: at < 20 ? 10 : slowMs }));
  const fault = { name: "f", fromMs: 2_000, untilMs: 6_000, observed: [{ fault: { type: "delay", target: "pod/a/b" } }] };
  expect(describeUnnoticed([[fault]] as never, { requests: [{ calls }] } as never)).toHaveLength(count);
});
