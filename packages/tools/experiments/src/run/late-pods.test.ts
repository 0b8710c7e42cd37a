import { ManualClock } from "@lenj/base";
import { watchLatePods } from "./late-pods.js";

it.each([
  ["a scale-up", {}, ["a", "a b", "a b"], "b"],
  ["a surge", {}, ["a", "a b", "a b", "b"], "b"],
  ["a replacement", {}, ["a", "", "b", "b", "b"], ""],
  ["a short overlap", {}, ["a", "a b", "b", "b"], ""],
  ["a selection that includes the target", {}, ["a t", "a t", "a t"], ""],
  ["a selection of one", { pick: "one" }, ["a b", "a b", "a b"], ""],
])("finds the late peers in %s", async (_, more, polls, expected) => {
  const clock = new ManualClock();
  const answers = polls.map((text) => text.match(/\w/g) ?? []);
  const lab = { selectPods: async () => answers.shift() ?? [] };
  const finish = watchLatePods({ peers: { selector: "x", ...more } }, [{ type: "partition", target: "t", from: "a" }], {
    lab,
    clock,
  } as never);
  for (const _ of polls) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(1_000);
  }
  expect(finish()).toEqual({ targets: "", peers: expected, isIncomplete: false });
});

it.each([
  ["NOT_FOUND", false],
  ["FAILED_PRECONDITION", true],
])("after selections that fail with %s, the result is incomplete: %s", async (code, isIncomplete) => {
  const clock = new ManualClock();
  const finish = watchLatePods({ peers: { selector: "x" } }, [], { lab: { selectPods: () => Promise.reject({ code }) }, clock } as never);
  for (let second = 0; second < 5; second++) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(1_000);
  }
  expect(finish()).toMatchObject({ isIncomplete });
});
