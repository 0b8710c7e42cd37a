import type { rbacv1 } from "@lenj/proto/k8s";
import { missingRights } from "./coverage.js";

const rule = (verbs: string, resources: string, about: Partial<rbacv1.PolicyRule> = {}): rbacv1.PolicyRule => ({
  verbs: verbs.split(" "),
  apiGroups: [""],
  resources: resources.split(" "),
  ...about,
});
const paths = (verbs: string, ...nonResourceURLs: string[]): rbacv1.PolicyRule => ({ verbs: verbs.split(" "), nonResourceURLs });

describe("missingRights()", () => {
  it.each<[string, rbacv1.PolicyRule[], rbacv1.PolicyRule[], string[]]>([
    ["the same", [rule("get list", "pods")], [rule("list get", "pods")], []],
    ["rights of several rules together", [rule("get", "pods"), rule("get", "secrets")], [rule("get", "pods secrets")], []],
    [
      "only what is missing, verbs together",
      [rule("get", "pods secrets")],
      [rule("get list watch", "pods secrets")],
      ['{APIGroups:[""], Resources:["pods"], Verbs:["list" "watch"]}', '{APIGroups:[""], Resources:["secrets"], Verbs:["list" "watch"]}'],
    ],
    ["everything by *", [rule("*", "*", { apiGroups: ["*"] })], [rule("*", "*", { apiGroups: ["*"] }), rule("get", "pods/log")], []],
    ["* by many verbs", [rule("get list", "pods")], [rule("*", "pods")], ['{APIGroups:[""], Resources:["pods"], Verbs:["*"]}']],
    ["a subresource by its wildcard", [rule("update", "*/scale")], [rule("update", "deployments/scale */scale")], []],
    [
      "a subresource by its resource",
      [rule("get", "pods")],
      [rule("get", "pods/log")],
      ['{APIGroups:[""], Resources:["pods/log"], Verbs:["get"]}'],
    ],
    [
      "all names by some, be one of them empty",
      [rule("get", "pods", { resourceNames: ["a", ""] })],
      [rule("get", "pods"), rule("get", "pods", { resourceNames: ["a", "b"] })],
      ['{APIGroups:[""], Resources:["pods"], ResourceNames:["b"], Verbs:["get"]}', '{APIGroups:[""], Resources:["pods"], Verbs:["get"]}'],
    ],
    [
      "paths",
      [paths("get", "/a/*", "/b")],
      [paths("get", "/a/x", "/a/*", "/b"), paths("get post", "/c")],
      ['{NonResourceURLs:["/c"], Verbs:["get"]}', '{NonResourceURLs:["/c"], Verbs:["post"]}'],
    ],
    ["paths by resources", [rule("*", "*", { apiGroups: ["*"] })], [paths("get", "/c")], ['{NonResourceURLs:["/c"], Verbs:["get"]}']],
  ])("tells %s", (_what, held, wanted, missing) => {
    expect(missingRights(held, wanted)).toEqual(missing);
  });
});
