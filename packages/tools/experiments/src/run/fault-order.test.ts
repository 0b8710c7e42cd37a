import { FaultOrder } from "./fault-order.js";

/** When a fault that is due at 4 s may begin. An earlier one was planned from 0 for `forMs`. */
async function startOf(forMs: number, life: { refusedMs?: number; injectedMs?: number; endedMs?: number }): Promise<number> {
  const { signal } = new AbortController();
  const first = { atMs: 0, forMs } as never;
  let nowMs = 0;
  const advance = (ms: number) => {
    for (const untilMs = nowMs + ms; nowMs < untilMs; ) {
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
  await order.awaitTurn({ atMs: 4_000 } as never, signal);
  return nowMs;
}

it.each([
  ["has ended", 3_000, { injectedMs: 100, endedMs: 3_100 }, 4_000],
  ["is meant to overlap", 5_000, { injectedMs: 100, endedMs: 5_100 }, 4_000],
  ["was injected late", 4_000, { injectedMs: 900, endedMs: 5_000 }, 5_000],
  ["is still being injected", 1_000, { injectedMs: 5_000, endedMs: 6_000 }, 6_000],
  ["waits for its target", 1_000, { refusedMs: 100 }, 4_000],
  ["cannot be cleared", 1_000, { injectedMs: 100 }, 11_150],
])("a fault after one that %s", async (_, forMs, life, expected) => expect(await startOf(forMs, life)).toBe(expected));
