// Labs whose pod network or Service proxy is the user's. The plugins are Debian's ptp and host-local.
import { writeFileSync } from "node:fs";
import { describeLab, eventually, Lab } from "./lab.js";

const web = (node: number): string => `
apiVersion: v1
kind: Pod
metadata: { name: web-${node}, labels: { app: web } }
spec: { nodeName: node-${node}, terminationGracePeriodSeconds: 1, containers: [{ name: web, image: "lenj.local/web:1" }] }
`;
const ingressAndPolicy = `
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: deny }
spec: { podSelector: {}, policyTypes: [Ingress, Egress] }
`;

let lab: Lab;
const onNode = (node: number, ...command: string[]): Promise<string> => lab.mustLenj("shell", `node-${node}`, "--", ...command);
const awaitPods = (): Promise<string> => lab.must(["wait", "--for=condition=Ready", "pods", "--all", "--timeout=90s"]);
const ipOf = (pod: string): Promise<string> => lab.must(["get", "pod", pod, "-o", "jsonpath={.status.podIP}"]);
const awaitProxy = (pod: string): Promise<unknown> =>
  eventually(`the API server to reach ${pod}`, async () => {
    const { code } = await lab.kubectl(["get", "--raw", `/api/v1/namespaces/default/pods/${pod}:8080/proxy/`, "--request-timeout=5s"]);
    return code === 0;
  });

function installPlugin(node: number, file: string, subnet: string): Promise<string> {
  const ipam = { type: "host-local", subnet, dataDir: "/run/mine", routes: [{ dst: "0.0.0.0/0" }] };
  const list = JSON.stringify({ cniVersion: "1.0.0", name: "mine", plugins: [{ type: "ptp", ipam }] });
  return onNode(node, "sh", "-c", 'echo "$1" > /run/draft && mv /run/draft "/etc/cni/net.d/$0"', file, list);
}

describeLab("a lab without", () => {
  afterEach(() => lab?.down(), 120_000);

  it("a pod network waits for a plugin, reaches its pods at any address, and leaves routes and policies to it", async () => {
    lab = await Lab.own("--compact", "--nodes=2", "--no-pod-network");
    expect(await lab.mustLenj("status")).toMatch(/node-2 is not Ready: .*cni plugin not initialized.*\[pod-network-missing\]/);
    await lab.apply([web(1), web(2), ingressAndPolicy].join("---"));
    for (const node of [1, 2]) {
      await installPlugin(node, "10-mine.conflist", `192.168.${node}.0/24`);
      await onNode(node, "ip", "route", "add", `192.168.${3 - node}.0/24`, "via", `10.200.1.${3 - node}`);
    }
    await awaitPods();
    expect(await ipOf("web-2")).toMatch(/^192\.168\.2\./);
    await awaitProxy("web-2");
    const reaches = async (url: string): Promise<boolean> =>
      (await lab.kubectl(["exec", "web-1", "--", "wget", "-qO-", "-T", "2", url])).code === 0;
    for (const url of [`http://${await ipOf("web-2")}:8080/`, "http://web.default.svc.cluster.local/", "http://10.200.0.80/"])
      await eventually(`a pod to reach ${url}`, () => reaches(url), 120_000);
    expect(await onNode(1, "ip", "route")).not.toContain("10.244.");
    expect(await onNode(1, "nft", "list", "tables")).not.toMatch(/lenj-(pods|policies)/);
    await lab.mustLenj("partition", "pod/web-2");
    expect(await reaches(`http://${await ipOf("web-2")}:8080/`)).toBe(false);
    expect(await lab.status()).not.toContain("pod-network-missing");
  }, 400_000);

  it("a Service proxy has routes but no rules, and reports a plugin beside its own network", async () => {
    lab = await Lab.own("--compact", "--nodes=2", "--no-service-proxy", "--system-pods");
    expect(await onNode(1, "nft", "list", "tables")).not.toContain("lenj-proxy");
    expect(await onNode(1, "ip", "route")).toMatch(/10\.244\.\d+\.0\/24 via 10\.200\.1\.2/);
    const probe = { name: "api", phases: "before", tcp: "kubernetes.default:443", timeout: "1s" };
    writeFileSync(`${lab.state}/probe.json`, JSON.stringify({ name: "Services", duration: "1s", readyWithin: "3s", probes: [probe] }));
    const experiment = (): ReturnType<Lab["lenj"]> => lab.lenj("experiment", "run", `${lab.state}/probe.json`);
    expect((await experiment()).stdout).toMatch(/Probe api fails before any fault.*INCONCLUSIVE/s);
    const nat = (chain: string, priority: number, rule: string): string =>
      `chain ${chain} { type nat hook ${chain} priority ${priority}; ${rule}; };`;
    const rules =
      nat("prerouting", -100, "ip daddr 10.96.0.1 tcp dport 443 dnat to 10.200.0.21:6443") +
      nat("postrouting", 100, "ct status dnat masquerade");
    await onNode(1, "nft", `table ip mine { ${rules} }`);
    expect(await experiment()).toMatchObject({ code: 0 });
    await installPlugin(1, "20-late.conflist", "10.244.101.0/24");
    await installPlugin(2, "05-early.conflist", "10.244.102.0/24");
    for (const warning of [/on node-1, pods do not use \S+20-late.*--no-pod-network/, /on node-2, new pods use \S+05-early/])
      await eventually(`the warning ${warning}`, async () => warning.test(await lab.status()));
    await lab.apply([web(1), web(2)].join("---"));
    await awaitPods();
    expect([await ipOf("web-1"), await ipOf("web-2")]).toEqual([expect.stringMatching(/^10\.244\.\d\./), "10.244.102.2"]);
    await awaitProxy("web-2");
    expect(await lab.must(["get", "events", "--field-selector=reason=TwoPodNetworks"])).toContain("20-late.conflist");
  }, 400_000);
}, ["cni"]);
