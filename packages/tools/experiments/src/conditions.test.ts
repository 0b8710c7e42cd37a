import { compileCondition, compileSeriesSelector, withZeroCounters } from "./conditions.js";

const page = String.raw`# HELP calls 7
calls{code="200",path="a} 9"} 10 1700000000
calls{code="500",path="\"q\""} 2e0
calls{code="503",} +Inf
calls_sum 4`;

it.each([
  ["calls", [10, 2, Number.POSITIVE_INFINITY]],
  ['calls{code=~"5..", path!=""}', [2]],
  ['calls{code!~"5..|2"}', [10]],
  [String.raw`calls{path="\"q\""}`, [2]],
  ["calls_sum", [4]],
  ["call", []],
])("%s selects %j", (selector, values) => {
  expect(compileSeriesSelector(selector)(page)).toEqual(values);
});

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
