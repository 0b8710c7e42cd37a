import type { LabStatus } from "../api/control.js";
import { isServing, startBlocker } from "./start-problems.js";

const names = ["store-1", "store-2", "store-3", "apiserver-1"];
const status = (restarts: Record<string, number> = {}, more = {}) =>
  ({
    apiAnswers: true,
    processes: names.map((name) => ({ name, kind: name.split("-")[0], restarts: restarts[name] ?? 0, lastExit: "exit code 1: no key" })),
    ...more,
  }) as unknown as LabStatus;

it("gives up on a process that keeps exiting, with its last words", () => {
  expect(startBlocker(status(), status({ "apiserver-1": 2 }))).toBeUndefined();
  expect(startBlocker(status({ "apiserver-1": 30 }), status({ "apiserver-1": 31 }))).toBeUndefined();
  expect(startBlocker(status(), status({ "apiserver-1": 6 }))).toBe("apiserver-1 keeps exiting (exit code 1: no key)");
});

it("waits while the store has a quorum", () => {
  expect(startBlocker(status(), status({ "store-2": 9 }))).toBeUndefined();
  expect(startBlocker(status(), status({ "store-2": 9, "store-3": 9 }))).toContain("store-2 keeps exiting");
});

it("gives up on a full disk", () => expect(startBlocker(status(), status({}, { isDiskFull: true }))).toContain("is full"));

it("does not count a lab without a store leader as serving", () => {
  const led = { processes: [{ kind: "store", role: "leader" }] };
  expect([status(), status({}, led), status({}, { ...led, apiAnswers: false })].map(isServing)).toEqual([false, true, false]);
});
