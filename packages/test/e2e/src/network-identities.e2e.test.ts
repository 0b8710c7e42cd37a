// NetworkPolicies select cluster DNS and the ingress proxy by the namespaces and labels that their pods have in other clusters.
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";

const namespace = "network-identities";
const host = "identities.localhost";
const manifest = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec: { terminationGracePeriodSeconds: 1, containers: [{ name: web, image: "lenj.local/web:1" }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules: [{ host: ${host}, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }]
`;
const peer = (name: string, labels: string): string =>
  `{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ${name} } }, podSelector: { matchLabels: { ${labels} } } }`;
const policy = (rules: string): string => `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: only }
spec: { podSelector: {}, policyTypes: [Ingress, Egress], ${rules} }
`;
const resolve = `new (require("dns").Resolver)({ timeout: 1000, tries: 1 })
  .resolve4("kubernetes.default.svc.cluster.local", (error, found) => console.log(error?.code ?? found[0]))`;

describeLab("behind a default-deny NetworkPolicy", () => {
  let lab: Lab;
  const inPod = (...command: string[]): Promise<string> => lab.must(["-n", namespace, "exec", "web", "--", ...command]);

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.apply(manifest, "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/web", "--timeout=90s"]);
  }, 180_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=false"]), 60_000);

  function ingressStatus(): Promise<number | undefined> {
    const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: [number, number] } };
    return new Promise((done) => {
      const options = { host: "127.0.0.1", port: ports.ingress[0], headers: { host }, agent: false };
      get(options, (message) => done(message.resume().statusCode)).on("error", () => done(undefined));
    });
  }

  it("DNS, its metrics and the Ingress work once the usual selectors allow them", async () => {
    await lab.apply(policy(""), "-n", namespace);
    await eventually("DNS to be blocked", async () => (await inPod("node", "-e", resolve)) === "ETIMEOUT\n");
    await eventually("the ingress to be blocked", async () => (await ingressStatus()) === 502, 120_000);

    const ports = "[{ port: dns, protocol: UDP }, { port: 9153 }]";
    const egress = `egress: [{ to: [${peer("kube-system", "k8s-app: kube-dns")}], ports: ${ports} }]`;
    const ingress = `ingress: [{ from: [${peer("ingress-nginx", "app.kubernetes.io/name: ingress-nginx")}] }]`;
    await lab.apply(policy(`${egress}, ${ingress}`), "-n", namespace);
    await eventually("DNS to work", async () => (await inPod("node", "-e", resolve)) === "10.96.0.1\n");
    await eventually("the ingress to work", async () => (await ingressStatus()) === 200);
    const path = "{.subsets[0].addresses[0].ip}:{.subsets[0].ports[?(@.name=='metrics')].port}";
    const endpoint = await lab.must(["-n", "kube-system", "get", "endpoints", "kube-dns", "-o", `jsonpath=${path}`]);
    for (const target of [endpoint, "kube-dns.kube-system:9153"])
      expect(await inPod("wget", "-qO-", `http://${target}/metrics`)).toContain("coredns_dns_requests_total");
    await eventually("the lab to be ready beside the policy", async () => (await lab.lenj("status")).code === 0);
  }, 300_000);

  it("DNS is blocked by a policy in kube-system, as its pods would be", async () => {
    const others = `{ namespaceSelector: { matchExpressions: [{ key: kubernetes.io/metadata.name, operator: NotIn, values: [${namespace}] }] } }`;
    await lab.apply(policy(`ingress: [{ from: [${others}] }], egress: [{}]`), "-n", "kube-system");
    try {
      await eventually("DNS to be blocked", async () => (await inPod("node", "-e", resolve)) === "ETIMEOUT\n");
    } finally {
      await lab.must(["-n", "kube-system", "delete", "networkpolicy", "only"]);
    }
    await eventually("DNS to work", async () => (await inPod("node", "-e", resolve)) === "10.96.0.1\n");
  }, 300_000);
});
