import { changeOf, isClusterObject } from "./cluster-events.js";

it("tells a step of a rollout with its reason, and the namespace where it is not the usual one", () => {
  const involvedObject = { kind: "Deployment", namespace: "shop", name: "web" };
  const change = changeOf({
    metadata: {},
    involvedObject,
    reason: "ScalingReplicaSet",
    message: "Scaled up replica set web-5c to 2 from 1",
  });
  expect(change).toEqual({
    code: "object-changed",
    namespace: "shop",
    subject: "deployment/web",
    text: "scaled up replica set web-5c to 2 from 1 (namespace shop)",
  });
  expect([change.subject, "node-1/kubelet"].map(isClusterObject)).toEqual([true, false]);
});

it("says the same of every pod that has to go with its node, or not after all", () => {
  const told = (name: string, message: string): string =>
    changeOf({ metadata: {}, involvedObject: { kind: "Pod", name }, reason: "TaintManagerEviction", message }).text;
  expect([told("a", "Marking for deletion Pod default/a"), told("b", "Marking for deletion Pod default/b")]).toEqual([
    "is being evicted from its node",
    "is being evicted from its node",
  ]);
  expect(told("a", "Cancelling deletion of Pod default/a")).toBe("stays on its node");
});
