// What a pod reaches by name, and what reaches a pod by a port of its node.
import { describeLab, eventually, Lab, run } from "./lab.js";

const manifest = `
apiVersion: v1
kind: Service
metadata: { name: alias }
spec: { type: ExternalName, externalName: kubernetes.default.svc.cluster.local }
---
apiVersion: v1
kind: Pod
metadata: { name: web }
spec:
  nodeName: node-1
  containers:
    - name: web
      image: "lenj.local/web:1"
      ports: [{ containerPort: 8080, hostPort: 31080 }]
      readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
`;

const lookUp = `
const { lookup } = require("node:dns/promises");
Promise.all(process.argv.slice(1).map((name) => lookup(name).then(({ address }) => address, ({ code }) => code)))
  .then((answers) => console.log(answers.join(" ")));`;

describeLab("names and ports", () => {
  let lab: Lab;
  const namespace = "names-and-ports";

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.apply(manifest, "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/web", "--timeout=90s"]);
  }, 150_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=false"]), 60_000);

  it("an external name leads to its target's address, and a name that nobody knows does not exist", async () => {
    const exec = ["-n", namespace, "exec", "web", "--", "node", "-e", lookUp, "alias", "no-such-service"];
    await eventually("both answers", async () => (await lab.kubectl(exec)).stdout.trim() === "10.96.0.1 ENOTFOUND");
  }, 60_000);

  it("a node has the kernel keep half-closed connections for an hour", async () => {
    const setting = "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait";
    await eventually("the setting", async () => {
      const { pid } = await lab.process("node-1/proxy");
      return (await run("nsenter", [`--target=${pid}`, "--net", "--", "cat", setting])).stdout === "3600\n";
    });
  }, 60_000);

  it("a host port of the node is the pod's", async () => {
    const exec = ["-n", namespace, "exec", "web", "--", "wget", "-qO-", "-T", "2", "http://10.200.1.1:31080/"];
    await eventually("the pod's answer", async () => (await lab.kubectl(exec)).stdout.includes("web"));
  }, 60_000);
});
