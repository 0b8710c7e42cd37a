import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { type PolicyInput, planPolicies } from "./policy-plan.js";
import { systemPeersOf } from "./system-peers.js";

const web: corev1.Pod = {
  metadata: { name: "web", namespace: "shop" },
  spec: { nodeName: "node-1", containers: [] },
  status: { podIP: "10.244.0.2", podIPs: [{ ip: "10.244.0.2" }, { ip: "fd00::2" }] },
};
const base: PolicyInput = {
  policies: [],
  pods: [web],
  nodeName: "node-1",
  namespaces: [{ metadata: { name: "shop" } }, { metadata: { name: "kube-system", labels: { name: "system" } } }],
  systemPeers: systemPeersOf({ dns: ["10.200.0.53"], ingress: ["10.200.0.80", "fd00::80", "10.200.8.0/22"] }),
};

function rulesOf(rule: networkingv1.NetworkPolicyEgressRule, more: Partial<PolicyInput> = {}): readonly string[] | undefined {
  const spec: networkingv1.NetworkPolicySpec = { podSelector: {}, policyTypes: ["Egress"], egress: [rule] };
  return planPolicies({ ...base, ...more, policies: [{ metadata: { namespace: "shop", uid: "p" }, spec }] }).chains.get("egress-p");
}
const labelled = (key: string, value: string) => ({ matchLabels: { [key]: value } });
const named = (name: string) => labelled("kubernetes.io/metadata.name", name);
const [dns, ingress] = [["ip daddr { 10.200.0.53 } accept"], ["ip daddr { 10.200.0.80, 10.200.8.0/22 } accept"]];

it.each<[networkingv1.NetworkPolicyPeer, string[]]>([
  [{ namespaceSelector: named("kube-system"), podSelector: labelled("k8s-app", "kube-dns") }, dns],
  [{ namespaceSelector: named("kube-system") }, dns],
  [{ namespaceSelector: labelled("name", "system") }, dns],
  [{ namespaceSelector: {}, podSelector: labelled("k8s-app", "kube-dns") }, dns],
  [{ namespaceSelector: named("ingress-nginx"), podSelector: labelled("app.kubernetes.io/name", "ingress-nginx") }, ingress],
  [{ namespaceSelector: labelled("app.kubernetes.io/name", "ingress-nginx") }, ingress],
  [{ namespaceSelector: {} }, ["ip daddr { 10.200.0.53, 10.200.0.80, 10.200.8.0/22, 10.244.0.2 } accept"]],
  [{ podSelector: labelled("k8s-app", "kube-dns") }, []],
  [{ namespaceSelector: named("kube-system"), podSelector: labelled("k8s-app", "other") }, []],
])("the peer %j selects %j", (peer, expected) => expect(rulesOf({ to: [peer] })).toEqual(expected));

it("resolves the named ports of cluster DNS and the ingress", () =>
  expect(rulesOf({ ports: [{ port: "dns", protocol: "UDP" }, { port: "dns-tcp" }, { port: "dns" }, { port: "https" }] })).toEqual([
    "ip daddr . udp dport { 10.200.0.53 . 53 } accept",
    "ip daddr . tcp dport { 10.200.0.53 . 53 } accept",
    "ip daddr . tcp dport { 10.200.0.80 . 443 } accept",
    "ip daddr 10.200.8.0/22 tcp dport 443 accept",
  ]));

it("selects the IPv6 address in IPv6 rules", () =>
  expect(rulesOf({ to: [{ namespaceSelector: named("ingress-nginx") }] }, { family: "IPv6" })).toEqual(["ip6 daddr { fd00::80 } accept"]));

it("does not lend its namespace labels to real pods of that namespace", () => {
  const pods = [web, { metadata: { namespace: "ingress-nginx" }, status: { podIP: "10.244.1.2" } }];
  const to = [{ namespaceSelector: labelled("app.kubernetes.io/name", "ingress-nginx") }];
  expect(rulesOf({ to }, { pods, namespaces: [{ metadata: { name: "ingress-nginx" } }] })).toEqual(ingress);
});

it("isolates cluster DNS on every node, once, and except from the health check", () => {
  const coredns = { ...web, metadata: { name: "coredns", namespace: "kube-system" }, status: { podIP: "10.200.0.53" } };
  const policies = [{ metadata: { namespace: "kube-system", uid: "p" }, spec: { podSelector: {}, policyTypes: ["Ingress" as const] } }];
  for (const pods of [[], [coredns]])
    expect([...planPolicies({ ...base, pods, policies, podRanges: ["10.244.0.0/24"] }).chains.values()]).toEqual([
      [],
      ["ip saddr 10.200.0.53 accept", "ip saddr 10.244.0.0 accept", "jump ingress-p", "drop"],
    ]);
  expect(rulesOf({ to: [{ namespaceSelector: named("kube-system") }] }, { pods: [web, coredns] })).toEqual(dns);
});

it("is a peer of ClusterNetworkPolicies too", () => {
  const egress = [{ action: "Accept" as const, to: [{ namespaces: named("kube-system") }] }];
  const { chains } = planPolicies({
    ...base,
    clusterPolicies: [{ spec: { tier: "Admin", priority: 1, subject: { namespaces: {} }, egress } }],
  });
  expect([...chains].find(([name]) => name.startsWith("egress-admin"))?.[1]).toEqual(dns);
});
