import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { planPolicies } from "./policy-plan.js";
import { keepPolicyPartOfPod } from "./policy-pods.js";

const pod = (
  name: string,
  podIP: string,
  over: Partial<corev1.PodSpec & { phase: corev1.PodPhase; namespace: string }> = {},
): corev1.Pod => {
  const { phase = "Running", namespace = "shop", ...spec } = over;
  return keepPolicyPartOfPod({
    metadata: { name, namespace, labels: { app: name } },
    spec: { nodeName: "node-1", containers: [{ name: "c", ports: [{ name: "http", containerPort: 8080 }] }], ...spec },
    status: { phase, podIP },
  });
};
const policy = (name: string, spec: networkingv1.NetworkPolicySpec): networkingv1.NetworkPolicy => ({
  metadata: { name, namespace: "shop", uid: name },
  spec: { podSelector: {}, policyTypes: ["Ingress"], ...spec },
});
const namespaces = ["shop", "bank"].map((name) => ({ metadata: { name, labels: { team: name } } }));
const plan = (policies: networkingv1.NetworkPolicy[], pods: corev1.Pod[]) =>
  planPolicies({ policies, pods, namespaces, nodeName: "node-1" });

describe("planPolicies()", () => {
  const web = pod("web", "10.244.0.2");
  const db = pod("db", "10.244.1.3", { nodeName: "node-2" });
  const teller = pod("teller", "10.244.1.4", { namespace: "bank", nodeName: "node-2" });

  it("does nothing to pods that no policy selects, nor for pods of other nodes", () => {
    expect(plan([], [web]).chains.size).toBe(0);
    expect(plan([policy("deny", {})], [db]).chains.size).toBe(0);
  });

  it("drops what no policy allows, and lets a pod reach itself", () => {
    const { chains, elements } = plan([policy("deny", { policyTypes: ["Ingress", "Egress"] })], [web]);
    expect(chains.get("ingress-of-10.244.0.2")).toEqual(["ip saddr 10.244.0.2 accept", "jump ingress-deny", "drop"]);
    expect(chains.get("egress-of-10.244.0.2")).toEqual(["ip daddr 10.244.0.2 accept", "jump egress-deny", "drop"]);
    expect([...(elements.get("ingress-pods") ?? [])]).toEqual(["10.244.0.2 : jump ingress-of-10.244.0.2"]);
  });

  it("allows any of the peers on any of the ports; no list allows all", () => {
    const from = [
      { podSelector: { matchLabels: { app: "db" } } },
      { namespaceSelector: { matchLabels: { team: "bank" } }, podSelector: {} },
    ];
    const ports: networkingv1.NetworkPolicyPort[] = [{ port: 80 }, { protocol: "UDP", port: 90, endPort: 99 }, { port: "http" }];
    const { chains } = plan([policy("a", { ingress: [{ from, ports }] }), policy("b", { ingress: [{}] })], [web, db, teller]);
    expect(chains.get("ingress-a")).toEqual([
      "ip saddr { 10.244.1.3 } tcp dport 80 accept",
      "ip saddr { 10.244.1.3 } udp dport 90-99 accept",
      "ip saddr { 10.244.1.3 } ip daddr . tcp dport { 10.244.0.2 . 8080 } accept",
      "ip saddr { 10.244.1.4 } tcp dport 80 accept",
      "ip saddr { 10.244.1.4 } udp dport 90-99 accept",
      "ip saddr { 10.244.1.4 } ip daddr . tcp dport { 10.244.0.2 . 8080 } accept",
    ]);
    expect(chains.get("ingress-b")).toEqual(["accept"]);
    expect(chains.get("ingress-of-10.244.0.2")).toEqual(["ip saddr 10.244.0.2 accept", "jump ingress-a", "jump ingress-b", "drop"]);
  });

  it("knows blocks of addresses, and the ports of those that a pod connects to", () => {
    const to = [{ ipBlock: { cidr: "10.0.0.0/8", except: ["10.96.0.0/16"] } }, { ipBlock: { cidr: "fd00::/8" } }, { podSelector: {} }];
    const egress = policy("a", { policyTypes: ["Egress"], egress: [{ to, ports: [{ port: "http" }] }] });
    expect(plan([egress], [web, db]).chains.get("egress-a")).toEqual([
      "ip daddr 10.0.0.0/8 ip daddr != { 10.96.0.0/16 } ip daddr . tcp dport { 10.244.0.2 . 8080, 10.244.1.3 . 8080 } accept",
      "ip daddr { 10.244.0.2, 10.244.1.3 } ip daddr . tcp dport { 10.244.0.2 . 8080, 10.244.1.3 . 8080 } accept",
    ]);
  });

  it("leaves out pods that have ended and those on the node's network", () => {
    const { chains } = plan(
      [policy("a", { ingress: [{ from: [{ podSelector: {} }] }] })],
      [web, pod("done", "10.244.0.9", { phase: "Succeeded" }), pod("host", "10.200.1.1", { hostNetwork: true })],
    );
    expect([...chains.keys()]).toEqual(["ingress-a", "ingress-of-10.244.0.2"]);
    expect(chains.get("ingress-a")).toEqual(["ip saddr { 10.244.0.2 } accept"]);
  });

  it("holds the addresses of the other family to the same policies", () => {
    const dual = (name: string, ipv4: string, ipv6: string): corev1.Pod => {
      const { status, ...rest } = pod(name, ipv4);
      return { ...rest, status: { ...status, podIPs: [{ ip: ipv4 }, { ip: ipv6 }] } };
    };
    const from = [{ ipBlock: { cidr: "fd00::/8", except: ["fd00:1::/32"] } }, { ipBlock: { cidr: "10.0.0.0/8" } }, { podSelector: {} }];
    const { chains, elements } = planPolicies({
      policies: [policy("a", { ingress: [{ from, ports: [{ port: "http" }] }] })],
      namespaces,
      nodeName: "node-1",
      family: "IPv6",
      pods: [dual("web", "10.244.0.2", "fd00::2"), db],
    });
    expect(chains.get("ingress-a")).toEqual([
      "ip6 saddr fd00::/8 ip6 saddr != { fd00:1::/32 } ip6 daddr . tcp dport { fd00::2 . 8080 } accept",
      "ip6 saddr { fd00::2 } ip6 daddr . tcp dport { fd00::2 . 8080 } accept",
    ]);
    expect([...(elements.get("ingress-pods") ?? [])]).toEqual(["fd00::2 : jump ingress-of-fd00__2"]);
  });
});

it("does not hold back the network address of the node's range", () => {
  const policies = [{ spec: { podSelector: {}, policyTypes: ["Egress" as const] } }];
  const { elements } = planPolicies({ policies, namespaces: [], pods: [], nodeName: "n", podRanges: ["10.244.1.0/24"] });
  expect(elements.get("known-pods")).toEqual(new Set(["10.244.1.0"]));
});
