import { findBlockingPolicies } from "./policies.js";

const policyOf = (name: string, app: string | undefined, ingress: object[]) => ({
  metadata: { namespace: "shop", name },
  spec: { podSelector: app ? { matchLabels: { app } } : {}, policyTypes: ["Ingress" as const], ingress },
});
const pods = [{ metadata: { namespace: "shop", labels: { app: "web" } } }];
const block = (cidr: string, except?: string[]) => [{ ipBlock: { cidr, except } }];

it.each([
  ["web", {}, false],
  ["web", { from: block("0.0.0.0/0") }, false],
  ["web", { from: block("10.200.0.0/24"), ports: [{ port: 80 }] }, false],
  ["web", { from: block("0.0.0.0/0", ["10.0.0.0/8"]) }, true],
  ["web", { from: block("::/0") }, true],
  ["web", { from: [{ podSelector: {} }] }, true],
  ["web", { ports: [{ port: 9090 }] }, true],
  ["db", { from: block("10.200.0.0/24") }, true],
])("beside a default deny, a policy for %s with the rule %j blocks the load: %s", (app, rule, isBlocked) => {
  const policies = [policyOf("deny", undefined, []), policyOf("allow", app, [rule])];
  expect(findBlockingPolicies(policies, pods).includes("shop/deny")).toBe(isBlocked);
});

it("ignores a policy that selects no pod", () => {
  expect(findBlockingPolicies([policyOf("deny", "db", [])], pods)).toEqual([]);
});
