// docs/how-to/system-pods.md, on a compact lab.
import type { corev1 } from "@lenj/proto/k8s";
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

const allowDNS = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: only-dns, namespace: default }
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
          podSelector: { matchLabels: { k8s-app: kube-dns } }
`;

/** Responds to every query with 192.0.2.77. */
const stubServer = `const socket = require("dgram").createSocket("udp4").on("message", (query, peer) => {
  const reply = Buffer.concat([query.subarray(0, query.indexOf(0, 12) + 5), Buffer.from("c00c000100010000003c0004c000024d", "hex")]);
  reply.write("81800001000100000000", 2, "hex");
  socket.send(reply, peer.port, peer.address);
}).bind(5353)`;

describeLab("system pods", () => {
  const reader = new Reader().rootlessIfRequested();
  let lab: Lab;
  const system = (...args: string[]) => lab.must(["-n", "kube-system", ...args]);
  const pods = async (...args: string[]) => (await lab.get<{ items: corev1.Pod[] }>("pods", "-n", "kube-system", ...args)).items;
  const containerOf = async (component: string) => (await pods("-l", `component=${component}`))[0]?.status?.containerStatuses?.[0];
  const untilReady = (count: number) =>
    eventually(`${count} ready pods`, async () => {
      const found = await pods();
      return found.length === count && found.every((pod) => pod.status?.containerStatuses?.[0]?.ready && !pod.metadata?.deletionTimestamp);
    });
  const lookUp = async (name: string) => (await lab.kubectl(["exec", "client", "--", "nslookup", `${name}.`])).stdout;
  const untilResolved = (name: string, expected: string) =>
    eventually(`${name}: ${expected}`, async () => (await lookUp(name)).includes(expected));
  const api = "kubernetes.default.svc.cluster.local";
  const starts = async (name: string) => (await lab.mustLenj("logs", name)).match(/ Started\b|"Started"/g)?.length;

  beforeAll(async () => {
    lab = await reader.bringUp(["lenj up --system-pods"], "--compact --nodes 1");
    await reader.type("export KUBECONFIG=.lenj/kubeconfig");
    await lab.must(["run", "client", "--image=lenj.local/web:1", "--command", "--", "node", "-e", stubServer]);
    await lab.must(["wait", "--for=condition=Ready", "pod/client", "--timeout=90s"]);
  }, 180_000);

  afterAll(() => reader.close(), 60_000);

  it("shows each component with its flags, log and usage", async () => {
    await untilReady(7);
    expect(await reader.type("kubectl get pods -n kube-system")).toMatch(/^etcd-node-1 +1\/1 +Running +0/m);
    expect(await pods("-l", "tier=control-plane")).toHaveLength(4);
    expect(await pods("-l", "k8s-app in (kube-dns,kube-proxy)")).toHaveLength(3);
    expect((await pods("-l", "component=kube-apiserver"))[0]?.spec?.containers?.[0]?.command).toContain("--authorization-mode=Node,RBAC");
    expect(await system("logs", "daemonset/kube-proxy", "--since=1h")).toContain("Synced");
    expect(await system("logs", "etcd-node-1", "--tail=1")).toMatch(/^\{.*lenj-store.*\n$/);
    expect(await system("top", "pod", "etcd-node-1")).toMatch(/\d+m +[1-9]\d*Mi/);
    expect((await lab.kubectl(["-n", "kube-system", "exec", "etcd-node-1", "--", "ls"])).stderr).toContain("it stands for store-1");
    expect((await lab.lenj("pause", "pod/kube-system/etcd-node-1")).stderr).toContain("it stands for store-1");
  }, 90_000);

  it("follows the Corefile, and closes a server block that it cannot follow", async () => {
    await lab.must(["expose", "pod", "client", "--protocol=UDP", "--port=53", "--target-port=5353"]);
    const stub = await lab.must(["get", "service", "client", "-o", "jsonpath={.spec.clusterIP}"]);
    const original = await system("get", "configmap", "coredns", "-o", "jsonpath={.data.Corefile}");
    const edit = (Corefile: string) => system("patch", "configmap", "coredns", "-p", JSON.stringify({ data: { Corefile } }));
    const events = () => reader.type("kubectl events -n kube-system --for configmap/coredns");
    expect(await events()).not.toContain("Warning");
    const lines = `log\nrewrite name api.test ${api}\nhosts {\n192.0.2.1 db.test\nfallthrough\n}`;
    await edit(`${original.replace("errors", lines)}corp.test:53 {\nforward . ${stub}\n}\nclosed.test:53 {\nany\nforward . ${stub}\n}\n`);
    await untilResolved("db.test", "192.0.2.1");
    await untilResolved("api.test", "10.96.0.1\n");
    await untilResolved("www.corp.test", "192.0.2.77");
    await untilResolved("www.closed.test", "SERVFAIL");
    await edit(".:53 {\nforward\n}");
    await eventually(
      "both warnings",
      async () => /line \d+: "any" is not supported/.test(await events()) && /line 2: expected/.test(await events()),
    );
    expect(await lookUp("db.test")).toContain("192.0.2.1");
    await edit(original);
    await untilResolved("db.test", "NXDOMAIN");
  }, 120_000);

  it("restarts only the component of a deleted pod, and none for a mirror pod", async () => {
    const before = (await lab.processes()).map(({ pid }) => pid);
    const [{ containerID } = {}, [mirror]] = [await containerOf("etcd"), await pods("-l", "component=etcd")];
    await lab.apply(allowDNS);
    await system("delete", "pod", "etcd-node-1");
    await system("delete", "pod", "-l", "k8s-app=kube-proxy");
    await reader.type("kubectl rollout restart -n kube-system deployment/coredns");
    await system("rollout", "status", "deployment/coredns", "--timeout=60s");
    await untilReady(7);
    expect((await pods("-l", "component=etcd"))[0]?.metadata?.uid).not.toBe(mirror?.metadata?.uid);
    expect((await containerOf("etcd"))?.containerID).toBe(containerID);
    expect((await lab.processes()).map(({ pid }) => pid)).toEqual(before);
    expect(await Promise.all(["dns-1", "dns-2", "node-1/proxy", "scheduler-1", "node-1/kubelet"].map(starts))).toEqual([2, 2, 2, 1, 1]);
    await untilResolved(api, "10.96.0.1\n");
  }, 120_000);

  it("stops DNS while coredns has no pod, also after a restart of the lab", async () => {
    const untilStopped = () => eventually("DNS to stop", async () => (await lab.status()).includes("cluster DNS is stopped"));
    await reader.type("kubectl scale -n kube-system deployment/coredns --replicas=0");
    await untilReady(5);
    expect(await lookUp(api)).toContain("no servers could be reached");
    expect(await lab.lenj("start", "dns-1")).toMatchObject({ code: 1, stderr: expect.stringContaining("has no pod in kube-system") });
    await reader.type("lenj down", {}, "lenj up");
    await untilStopped();
    await eventually("the restart to show", async () => (await containerOf("etcd"))?.restartCount === 1);
    await reader.type("kubectl scale -n kube-system deployment/coredns --replicas=2");
    await untilReady(7);
    await untilResolved(api, "10.96.0.1\n");
  }, 180_000);

  it("shows a pause, a hold and a kill", async () => {
    const untilScheduler = (expected: object) =>
      eventually(JSON.stringify(expected), async () => {
        const { ready, restartCount, state, lastState } = (await containerOf("kube-scheduler")) ?? {};
        return JSON.stringify([ready, restartCount, state?.waiting?.reason, lastState?.terminated?.exitCode]) === JSON.stringify(expected);
      });
    await lab.mustLenj("pause", "scheduler-1");
    await untilScheduler([false, 1, undefined, 255]);
    await lab.mustLenj("resume", "scheduler-1");
    await reader.type("lenj kill scheduler-1");
    await untilScheduler([true, 2, undefined, 137]);
    expect(await reader.type("kubectl describe pod -n kube-system kube-scheduler-node-1")).toMatch(/Exit Code: +137/);
    const previous = await reader.type("kubectl logs -n kube-system kube-scheduler-node-1 --previous");
    for (const log of [previous, await system("logs", "kube-scheduler-node-1")])
      expect(log.match(/Attempting to acquire/g)).toHaveLength(1);
    await lab.mustLenj("kill", "scheduler-1", "--hold");
    await untilScheduler([false, 2, "Held", 137]);
  }, 120_000);

  it("removes the pods when the option is turned off", async () => {
    await reader.type("lenj down", {}, "lenj up --no-system-pods");
    await untilReady(0);
    await untilResolved(api, "10.96.0.1\n");
  }, 180_000);
});
