import { SystemClock } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { Sampler } from "./sampler.js";

it("finds one dead endpoint of three that its own few attempts have missed since a failure", async () => {
  const [clock, { signal }] = [new SystemClock(), new AbortController()];
  allowListeners(signal);
  clock.after = (_, run) => new SystemClock().after(0, run);
  let count = 0;
  const attempt = async (): Promise<void> => (count++ % 3 === 0 ? Promise.reject(new Error("status 500")) : undefined);
  const sampler = new Sampler({ name: "a", everyMs: 1_000, openMax: 10, isBalanced: true, attempt });
  expect(await sampler.findFailure(clock, signal)).toBeUndefined();
  await sampler.catchUp();
  expect(await sampler.findFailure(clock, signal)).toBe('10 of 30 further attempts failed, first with "status 500"');
  expect(sampler.calls).toHaveLength(1);
});
