import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { settle } from "@lenj/client/testing";
import { refreshVolumeLimits } from "./volume-limits.js";

it("reads a driver's limit at the period of its CSIDriver, and never without one", async () => {
  const [clock, stop] = [new ManualClock(), new AbortController()];
  const startMs = clock.monotonicMs();
  const reads: string[] = [];
  const refresh = async (name: string): Promise<void> => void reads.push(`${name} ${(clock.monotonicMs() - startMs) / 1000}`);
  const get = async (_: unknown, __: unknown, name: string): Promise<never> =>
    ({ spec: name === "elastic" ? { nodeAllocatableUpdatePeriodSeconds: 15 } : {} }) as never;
  const ports = { clock, logger: silentLogger, objects: { get }, drivers: { names: ["fixed", "elastic"], refresh } };
  const loop = refreshVolumeLimits(ports, stop.signal);
  for (let step = 0; step < 8; step += 1) {
    clock.advance(5_000);
    await settle();
  }
  expect(reads).toEqual(["elastic 10", "elastic 25", "elastic 40"]);
  stop.abort(new Error("done"));
  await expect(loop).rejects.toThrow("done");
});
