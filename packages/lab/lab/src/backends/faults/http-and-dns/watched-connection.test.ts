import { ManualClock } from "@lenj/base/testing";
import type { Segment } from "./open-connections.js";
import { WatchedConnection } from "./watched-connection.js";

/** Of 10 bytes. */
const frame = (type: number, stream: number): Buffer => Buffer.of(0, 0, 1, type, 0, 0, 0, 0, stream, 0);

/** A request has begun while the client's earlier data are unacknowledged. */
function start() {
  const [clock, verdicts, takeOver] = [new ManualClock(), [] as string[], jest.fn(async (_: readonly Segment[]) => {})];
  const connection = new WatchedConnection(clock, takeOver);
  const pass = (isFromClient: boolean, segment: object) =>
    connection.onPacket({ segment: segment as Segment, isFromClient, decide: (one) => verdicts.push(one) }, "taking over");
  const send = (sequence: number, payload: Buffer) => pass(true, { sequence, payload, isPushed: true });
  const acknowledge = (acknowledged: number) => pass(false, { acknowledged, payload: Buffer.of() });
  send(0, frame(0, 1));
  send(10, frame(1, 3));
  send(20, frame(0, 3));
  acknowledge(0);
  expect([verdicts.splice(0), takeOver.mock.calls]).toEqual([["accept"], []]);
  return { clock, verdicts, takeOver, send, acknowledge };
}

it("takes a connection over once the server has the client's earlier data", () => {
  const { verdicts, takeOver, acknowledge } = start();
  acknowledge(10);
  expect(verdicts).toEqual(Array(4).fill("drop"));
  expect(takeOver.mock.calls).toMatchObject([[[{ sequence: 10 }, { sequence: 20 }]]]);
});

it("lets the request pass if those were lost, and takes over at a later one", async () => {
  const { clock, verdicts, takeOver, send, acknowledge } = start();
  await clock.advance(500);
  expect(verdicts).toEqual(Array(3).fill("accept"));
  acknowledge(30);
  send(30, frame(1, 5));
  expect(takeOver.mock.calls).toMatchObject([[[{ sequence: 30 }]]]);
});
