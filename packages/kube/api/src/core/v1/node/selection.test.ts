import type { corev1 } from "@lenj/proto/k8s";
import { matchesRequiredAffinity, tolerates } from "./selection.js";

describe("matchesRequiredAffinity()", () => {
  const term = (key: string, operator: corev1.NodeSelectorOperator, ...values: string[]): corev1.Affinity => ({
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator, values }] }] },
    },
  });
  const node = { name: "n1", labels: { disk: "ssd", cores: "8" } };
  it.each<[string, corev1.NodeSelectorOperator, string[], boolean]>([
    ["disk", "In", ["ssd"], true],
    ["disk", "In", ["hdd"], false],
    ["none", "NotIn", ["x"], true],
    ["disk", "NotIn", ["ssd"], false],
    ["disk", "Exists", [], true],
    ["none", "Exists", [], false],
    ["none", "DoesNotExist", [], true],
    ["cores", "Gt", ["4"], true],
    ["cores", "Lt", ["4"], false],
    ["disk", "Gt", ["4"], false],
    ["cores", "Gt", ["-1"], false],
    ["cores", "Lt", ["9223372036854775807"], true],
    ["cores", "Lt", ["9223372036854775808"], false],
    ["disk", "NotIn", ["a b"], false],
    ["constructor", "Exists", [], false],
  ])("%s %s %j: %s", (key, operator, values, matches) => {
    expect(matchesRequiredAffinity({ affinity: term(key, operator, ...values) }, node)).toBe(matches);
  });
});

describe("tolerates()", () => {
  const taint = { key: "k", value: "v", effect: "NoSchedule" } as const;
  it.each<[corev1.Toleration, boolean]>([
    [{ key: "k", operator: "Equal", value: "v", effect: "NoSchedule" }, true],
    [{ key: "k", value: "v" }, true],
    [{ key: "k", value: "w" }, false],
    [{ key: "k", operator: "Exists" }, true],
    [{ operator: "Exists" }, true],
    [{ value: "v" }, true],
    [{ operator: "Equal", value: "w" }, false],
    [{ key: "k", operator: "Gt", value: "v" }, false],
    [{ key: "k", operator: "Exists", effect: "NoExecute" }, false],
    [{ key: "j", operator: "Exists" }, false],
  ])("%j: %s", (toleration, expected) => expect(tolerates(toleration, taint)).toBe(expected));
});
