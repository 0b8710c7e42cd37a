import { readManifests } from "@lenj/client/manifests";
import type { Access } from "../testbed.js";
import { reportPermissions } from "./permissions.js";

const setup = readManifests(`
kind: ClusterRole
metadata: { name: all }
aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: all } }] }
---
kind: ClusterRole
metadata: { name: part, labels: { part: all } }
rules:
  - { apiGroups: [apps], resources: [deployments], verbs: [list, watch, create, delete] }
  - { apiGroups: [""], resources: [secrets, pods, pods/finalizers], verbs: ["*"] }
---
kind: RoleBinding
metadata: { name: all, namespace: own }
roleRef: { kind: ClusterRole, name: all }
subjects: [{ kind: ServiceAccount, name: operator }]
`);
const access = (verb: string, more: Partial<Access> = {}): Access => ({
  verb,
  group: "apps",
  resource: "deployments",
  namespace: "own",
  name: "",
  isDenied: false,
  ...more,
});

it("reports what the roles lack and what no request needed, but not a refusal by admission", () => {
  const accesses = [
    access("watch"),
    access("create", { isDenied: true }),
    access("get", { group: "", resource: "pods" }),
    access("list", { namespace: "", isDenied: true }),
  ];
  expect(reportPermissions({ setup, serviceAccount: { namespace: "own", name: "operator" } }, accesses)).toEqual({
    missing: ["list apps/deployments in the whole cluster"],
    unused: ["* secrets", "delete apps/deployments"],
  });
  expect(reportPermissions({ setup }, accesses)).toBeUndefined();
});
