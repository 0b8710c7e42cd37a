import type { AuthorizerAttributes } from "../ports.js";
import { abacAuthorizer } from "./abac.js";

const versioned = (spec: object): string =>
  JSON.stringify({ apiVersion: "abac.authorization.kubernetes.io/v1beta1", kind: "Policy", spec });
const authorizer = abacAuthorizer(
  [
    "# a comment",
    versioned({ user: "ann", namespace: "a", resource: "pods", readonly: true }),
    versioned({ user: "*", nonResourcePath: "/version*" }),
    JSON.stringify({ user: "root" }),
  ].join("\n"),
);
const pods = { verb: "get", isResourceRequest: true, apiGroup: "", apiVersion: "v1", resource: "pods", subresource: "", namespace: "a" };

it.each<[string, Partial<AuthorizerAttributes>, string]>([
  ["ann", {}, "allow"],
  ["ann", { verb: "create" }, "noOpinion"],
  ["ann", { namespace: "b" }, "noOpinion"],
  ["ann", { apiGroup: "metrics.k8s.io" }, "noOpinion"],
  ["bob", {}, "noOpinion"],
  ["bob", { isResourceRequest: false, path: "/version/" }, "allow"],
  ["root", { verb: "delete", apiGroup: "apps", namespace: "" }, "allow"],
])("decides for %s and %j: %s", (username, request, decision) => {
  const user = { username, groups: ["system:authenticated"] };
  expect(authorizer.authorize({ ...pods, name: "", path: "", user, ...request }, new AbortController().signal)).toMatchObject({ decision });
});
