import { silentLogger } from "@lenj/base";
import { MemoryLog } from "@lenj/raft";
import { LogTruncation } from "./log-truncation.js";

it.each([
  ["small entries by their number", 100, [500, 1_499]],
  ["large ones by their bytes", 1024 * 1024, [32, 63]],
])("bounds %s", (_, bytes, expected) => {
  const memoryLog = new MemoryLog();
  const backend = { durableIndex: 0 };
  const state = { members: { confState: () => memoryLog.initialState().confState } };
  const parts = { memoryLog, backend, state, log: { compactLater: () => {} }, logger: silentLogger };
  const truncation = new LogTruncation({ snapshotCount: 1_000, catchUpEntries: 500 }, parts as never);
  const data = new Uint8Array(bytes);
  const held: number[] = [];
  for (let index = 1; index <= 3_000; index += 1) {
    memoryLog.append([{ index, term: 1, type: "normal", data }]);
    backend.durableIndex = index;
    truncation.maybeTruncate();
    if (index >= 1_000) held.push(index - memoryLog.firstIndex() + 1);
  }
  expect([Math.min(...held), Math.max(...held)]).toEqual(expected);
});
