import { silentLogger } from "@lenj/base";
import { MemoryLog } from "@lenj/raft";
import { LogTruncation } from "./log-truncation.js";

function open() {
  const memoryLog = new MemoryLog();
  const backend = { durableIndex: 0 };
  const world = { nowMs: 0, isConnected: true };
  const state = { members: { confState: () => memoryLog.initialState().confState, list: () => [{ id: 1n }, { id: 2n }] } };
  const transport = { connectedForMs: (id: bigint) => (id === 2n && world.isConnected ? 1 : undefined) };
  const clock = { monotonicMs: () => world.nowMs };
  const parts = { memoryLog, backend, state, transport, clock, log: { compactLater: () => {} }, logger: silentLogger };
  const truncation = new LogTruncation({ memberID: 1n, snapshotCount: 1_000, catchUpEntries: 500 }, parts as never);
  const held = () => backend.durableIndex - memoryLog.firstIndex() + 1;
  const append = (count: number, bytes: number) => {
    for (let left = count; left > 0; left -= 1) {
      memoryLog.append([{ index: ++backend.durableIndex, term: 1, type: "normal", data: new Uint8Array(bytes) }]);
      truncation.maybeTruncate();
    }
    return held();
  };
  const passMinute = () => {
    world.nowMs += 60_000;
    truncation.dropOldEntries();
    return held();
  };
  return { world, append, passMinute };
}

it.each([
  ["small entries by their number", 100, [500, 1_499]],
  ["large ones by their bytes", 1024 * 1024, [32, 63]],
])("bounds %s", (_, bytes, expected) => {
  const { append } = open();
  const held = Array.from({ length: 3_000 }, () => append(1, bytes)).slice(999);
  expect([Math.min(...held), Math.max(...held)]).toEqual(expected);
});

it("keeps the entries of the last minute, and a megabyte of older ones", () => {
  const { append, passMinute } = open();
  append(100, 64 * 1024);
  expect(passMinute()).toBe(100);
  append(50, 64 * 1024);
  expect([passMinute(), passMinute(), passMinute()]).toEqual([50, 16, 16]);
});

it("keeps old entries for a member that is away", () => {
  const { world, append, passMinute } = open();
  world.isConnected = false;
  append(100, 64 * 1024);
  expect([passMinute(), passMinute(), passMinute()]).toEqual([100, 100, 100]);
  world.isConnected = true;
  expect(passMinute()).toBe(16);
});
