// Failover, through the whole client, against members that are modelled by their response times.
import { ManualClock } from "@lenj/base/testing";
import { CallError, type UnaryCaller } from "@lenj/grpc";
import { etcdserverpb } from "@lenj/proto/etcd";
import { assembleEtcdClient, type Dialer, type Streams, status } from "./assembly.js";
import { connectTimeoutMs } from "./channel.js";

const never = Number.POSITIVE_INFINITY;
const stepMs = 10;

function setUp(size = 3) {
  const clock = new ManualClock();
  /** `readMs`: how long a read keeps the member from responding to anything. */
  const members = Array.from({ length: size }, () => ({ roundTripMs: stepMs, readMs: 0, busyUntilMs: 0 }));
  const seen = { retired: 0, readsInFlight: 0, readsInFlightMax: 0 };
  const dial: Dialer = (url) => {
    const member = members[Number(url)] as (typeof members)[number];
    // TCP and TLS.
    let connectedMs = never;
    const call: UnaryCaller["call"] = async (path, message, { timeoutMs, signal }) => {
      const isRead = path.endsWith("/Range") && !etcdserverpb.RangeRequest.decode(message).countOnly;
      const nowMs = clock.monotonicMs();
      if (connectedMs === never) connectedMs = nowMs + 2 * member.roundTripMs;
      if (isRead) {
        member.busyUntilMs = Math.max(nowMs, member.busyUntilMs) + member.readMs;
        seen.readsInFlight += 1;
        seen.readsInFlightMax = Math.max(seen.readsInFlightMax, seen.readsInFlight);
      }
      const tookMs = Math.max(nowMs, connectedMs, member.busyUntilMs) - nowMs + member.roundTripMs;
      try {
        return await new Promise((resolve, reject) => {
          if (connectedMs === never) clock.after(connectTimeoutMs, () => reject(new CallError(status.UNAVAILABLE, "timed out", true)));
          if (tookMs < timeoutMs) clock.after(tookMs, () => resolve(Buffer.alloc(0)));
          else clock.after(timeoutMs, () => reject(new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", false)));
          signal?.addEventListener("abort", () => reject(new CallError(status.CANCELLED, "cancelled", false)));
        });
      } finally {
        if (isRead) seen.readsInFlight -= 1;
      }
    };
    return { streams: { close: () => {} } as Streams, calls: { call, retire: () => void seen.retired++, close: () => {} } };
  };
  const client = assembleEtcdClient({ endpoints: members.map((_, position) => String(position)), callTimeoutMs: 60_000 }, clock, dial);
  /** Returns how long the call took. */
  const timed = async (call: Promise<unknown> = client.range({})): Promise<number> => {
    const startMs = clock.monotonicMs();
    let isDone = false;
    const done = call.finally(() => (isDone = true));
    done.catch(() => {});
    for (await new Promise(setImmediate); !isDone; await new Promise(setImmediate)) clock.advance(stepMs);
    await done;
    return clock.monotonicMs() - startMs;
  };
  const set = (change: Partial<(typeof members)[number]>, ...positions: number[]): void => {
    for (const [position, member] of members.entries())
      if (positions.length === 0 || positions.includes(position)) Object.assign(member, change);
  };
  return { client, seen, set, timed };
}

it.each([800, 2_000, 4_000])("keeps its connection when the round trip to all members grows to %i ms", async (roundTripMs) => {
  const { seen, set, timed } = setUp();
  await timed();
  set({ roundTripMs });
  for (let reads = 0; reads < 4; reads += 1) expect(await timed()).toBe(roundTripMs);
  expect(seen).toMatchObject({ retired: 0, readsInFlightMax: 1 });
});

it("does not fail a write because the link has become slow", async () => {
  const { client, set, timed } = setUp();
  await timed();
  set({ roundTripMs: 2_000 });
  expect(await timed(client.txn({}, { timeoutMs: 2_500, failsWhenSilent: true }))).toBe(2_000);
});

it("waits for a first connection over a slow link", async () => {
  const { seen, set, timed } = setUp();
  set({ roundTripMs: 4_000 });
  expect(await timed()).toBe(12_000);
  expect(seen.retired).toBe(0);
});

it.each([
  ["a silent member", 3, never, [0]],
  ["the only slow member", 3, 3_000, [0]],
  ["two silent members", 5, never, [0, 1]],
])("leaves %s after 1.2 s", async (_name, size, roundTripMs, positions) => {
  const { set, timed } = setUp(size);
  await timed();
  set({ roundTripMs }, ...positions);
  expect(await timed()).toBeLessThanOrEqual(1_250);
  expect(await timed()).toBe(stepMs);
});

it("leaves a silent member as quickly as ever once the link is fast again", async () => {
  const { set, timed } = setUp();
  set({ roundTripMs: 1_200 });
  await timed();
  await timed();
  set({ roundTripMs: stepMs });
  // Until the last slow probe has ended.
  for (let passedMs = 0; passedMs < 1_500;) passedMs += await timed();
  set({ roundTripMs: never }, 0);
  expect(await timed()).toBeLessThanOrEqual(1_250);
});

it("connects again after all members were unreachable", async () => {
  const { client, set, timed } = setUp();
  set({ roundTripMs: never });
  await expect(timed(client.range({}, { timeoutMs: 5_000 }))).rejects.toMatchObject({ code: "TIMEOUT" });
  set({ roundTripMs: stepMs });
  expect(await timed()).toBeLessThanOrEqual(connectTimeoutMs);
});

it("has at most one extra copy in flight of a read that silences each member", async () => {
  const { seen, set, timed } = setUp(5);
  await timed();
  set({ readMs: 8_000 });
  expect(await timed()).toBe(8_000 + stepMs);
  expect(seen).toMatchObject({ readsInFlight: 0, readsInFlightMax: 2 });
});
