import { ManualClock } from "@lenj/base";
import { BlindTime } from "../judge/blind-time.js";
import { BlindWatch } from "./blind-watch.js";

it.each<[string, number, (atMs: number) => number, number]>([
  ["busy loops", 10_000, () => 4.5, 0],
  ["busy loops during a short run", 2_000, () => 4.5, 0],
  ["a burst of three seconds", 10_000, (atMs) => (atMs < 3_000 ? 9 : 1), 10_000],
  ["a load that comes and goes", 10_000, (atMs) => (atMs % 400 === 0 ? 1 : 9), 10_000],
])("beside %s", (_, lengthMs, tasksAt, clearMs) => {
  const clock = new ManualClock();
  const nowMs = () => clock.monotonicMs();
  const watch = new BlindWatch({ clock, network: {} as never, readRunQueue: () => tasksAt(nowMs()) }, nowMs);
  while (nowMs() < lengthMs) clock.advance(10);
  watch.close();
  expect(new BlindTime(watch.spans).clearMs(0, lengthMs)).toBe(clearMs);
});
