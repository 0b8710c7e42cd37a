import { compileCondition, withZeroCounters } from "./conditions.js";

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
