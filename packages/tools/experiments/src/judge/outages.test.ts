import { intermittencesOf, longestLingering } from "./outages.js";

it.each([
  [[77, 78, 79], 200],
  [[65, 72, 79], 1_900],
])("failures of the calls %j after a fault that ends with call 60 linger for %d ms", (failed, tookMs) => {
  const calls = Array.from({ length: 120 }, (_, at) => ({ atMs: at * 100, tookMs: 1, ...(failed.includes(at) && { error: "503" }) }));
  expect(longestLingering(calls, [{ name: "f", fromMs: 2_000, untilMs: 6_000 }], 2_000).tookMs).toBe(tookMs);
});

it.each([
  [[], 0],
  [[55], 1],
])("finds in three short faults, with the further failures %j, %d intermittences", (more: number[], count) => {
  const spans = [4_000, 6_000, 8_000].map((fromMs) => ({ name: "f", fromMs, untilMs: fromMs + 1_000 }));
  const fails = (at: number) => [4, 6, 8].includes(Math.floor(at / 10)) || more.includes(at);
  const calls = Array.from({ length: 120 }, (_, at) => ({ atMs: 100 * at, tookMs: 1, ...(fails(at) && { error: "reset" }) }));
  expect(intermittencesOf(calls, spans, 2_000)).toHaveLength(count);
});
