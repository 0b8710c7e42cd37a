import { ManualClock } from "@lenj/base/testing";
import { CallError, type UnaryCaller } from "@lenj/grpc";
import { callUnary } from "./call-retry.js";
import { type Method, type Streams, status } from "./channel.js";
import type { ConnectionPool } from "./connection-pool.js";
import { Endpoint } from "./endpoint.js";

it("R4 stops repeating a slow read once a member has answered it", async () => {
  const clock = new ManualClock();
  const sent: { atMs: number; signal: AbortSignal | undefined }[] = [];
  const answerMs = 3_000;
  // Each member is silent while it works on the read.
  const call = (path: string, _request: Uint8Array, { signal, timeoutMs }: { signal?: AbortSignal; timeoutMs: number }) =>
    new Promise((resolve, reject) => {
      clock.after(timeoutMs, () => reject(new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", false)));
      if (path !== "/read") return;
      sent.push({ atMs: clock.monotonicMs(), signal });
      clock.after(answerMs, () => resolve(new Uint8Array(0)));
      signal?.addEventListener("abort", () => reject(signal.reason));
    });
  const preferred = () => {
    const [streams, calls] = [{ close: () => {} } as Streams, { call, retire: () => {} } as unknown as UnaryCaller];
    const patience = { givenUp: 0, roundTripMs: 0 };
    return new Endpoint("", streams, calls, { clock, patience, isOnly: false, onLost: (lost) => lost.retire(() => {}) });
  };
  const method = { path: "/read", requestSerialize: () => new Uint8Array(0), responseDeserialize: () => "page" };
  const context = { pool: { preferred, size: 3 } as unknown as ConnectionPool, clock, defaultTimeoutMs: 60_000 };
  const startMs = clock.monotonicMs();
  const read = callUnary(context, method as unknown as Method<object, string>, {}, { kind: "read" });
  for (let passed = 0; passed < 20_000; passed += 50) {
    clock.advance(50);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(await read).toBe("page");
  expect(sent.length).toBeGreaterThan(1);
  expect(sent.filter(({ atMs }) => atMs - startMs > answerMs)).toEqual([]);
  expect(sent.slice(1).every(({ signal }) => signal?.aborted)).toBe(true);
});
