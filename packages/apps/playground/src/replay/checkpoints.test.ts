import { findCheckpoint, keysOf } from "./checkpoints.js";
import type { Checkpoint } from "./player.js";
import type { Action, Recording, Target } from "./recording.js";

const at = (minutes: number) => ({ timeMs: minutes * 60_000, steps: minutes * 8_000 });
const line = (minutes: number, text: string): Action => ({ ...at(minutes), input: { type: "line", text } });
const actions: Action[] = [line(1, "a"), { ...at(10), input: { type: "restart" } }, line(11, "b")];
const recordingTo = (minutes: number): Recording => ({ seed: 1, actions, end: { ...at(minutes), hash: "" } });
const keys = keysOf("build", { recording: recordingTo(60), allowsCode: true });
const stored = new Map([
  [keys.restarts.get(1), { applied: 1, state: { lab: at(10) } } as Checkpoint],
  [keys.latest[3], { applied: 3, state: { lab: at(60) } } as Checkpoint],
]);

it.each<[string, number, Target, boolean, number | undefined]>([
  ["the latest one for a reload", 60, at(60), true, 3],
  ["the restart for an exact replay", 60, at(60), false, 1],
  ["the restart for a reload in the past", 60, at(30), true, 1],
  ["the restart if little has happened since", 11, at(11), true, 1],
  ["the restart if the latest one is old", 70, at(70), true, 1],
  ["none just before the restart", 60, { ...at(10), applied: 1 }, true, undefined],
  ["none for an earlier time", 60, at(5), true, undefined],
])("finds %s", async (_, endMinutes, target, mayRestart, applied) => {
  const found = await findCheckpoint({ recording: recordingTo(endMinutes), target, keys, mayRestart }, async (key) => stored.get(key));
  expect(found?.applied).toBe(applied);
});

it("gives another key to whatever changes the run", () => {
  const recording = recordingTo(60);
  const others = [
    keysOf("another build", { recording, allowsCode: true }),
    keysOf("build", { recording, allowsCode: false }),
    ...[{ seed: 2 }, { files: { "/a": "" } }, { actions: actions.with(0, line(2, "a")) }].map((change) =>
      keysOf("build", { recording: { ...recording, ...change }, allowsCode: true }),
    ),
  ];
  expect(new Set([keys, ...others].flatMap(({ latest, restarts }) => [latest[3], restarts.get(1)])).size).toBe(12);
});
