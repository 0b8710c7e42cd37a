import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { handlingEvent } from "@lenj/client/cause";
import { settle } from "@lenj/client/testing";
import { ReconcileLoop } from "./reconcile-loop.js";

it("carries the causes of a key through a retry and a postponement, but not to a periodic requeue", async () => {
  const clock = new ManualClock();
  const results = [new Error("conflict"), { requeueAfterMs: 10, keepsCauses: true }, { requeueAfterMs: 10 }];
  const seen: string[] = [];
  const loop = new ReconcileLoop({
    name: "test",
    clock,
    logger: silentLogger,
    isReady: async () => {},
    reconcile: async (key, _, causes) => {
      seen.push(`${key}:${causes}`);
      const result = key === "a" ? results.shift() : undefined;
      if (result instanceof Error) throw result;
      return result;
    },
  });
  for (const [index, key] of ["a", "b", "a"].entries()) handlingEvent(String(index + 1), () => loop.queue.add(key));
  loop.start();
  for (let turn = 0; turn < 5; turn++) {
    await settle();
    clock.advance(10);
  }
  await loop.close();
  expect(seen).toEqual(["a:1,3", "b:2", "a:1,3", "a:1,3", "a:"]);
});
