// A node loses its power under requests: its work moves; it comes back: clean.
import { describeLab, eventually, Lab, run } from "./lab.js";

interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: { readonly phase: string; readonly podIP?: string };
}

const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: moving }
spec:
  replicas: 3
  selector: { matchLabels: { app: moving } }
  template:
    metadata: { labels: { app: moving } }
    spec:
      tolerations:
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 2 }
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 2 }
      containers:
        - name: web
          image: lenj.local/web:1
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: moving }
spec: { selector: { app: moving }, ports: [{ port: 80, targetPort: 8080 }] }
`;

/** Asks the Service ten times a second, and writes when it asked and the status of the answer, or why none came. */
const client = `
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  nodeName: node-1
  containers:
    - name: client
      image: lenj.local/web:1
      command: ["node", "-e"]
      args:
        - |
          process.on("SIGTERM", () => process.exit(0));
          setInterval(() => {
            const atMs = Date.now();
            const tell = (outcome) => console.log(atMs + " " + outcome);
            require("node:http").get({ host: process.env.MOVING_SERVICE_HOST, agent: false, signal: AbortSignal.timeout(5000) },
              (answer) => tell(answer.resume().statusCode)).on("error", (error) => tell(error.code));
          }, 100);
`;

describeLab("a node without power", () => {
  let lab: Lab;
  const namespace = "power";
  const node = "node-2";

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(async () => {
    await lab?.lenj("power", "on", node);
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 90_000);

  const pods = async (): Promise<Pod[]> => (await lab.get<{ items: Pod[] }>("pods", "-n", namespace, "-l", "app=moving")).items;

  const requests = async (): Promise<{ atMs: number; outcome: string }[]> =>
    [...(await lab.must(["-n", namespace, "logs", "client"])).matchAll(/^(\d+) (\S+)$/gm)].map(([, atMs, outcome = ""]) => ({
      atMs: Number(atMs),
      outcome,
    }));

  it("fails requests only until its endpoints are gone, and has its pods recreated elsewhere; powered on it is Ready again without orphans", async () => {
    await lab.apply(manifest, "-n", namespace);
    await lab.must(["-n", namespace, "wait", "--for=condition=Available", "deployment/moving", "--timeout=90s"]);
    const onNode = (await pods()).filter((pod) => pod.spec.nodeName === node).map((pod) => pod.metadata.name);
    expect(onNode.length).toBeGreaterThan(0);

    await lab.apply(client, "-n", namespace);
    const servedMs = await eventually("ten answers in a row", async () => {
      const last = (await requests()).slice(-10);
      return last.length === 10 && last.every(({ outcome }) => outcome === "200") && Math.max(...last.map(({ atMs }) => atMs));
    });

    const offMs = Date.now();
    await lab.mustLenj("power", "off", node);
    await lab.must(["wait", "--for=condition=Ready=Unknown", `node/${node}`, "--timeout=90s"]);
    await eventually("endpoints on the node to go", async () => {
      const { items } = await lab.get<{ items: { endpoints?: { nodeName: string; conditions: { ready: boolean } }[] }[] }>(
        "endpointslices",
        "-n",
        namespace,
        "-l",
        "kubernetes.io/service-name=moving",
      );
      return items.flatMap((slice) => slice.endpoints ?? []).every((endpoint) => endpoint.nodeName !== node || !endpoint.conditions.ready);
    });
    await eventually(
      "three pods that run on other nodes",
      async () =>
        (await pods()).filter(
          (pod) => pod.spec.nodeName !== node && pod.status.phase === "Running" && pod.metadata.deletionTimestamp === undefined,
        ).length === 3,
      120_000,
    );

    const { pid } = await lab.process("node-1/proxy");
    const lost = (await pods()).filter((pod) => onNode.includes(pod.metadata.name)).map((pod) => pod.status.podIP);
    await eventually("the client's node to have no rule for them", async () => {
      const { code, stdout } = await run("nsenter", [`--target=${pid}`, "--net", "--", "nft", "list", "table", "ip", "lenj-proxy"]);
      return code === 0 && !(stdout.match(/\d+(\.\d+){3}/g) ?? []).some((address) => lost.includes(address));
    });
    const goneMs = Date.now();

    await lab.mustLenj("power", "on", node);
    await lab.must(["wait", "--for=condition=Ready", `node/${node}`, "--timeout=90s"]);
    await eventually("the orphans to be gone", async () => (await pods()).every((pod) => !onNode.includes(pod.metadata.name)), 90_000);

    // Each failure is a request that was sent to a dead pod: it was on its way, or made while that was still an endpoint.
    const all = await eventually("requests after it", async () => {
      const found = (await requests()).filter(({ atMs }) => atMs > servedMs);
      return found.some(({ atMs }) => atMs > goneMs + 6_000) && found;
    });
    const failed = all.filter(({ outcome }) => outcome !== "200");
    const isExplained = ({ atMs, outcome }: (typeof all)[number]): boolean =>
      atMs > offMs - 5_000 && atMs < goneMs && ["ABORT_ERR", "EHOSTUNREACH", "ENETUNREACH", "ECONNRESET"].includes(outcome);
    expect(failed.filter((request) => !isExplained(request))).toEqual([]);
    expect(failed.length).toBeGreaterThan(0);
    // The other nodes' pods went on answering meanwhile.
    expect(all.filter(({ atMs }) => atMs > offMs && atMs < goneMs).length).toBeGreaterThan(failed.length);
  }, 400_000);
});
