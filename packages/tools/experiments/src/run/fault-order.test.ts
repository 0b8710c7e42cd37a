import { FaultOrder, findLostOverlaps } from "./fault-order.js";

/** When an entry that is due at 4 s may begin. A fault was planned from 0 for `forMs`. */
async function startOf(
  forMs: number,
  life: { refusedMs?: number; injectedMs?: number; endedMs?: number },
  next: object = { atMs: 4_000 },
): Promise<number> {
  const { signal } = new AbortController();
  const first = { atMs: 0, forMs, faults: [{ type: "delay" }] } as never;
  let nowMs = 0;
  const advance = (ms: number) => {
    for (const untilMs = nowMs + ms; nowMs < untilMs;) {
      if (++nowMs === life.refusedMs) order.onRefused(first);
      if (nowMs === life.injectedMs) order.onInjected(first, ["1"]);
    }
  };
  const after = (ms: number, callback: () => void) => {
    advance(ms);
    queueMicrotask(callback);
    return { cancel: () => {} };
  };
  const log = { update: async () => {}, isActive: () => nowMs < (life.endedMs ?? Infinity) };
  const order = new FaultOrder(log, { monotonicMs: () => nowMs, after } as never);
  await order.awaitTurn(first, signal);
  advance(4_000);
  await order.awaitTurn(next as never, signal);
  return nowMs;
}

it.each([
  ["has ended", 3_000, { injectedMs: 100, endedMs: 3_100 }, 4_000],
  ["is meant to overlap", 5_000, { injectedMs: 100, endedMs: 5_100 }, 4_000],
  ["was injected late", 4_000, { injectedMs: 900, endedMs: 5_000 }, 5_000],
  ["is still being injected", 1_000, { injectedMs: 5_000, endedMs: 6_000 }, 6_000],
  ["waits for its target", 1_000, { refusedMs: 100 }, 4_000],
  ["cannot be cleared", 1_000, { injectedMs: 100 }, 11_200],
  ["is not in effect yet", 9_000, { injectedMs: 4_500 }, 4_500],
  ["is never confirmed", 9_000, {}, 10_025],
])("a step after a fault that %s", async (_, forMs, life, expected) => expect(await startOf(forMs, life)).toBe(expected));

it.each([
  [{}, 4_500],
  [{ faults: [{ type: "kill" }] }, 4_500],
  [{ faults: [{ type: "pause" }] }, 4_000],
])("%j with the same time as a slow injection begins at %d", async (next, expected) => {
  expect(await startOf(9_000, { injectedMs: 4_500 }, { atMs: 0, ...next })).toBe(expected);
});

it.each([
  [6_000, {}, 0],
  [7_100, {}, 1],
  [2_000, {}, 1],
  [6_900, { forMs: 1_000, faults: [{ type: "pause" }], path: [] }, 1],
  [7_100, { atMs: 7_000 }, 0],
  [7_100, { when: {} }, 0],
  [7_100, { faults: [], path: ["random"] }, 0],
])("an entry that begins at %d with %j loses %d overlaps", (fromMs, more, expected) => {
  const lost = findLostOverlaps([
    { entry: { atMs: 4_000, forMs: 3_000, faults: [{ type: "pause" }], path: [] }, span: { fromMs: 4_000, untilMs: 7_000 } },
    { entry: { atMs: 5_000, ...more }, span: { fromMs, untilMs: fromMs + 1_000 } },
  ] as never);
  expect(lost).toHaveLength(expected);
});
