import { longestLingering } from "./outages.js";

it.each([
  [[77, 78, 79], 200],
  [[65, 72, 79], 1_900],
])("failures of the calls %j after a fault that ends with call 60 linger for %d ms", (failed, tookMs) => {
  const calls = Array.from({ length: 120 }, (_, at) => ({ atMs: at * 100, tookMs: 1, ...(failed.includes(at) && { error: "503" }) }));
  expect(longestLingering(calls, [{ name: "f", fromMs: 2_000, untilMs: 6_000 }], 2_000).tookMs).toBe(tookMs);
});
