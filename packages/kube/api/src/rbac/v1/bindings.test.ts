import { formatFieldError } from "@lenj/apimachinery";
import { validateBinding } from "./bindings.js";

it.each<[object, string[]]>([
  [{ kind: "ServiceAccount", name: "a.b", namespace: "n" }, []],
  [{ kind: "ServiceAccount", name: "a" }, ["subjects[0].namespace: Required value"]],
  [{ kind: "ServiceAccount", name: "A B", namespace: "n" }, ['subjects[0].name: Invalid value: "A B": a lowercase RFC 1123 subdomain']],
  [{ kind: "User", apiGroup: "rbac.authorization.k8s.io", name: "A B" }, []],
])("a binding to %j", (subject, messages) => {
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };
  const errors = validateBinding({ roleRef, subjects: [subject as { kind: string; name: string }] }, { namespaced: false });
  expect(errors.map((error) => formatFieldError(error).replace(/ must consist.*/, ""))).toEqual(messages);
});
