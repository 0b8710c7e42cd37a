import { describeFields, describeWorkload } from "./observations.js";

const pod = { kind: "Pod", metadata: { name: "a", labels: { app: "api" } }, spec: { containers: [{ image: "web:1" }] } };
const node = { kind: "Node", metadata: { name: "n" } };

it.each([
  ['object.metadata.labels.tier == "backend"', "In pod/a, metadata.labels.tier is not set."],
  ['object.spec.containers[0].image.endsWith(":2")', 'In pod/a, spec.containers[0].image is "web:1".'],
  ["objects[1].?spec.?unschedulable.orValue(false)", "In node/n, spec.unschedulable is not set."],
  ['object.spec.containers.exists(c, c.image == "web:2")', 'In pod/a, spec.containers[*].image is "web:1".'],
  ["size(objects) == 3", "Found pod/a, node/n."],
])("says what %s has read", (expression, text) => {
  expect(describeFields(expression, pod, [pod, node])).toBe(text);
});

it("gives the counts of a workload", () => {
  const web = { kind: "Deployment", metadata: { name: "web" }, spec: { replicas: 2 }, status: { replicas: 3, updatedReplicas: 1 } };
  expect([describeWorkload(web, 3), describeWorkload(web, 2)]).toEqual([
    "deployment/web is scaled to 2. Expected at least 3.",
    "deployment/web has 3 pods, of which 1 up to date, and 0 available. Expected 2 of each.",
  ]);
});

it("gives each condition with its status", () => {
  const conditions = [
    { type: "A", status: "True" },
    { type: "B", status: "False", reason: "Why" },
  ];
  const object = { ...node, status: { conditions } };
  expect(describeFields('object.status.conditions.exists(c, c.type == "B" && c.status == "True")', object, [object])).toBe(
    "In node/n, the conditions are A=True, B=False (Why).",
  );
});
