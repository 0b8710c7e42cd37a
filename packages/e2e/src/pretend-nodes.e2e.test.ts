// Nodes of a real lab that run nothing.
import type { corev1 } from "@lenj/proto/k8s";
import { Browser } from "./browser.js";
import { startDashboard } from "./dashboard.js";
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

describeLab("pretend nodes", () => {
  const reader = new Reader();
  let lab: Lab;
  const k = (...args: string[]): Promise<string> => lab.must(args);

  beforeAll(async () => {
    lab = await reader.bringUp(
      ["lenj up --pretend-nodes 50", "lenj up --apiservers 2", "lenj up --node-group small,max=5,cpu=2,memory=4Gi"],
      "--nodes 1 --store-replicas 1",
    );
  }, 180_000);

  afterAll(() => reader.close(), 60_000);

  it("are Ready, run what is bound to them, and say why there is no log", async () => {
    expect((await k("get", "nodes", "-l", "lenj.dev/pretend=true", "--no-headers")).match(/ Ready /g)).toHaveLength(50);
    // They say as often as the others that they live, for all are given the same time.
    const durations = await k("get", "leases", "-n", "kube-node-lease", "-o", "jsonpath={..leaseDurationSeconds}");
    expect(new Set(durations.split(" "))).toEqual(new Set(["40"]));
    const spec = {
      nodeSelector: { "lenj.dev/pretend": "true" },
      containers: [{ name: "app", image: "example.com/app:1", resources: { requests: { cpu: "100m" } } }],
    };
    const template = { metadata: { labels: { app: "agent" }, annotations: { "lenj.dev/behaviour": '{"usage":{"milliCPU":70}}' } }, spec };
    const agent = {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { name: "agent" },
      spec: { selector: { matchLabels: { app: "agent" } }, template },
    };
    await lab.must(["apply", "-f", "-"], { input: JSON.stringify(agent) });
    await k("rollout", "status", "daemonset/agent", "--timeout=60s");
    // A node that was late to say that it lives gets its pod when it is Ready again.
    const items = await eventually("a pod on each of them", async () => {
      const pods = (await lab.get<{ items: corev1.Pod[] }>("pods", "-l", "app=agent")).items;
      return new Set(pods.map((pod) => pod.spec?.nodeName)).size === 50 && pods;
    });
    const name = items[0]?.metadata?.name ?? "";
    const told = `pod default/${name} runs on a node that only pretends to run pods`;
    expect((await lab.kubectl(["logs", name])).stderr).toContain(`${told}: its containers write no logs`);
    expect((await lab.kubectl(["exec", name, "--", "ls"])).stderr).toContain(`${told}: there is no process to run a command beside`);
    await eventually("its usage", async () => ((await lab.kubectl(["top", "pod", name])).stdout.includes("70m") ? true : undefined));
  }, 120_000);

  it("hold 2,000 pods, and the dashboard shows each of them", async () => {
    const names = ["north", "east", "south", "west"];
    const deployments = names.map((name) => ({
      ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { name } },
      spec: {
        replicas: 500,
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { nodeSelector: { "lenj.dev/pretend": "true" }, containers: [{ name: "app", image: "example.com/app:1" }] },
        },
      },
    }));
    const dashboard = await startDashboard(lab.state);
    const browser = await Browser.open(dashboard.address);
    try {
      await lab.must(["apply", "-f", "-"], { input: JSON.stringify({ apiVersion: "v1", kind: "List", items: deployments }) });
      for (const name of names) await lab.must(["rollout", "status", `deployment/${name}`, "--timeout=600s"], { timeoutMs: 610_000 });
      // The DaemonSet's are there, too.
      await eventually("all pods on the page", async () => (await browser.text("#counts")).includes("2050/2050 pods Ready"));
      expect(browser.errors).toEqual([]);
    } finally {
      await browser.close();
      await dashboard.close();
      await k("delete", "deployment", ...names, "--ignore-not-found", "--wait=false");
    }
  }, 900_000);

  it("come when pods find no place", async () => {
    const spec = { nodeSelector: { "lenj.dev/node-group": "small" }, containers: [{ name: "app", image: "example.com/app:1" }] };
    await lab.must(["apply", "-f", "-"], {
      input: JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "homeless" }, spec }),
    });
    await k("wait", "--for=condition=Ready", "pod/homeless", "--timeout=90s");
  }, 120_000);

  it("go on while one of two api-servers is down", async () => {
    await lab.mustLenj("kill", "apiserver-1", "--hold");
    await eventually("an answer of the other one", async () => (await lab.kubectl(["create", "configmap", "kept"])).code === 0);
    await k("get", "configmap", "kept");
  }, 60_000);
});
