import { FieldPath, formatFieldError } from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { countIndexes, validatePolicies } from "./policy-validation.js";

const problems = (spec: Partial<batchv1.JobSpec>): string[] =>
  validatePolicies({ template: { spec: { containers: [{ name: "main" }] } }, ...spec }, FieldPath.of("spec")).map(formatFieldError);
const indexed = { completionMode: "Indexed", completions: 5, parallelism: 2 } as const;

describe("validatePolicies()", () => {
  it.each<[string, Partial<batchv1.JobSpec>, string[]]>([
    ["nothing to say", {}, []],
    [
      "a limit for indexes that are not there",
      { backoffLimitPerIndex: 1 },
      ["spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode"],
    ],
    [
      "an action that needs a limit for each index",
      { ...indexed, podFailurePolicy: { rules: [{ action: "FailIndex", onExitCodes: { operator: "In", values: [3] } }] } },
      ['spec.podFailurePolicy.rules[0].action: Invalid value: "FailIndex": requires the backoffLimitPerIndex to be set'],
    ],
    [
      "exit codes that cannot be meant",
      { podFailurePolicy: { rules: [{ action: "FailJob", onExitCodes: { operator: "In", values: [0, 3, 3], containerName: "other" } }] } },
      [
        'spec.podFailurePolicy.rules[0].onExitCodes.containerName: Invalid value: "other": must be one of the container or initContainer names in the pod template',
        "spec.podFailurePolicy.rules[0].onExitCodes.values[0]: Invalid value: 0: must not be 0 for the In operator",
        "spec.podFailurePolicy.rules[0].onExitCodes.values[2]: Duplicate value: 3",
      ],
    ],
    [
      "more successes than completions",
      { ...indexed, successPolicy: { rules: [{ succeededCount: 9 }] } },
      [
        "spec.successPolicy.rules[0].succeededCount: Invalid value: 9: must be less than or equal to 5 (the number of specified completions)",
      ],
    ],
  ])("%s", (_rule, spec, expected) => {
    expect(problems(spec)).toEqual(expected);
  });
});

describe("countIndexes()", () => {
  it.each([
    ["", 0],
    ["0,2-4", 4],
    ["7", 'too large index: "7"'],
    ["2,1", "non-increasing order, previous: 2, current: 1"],
    ["x", 'cannot convert string to integer for index: "x"'],
  ])("%s", (text, expected) => {
    expect(countIndexes(text, 5)).toBe(expected);
  });
});
