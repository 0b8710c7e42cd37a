import type { rbacv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { RBACAuthorizer } from "../auth/rbac/authorizer.js";
import { testWrite, type WriteFacts } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { rbacEscalation } from "./rbac-escalation.js";

const group = "rbac.authorization.k8s.io";
const user = { username: "alice", groups: ["dev"] };
const readPods: rbacv1.PolicyRule = { verbs: ["get", "list"], apiGroups: [""], resources: ["pods"] };
const all: rbacv1.PolicyRule = { verbs: ["*"], apiGroups: ["*"], resources: ["*"] };
const allPaths: rbacv1.PolicyRule = { verbs: ["*"], nonResourceURLs: ["*"] };
const may = (verb: string, resource: string, ...resourceNames: string[]): rbacv1.PolicyRule => ({
  verbs: [verb],
  apiGroups: [group],
  resources: [resource],
  ...(resourceNames.length > 0 && { resourceNames }),
});

/** Alice holds `rules`. */
async function write(rules: readonly rbacv1.PolicyRule[], facts: WriteFacts & { nameOfRequest?: string }): Promise<void> {
  const reader = new MemoryReader();
  const role = (name: string, held: readonly rbacv1.PolicyRule[]): KubeObject =>
    ({ metadata: { name }, rules: held }) as unknown as KubeObject;
  reader.put({ group, resource: "clusterroles" }, role("own", rules), role("admin", [all]));
  reader.put({ group, resource: "clusterrolebindings" }, {
    metadata: { name: "b" },
    roleRef: { kind: "ClusterRole", name: "own" },
    subjects: [{ kind: "User", name: "alice" }],
  } as unknown as KubeObject);
  const authorizer = new RBACAuthorizer(reader);
  const tolerationSeconds = { notReady: 300, unreachable: 300 };
  const plugin = rbacEscalation({ reader, authorizer, tolerationSeconds, enabled: [], disabled: [] });
  await plugin.validate?.({ ...testWrite({ user, ...facts }), nameOfRequest: facts.nameOfRequest ?? "" });
  plugin.close();
  authorizer.close();
}

const role = (rules: rbacv1.PolicyRule[], about: object = {}): WriteFacts => ({
  of: `${group}/clusterroles`,
  object: { metadata: { name: "r" }, rules, ...about },
});
const bindingTo = (name: string): WriteFacts => ({
  of: `${group}/clusterrolebindings`,
  object: { metadata: { name: "n" }, roleRef: { kind: "ClusterRole", name } },
});
const aggregated = role([], { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { a: "b" } }] } });
const change = (before: object, after: object): WriteFacts => ({
  operation: "UPDATE",
  of: `${group}/clusterroles`,
  old: { metadata: { name: "r" }, rules: [all], ...before },
  object: { metadata: { name: "r" }, rules: [all], ...after },
});

describe("rights through roles and bindings", () => {
  it.each<[string, rbacv1.PolicyRule[], WriteFacts & { nameOfRequest?: string }]>([
    ["what one has", [readPods], role([{ ...readPods, verbs: ["get"] }])],
    ["what one may escalate to", [may("escalate", "clusterroles")], role([all])],
    ["what one may escalate to in a role of that name", [may("escalate", "clusterroles", "r")], { ...role([all]), nameOfRequest: "r" }],
    ["a role that one may bind", [may("bind", "clusterroles", "admin")], bindingTo("admin")],
    ["a role to come that one may bind", [may("bind", "clusterroles")], bindingTo("missing")],
    ["one's own role", [readPods], bindingTo("own")],
    ["parts that nobody knows yet, with all rights", [all, allPaths], aggregated],
    ["anything as a master", [], { ...role([all]), user: { username: "root", groups: ["system:masters"] } }],
    ["no more than before, for the object to end", [], change({}, { metadata: { name: "r", finalizers: ["a/b"] } })],
  ])("can be given: %s", async (_what, rules, facts) => {
    await expect(write(rules, facts)).resolves.toBeUndefined();
  });

  const lacking = 'user "alice" (groups=["dev"]) is attempting to grant RBAC permissions not currently held:\n';
  it.each<[string, rbacv1.PolicyRule[], WriteFacts, string]>([
    [
      "other verbs",
      [readPods],
      role([{ ...readPods, verbs: ["get", "delete"] }]),
      `${lacking}{APIGroups:[""], Resources:["pods"], Verbs:["delete"]}`,
    ],
    ["another's role", [readPods], bindingTo("admin"), `${lacking}{APIGroups:["*"], Resources:["*"], Verbs:["*"]}`],
    ["a role to come", [readPods], bindingTo("missing"), 'clusterrolebindings.rbac.authorization.k8s.io "missing" not found'],
    ["a role of a name, by making one", [may("escalate", "clusterroles", "r")], role([all]), lacking],
    ["parts that nobody knows yet", [readPods], aggregated, "must have cluster-admin privileges to use the aggregationRule"],
    [
      "the end of such parts",
      [readPods],
      change({ aggregationRule: { clusterRoleSelectors: [{}] } }, { rules: [] }),
      "must have cluster-admin privileges",
    ],
    ["a label that makes it part of another role", [], change({}, { metadata: { name: "r", labels: { a: "b" } } }), lacking],
  ])("cannot be given: %s", async (_what, rules, facts, message) => {
    await expect(write(rules, facts)).rejects.toMatchObject({ status: { message: expect.stringContaining(message) } });
  });
});
