import { singleFlight } from "./single-flight.js";

it("skips calls while a run lasts, and runs again after a failure", async () => {
  const runs: ((error: Error) => void)[] = [];
  const start = singleFlight(() => new Promise((_, reject) => runs.push(reject)));
  start();
  start();
  expect(runs).toHaveLength(1);
  runs[0]?.(new Error("failed"));
  await new Promise(setImmediate);
  start();
  expect(runs).toHaveLength(2);
});
