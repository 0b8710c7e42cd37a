import { ManualClock } from "@lenj/base/testing";
import { CallError, type UnaryCaller } from "@lenj/grpc";
import { type Streams, status } from "./channel.js";
import { Endpoint, type Patience } from "./endpoint.js";

/** A client that waits for its members all the time, and moves on from each that it gives up. */
function setUp() {
  const clock = new ManualClock();
  const link = { roundTripMs: 1, lostAtMs: [] as number[] };
  const patience: Patience = { givenUp: 0 };
  const call = (_path: string, _request: Uint8Array, { timeoutMs }: { timeoutMs: number }) =>
    new Promise((resolve, reject) => {
      if (link.roundTripMs < timeoutMs) clock.after(link.roundTripMs, () => resolve(new Uint8Array(0)));
      else clock.after(timeoutMs, () => reject(new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", false)));
    });
  const connect = (): void =>
    new Endpoint("", {} as Streams, { call } as unknown as UnaryCaller, { clock, patience, isOnly: false, onLost: () => {} }).wait(() => {
      link.lostAtMs.push(clock.monotonicMs());
      connect();
    });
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
