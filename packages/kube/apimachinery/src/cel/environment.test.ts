import { kubernetesRelease, setEmulatedRelease, succeeds } from "@lenj/base";
import { compile } from "@lenj/cel";
import { createEnvironment, forNewExpressions } from "./environment.js";

afterEach(() => setEmulatedRelease(kubernetesRelease));

it.each([
  ["1.33", [false, false]],
  ["1.34", [true, false]],
  ["1.35", [true, true]],
])("gives new expressions of %s the libraries of the release before", (release, expected) => {
  setEmulatedRelease(release);
  const stored = createEnvironment({ variables: {} });
  const sources = ["isSemver('1.0.0')", "[2, 1].sort()"];
  expect(sources.map((source) => succeeds(() => compile(source, forNewExpressions(stored))))).toEqual(expected);
  expect(sources.map((source) => succeeds(() => compile(source, stored)))).toEqual([true, true]);
});
