// A rolling update under continuous requests: nobody notices, whichever way the requests come in.
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";

const balancer = "10.200.64.99";
const host = "steady.example.com";

const manifest = (version: number): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: steady }
spec:
  replicas: 3
  strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  selector: { matchLabels: { app: steady } }
  template:
    metadata: { labels: { app: steady } }
    spec:
      terminationGracePeriodSeconds: 15
      containers:
        - name: web
          image: lenj.local/web:${version}
          ports: [{ containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
---
apiVersion: v1
kind: Service
metadata: { name: steady }
spec: { type: LoadBalancer, loadBalancerIP: ${balancer}, selector: { app: steady }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: steady }
spec:
  rules:
    - host: ${host}
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: steady, port: { number: 80 } } } }] }
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  containers:
    - name: client
      image: lenj.local/web:1
      command: ["node", "-e"]
      args:
        - |
          let sent = 0, failed = 0; const versions = new Set();
          const ask = () => fetch(sent % 2 ? "http://steady/" : "http://${balancer}/", { headers: { connection: "close" }, signal: AbortSignal.timeout(3000) })
            .then((r) => r.text()).then((t) => versions.add(/version (\\d)/.exec(t)[1]))
            .catch((e) => { failed++; console.log("FAILED " + (e.cause?.code ?? e.message)); })
            .finally(() => { sent++; if (sent % 20 === 0) console.log("sent " + sent + " failed " + failed + " versions " + [...versions].sort()); setTimeout(ask, 20); });
          setTimeout(ask, 0);
`;

/** From the machine, by the Ingress: what each answer was, until it is stopped. */
function askFromOutside(port: number): { readonly answers: string[]; stop(): void } {
  const answers: string[] = [];
  let isStopped = false;
  const ask = (): void => {
    const note = (answer: string): void => {
      answers.push(answer);
      if (!isStopped) setTimeout(ask, 20);
    };
    const outgoing = request({ host: "127.0.0.1", port, headers: { host } }, (message) => {
      message.resume().once("end", () => note(String(message.statusCode)));
    });
    outgoing.once("error", (error) => note(error.message)).end();
  };
  ask();
  return {
    answers,
    stop: () => {
      isStopped = true;
    },
  };
}

describeLab("a rolling update", () => {
  let lab: Lab;
  const namespace = "rollout";

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=false"]), 60_000);

  it("fails no request", async () => {
    await lab.apply(manifest(1), "-n", namespace);
    await lab.must(["-n", namespace, "rollout", "status", "deployment/steady", "--timeout=90s"]);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/client", "--timeout=60s"]);
    const report = async (): Promise<RegExpMatchArray> => {
      const lines = await lab.must(["-n", namespace, "logs", "client", "--tail=200"]);
      return [...lines.matchAll(/sent (\d+) failed (\d+) versions (\S+)/g)].at(-1) ?? Promise.reject(new Error("no report yet"));
    };
    // The client may have been quicker than its node's first rules for the new Service.
    const start = await eventually("the first requests", report);
    const before = Number(start[1]);
    const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: [number, number] } };
    await eventually("the Ingress's address", async () => {
      const { status } = await lab.get<{ status: { loadBalancer?: { ingress?: object[] } } }>("ingress", "steady", "-n", namespace);
      return status.loadBalancer?.ingress?.length === 1;
    });
    const outside = askFromOutside(ports.ingress[0]);
    await lab.must(["-n", namespace, "set", "image", "deployment/steady", "web=lenj.local/web:2"]);
    await lab.must(["-n", namespace, "rollout", "status", "deployment/steady", "--timeout=120s"]);
    const after = await eventually("requests answered by the new version", async () => {
      const found = await report();
      return Number(found[1]) > before + 100 && found[3]?.includes("2") === true ? found : undefined;
    });
    // Each request follows the last, so they cover the whole rollout at any speed.
    await eventually("many requests from outside", () => outside.answers.length > 50).finally(() => outside.stop());
    expect(new Set(outside.answers)).toEqual(new Set(["200"]));
    const failures = (await lab.must(["-n", namespace, "logs", "client"])).split("\n").filter((line) => line.startsWith("FAILED"));
    expect({ failed: Number(after[2]) - Number(start[2]), failures: failures.slice(Number(start[2])) }).toEqual({
      failed: 0,
      failures: [],
    });
  }, 300_000);
});
