import { ManualClock } from "@lenj/base/testing";
import { CallError, type UnaryCaller } from "@lenj/grpc";
import { type Streams, status } from "./channel.js";
import { Endpoint, type Patience } from "./endpoint.js";

/** A client that waits for its members all the time, and moves on from each that it gives up. */
function setUp() {
  const clock = new ManualClock();
  const link = { roundTripMs: 1, handshakeTrips: 0, lostAtMs: [] as number[], current: undefined as Endpoint | undefined };
  const patience: Patience = { givenUp: 0, roundTripMs: 0 };
  const connect = (): void => {
    const connectedMs = clock.monotonicMs() + (link.handshakeTrips === 0 ? 0 : link.handshakeTrips * link.roundTripMs);
    const call = (_path: string, _request: Uint8Array, { timeoutMs }: { timeoutMs: number }) =>
      new Promise((resolve, reject) => {
        const tookMs = Math.max(0, connectedMs - clock.monotonicMs()) + link.roundTripMs;
        if (tookMs < timeoutMs) clock.after(tookMs, () => resolve(new Uint8Array(0)));
        else clock.after(timeoutMs, () => reject(new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", false)));
      });
    const [streams, calls] = [{ close: () => {} } as Streams, { call, retire: () => {} } as unknown as UnaryCaller];
    const endpoint = new Endpoint("", streams, calls, { clock, patience, isOnly: false, onLost: (lost) => lost.retire(() => {}) });
    link.current = endpoint;
    endpoint.wait(() => {
      link.lostAtMs.push(clock.monotonicMs());
      // A call that was under way is still answered.
      if (Number.isFinite(link.roundTripMs)) clock.after(link.roundTripMs, () => endpoint.onHeard(link.roundTripMs));
      connect();
    });
  };
  connect();
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 50) {
      clock.advance(50);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { clock, link, pass };
}

it("gives up only one member when the link becomes slow", async () => {
  const { link, pass } = setUp();
  link.roundTripMs = 800;
  await pass(30_000);
  expect(link.lostAtMs).toHaveLength(1);
});

it("settles on a member although a new connection takes three slow round trips", async () => {
  const { link, pass } = setUp();
  await pass(1_000);
  Object.assign(link, { roundTripMs: 2_000, handshakeTrips: 2 });
  await pass(20_000);
  link.lostAtMs = [];
  await pass(60_000);
  expect(link.lostAtMs).toEqual([]);
});

it("remembers a slow link while calls keep it from asking", async () => {
  const { link, pass } = setUp();
  link.roundTripMs = 1_200;
  await pass(10_000);
  link.lostAtMs = [];
  for (let calls = 0; calls < 30; calls += 1) {
    link.current?.onHeard(1_200);
    await pass(200);
  }
  await pass(10_000);
  expect(link.lostAtMs).toEqual([]);
});

it("gives up a silent member as quickly as ever once the link is fast again", async () => {
  const { clock, link, pass } = setUp();
  link.roundTripMs = 1_200;
  await pass(10_000);
  link.roundTripMs = 1;
  await pass(3_000);
  Object.assign(link, { roundTripMs: Number.POSITIVE_INFINITY, lostAtMs: [] });
  const silentMs = clock.monotonicMs();
  await pass(1_300);
  expect(link.lostAtMs.map((atMs) => atMs - silentMs <= 1_250)).toEqual([true]);
});
