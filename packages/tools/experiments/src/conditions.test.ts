import { compileCondition, OmissionError, withZeroCounters } from "./conditions.js";

it("reads an omitted counter of a built-in workload as 0", () => {
  const evaluate = (expression: string, group: string) => () =>
    compileCondition(
      expression,
      "object",
    )(withZeroCounters({ status: { replicas: 2 } }, { group, version: "v1", kind: "Deployment" }, expression));
  expect(evaluate("object.status.unavailableReplicas == 0 && object.status.replicas == 2", "apps")).not.toThrow();
  expect(evaluate("has(object.status.readyReplicas)", "apps")).toThrow("is not true");
  expect(evaluate("object.status.unavailableReplicas == 0", "example.com")).toThrow("has()");
});

it.each([
  [".all(c, c.restartCount == 0)", true],
  ["[0].restartCount < 2", true],
  [".size() == 0", true],
  ["[0].ready", false],
  [".exists(c, c.ready)", false],
])("containerStatuses%s of a Pending pod is undecided: %s", (rest, isUndecided) => {
  const test = () => compileCondition(`object.status.containerStatuses${rest}`, "object")({ status: {} });
  expect(test).toThrow("no such key");
  (isUndecided ? expect(test) : expect(test).not).toThrow(OmissionError);
});
