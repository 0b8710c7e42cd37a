import { setImmediate } from "node:timers/promises";
import { ManualClock } from "@lenj/base";
import { StoreAdmission } from "./store-admission.js";

/** Clients connect to all three members, one client every `everyMs`. Resolves with how long each connection waited. */
async function connectAll(clients: number, everyMs: number) {
  const clock = new ManualClock();
  const admission = new StoreAdmission(clock);
  const waitsMs = { first: [] as number[], others: [] as number[] };
  const pass = async (durationMs: number) => {
    for (let left = durationMs; left > 0; left -= 1) {
      await setImmediate();
      clock.advance(1);
    }
  };
  for (let client = 0; client < clients; client += 1) {
    const sinceMs = clock.monotonicMs();
    for (const member of ["first", "others", "others"] as const)
      void admission.admit(member === "first").then(() => waitsMs[member].push(clock.monotonicMs() - sinceMs));
    await pass(everyMs);
  }
  await pass(4_000);
  expect([waitsMs.first.length, waitsMs.others.length]).toEqual([clients, 2 * clients]);
  return waitsMs;
}

it("delays no connection outside a burst", async () => {
  const { first, others } = await connectAll(100, 5);
  expect(Math.max(...first, ...others)).toBe(0);
});

it("serves the first member before the others in a burst", async () => {
  const { first, others } = await connectAll(200, 1);
  expect(Math.max(...first)).toBe(0);
  expect(Math.min(...others.slice(48))).toBeGreaterThan(400);
});

it("bounds the wait under a steady load, and then delays no more", async () => {
  const { others } = await connectAll(2_000, 2);
  expect(Math.max(...others)).toBeLessThanOrEqual(3_010);
  expect(others.filter((waitMs) => waitMs > 0).length).toBeLessThanOrEqual(1_500);
});
