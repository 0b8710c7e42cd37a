import { findViolations } from "./permissions.js";

const rule = (verbs: string, resource: string, group = "", name?: string) => ({
  verbs: verbs.split(","),
  apiGroups: [group],
  resources: [resource],
  resourceNames: name ? [name] : [],
});
const permissions = [
  { verbs: ["get", "patch"], group: "apps", resource: "deployments", name: "web" },
  { verbs: ["*"], group: "", resource: "pods/exec", name: "*" },
];

it.each([
  [rule("get,patch", "deployments", "apps", "web"), [], ["get, patch deployments.apps web"]],
  [rule("get,update", "deployments", "apps", "web"), ["update deployments.apps web"], ["get deployments.apps web"]],
  [rule("get", "deployments", "apps"), ["get deployments.apps"], ["get deployments.apps"]],
  [rule("*", "deployments", "apps", "web"), ["* deployments.apps web"], ["* deployments.apps web"]],
  [rule("create", "*/exec"), ["create */exec"], ["create */exec"]],
  [rule("get", "*", "*"), ["get *.*"], ["get *.*"]],
  [rule("create", "pods"), ["create pods"], []],
  [rule("create", "selfsubjectaccessreviews", "authorization.k8s.io"), [], []],
])("%j violates `only` with %j, and `never` with %j", (granted, only, never) => {
  expect([true, false].map((isExhaustive) => findViolations([granted], { permissions, isExhaustive }, true))).toEqual([only, never]);
});

it("allows nothing in another namespace", () => {
  expect(findViolations([rule("get", "deployments", "apps", "web")], { permissions, isExhaustive: true }, false)).toHaveLength(1);
});
