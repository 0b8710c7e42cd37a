import { describeCut } from "./power-cut.js";

it("begins with the largest loss, and names the writeback that left nothing to lose", () => {
  const nothing = { mode: "all", lostBytes: 0, files: [], fileCount: 0, changes: [], changeCount: 0 };
  const lossy = { ...nothing, volume: "b", lostBytes: 2, files: [{ path: "log", lostBytes: 2 }], fileCount: 1 };
  expect(describeCut({ seed: 1, volumes: [{ ...nothing, volume: "a", writtenBackAgoMs: 4_000 }, lossy] } as never)).toEqual([
    "b lost all that was not synced: 2 bytes in log",
    "a had nothing unsynced (a sync or a writeback saved its cache 4 s earlier)",
  ]);
});
