// Nodes of a real lab that run nothing.
import type { corev1 } from "@lenj/proto/k8s";
import { Browser } from "./browser.js";
import { startDashboard } from "./dashboard.js";
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

describeLab("fake nodes", () => {
  const reader = new Reader();
  let lab: Lab;
  const k = (...args: string[]): Promise<string> => lab.must(args);

  beforeAll(async () => {
    lab = await reader.bringUp(
      ["lenj up --fake-nodes 50", "lenj up --apiservers 2", "lenj up --node-group small,max=5,cpu=2,memory=4Gi"],
      "--nodes 1 --store-replicas 1",
    );
  }, 180_000);

  afterAll(() => reader.close(), 60_000);

  it("are Ready, run what is bound to them, and say why there is no log", async () => {
    expect((await k("get", "nodes", "-l", "lenj.dev/fake=true", "--no-headers")).match(/ Ready /g)).toHaveLength(50);
    // They say as often as the others that they live, for all are given the same time.
    const durations = await k("get", "leases", "-n", "kube-node-lease", "-o", "jsonpath={..leaseDurationSeconds}");
    expect(new Set(durations.split(" "))).toEqual(new Set(["40"]));
    const spec = {
      nodeSelector: { "lenj.dev/fake": "true" },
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
    const told = `pod default/${name} runs on a`;
    expect((await lab.kubectl(["logs", name])).stderr).toMatch(new RegExp(`${told} [^:]+: its containers write no logs`));
    expect((await lab.kubectl(["exec", name, "--", "ls"])).stderr).toMatch(new RegExp(`${told} [^:]+: there is no process`));
    // The built-in metrics API leaves its APIService for a metrics-server chart to create.
    expect(await k("get", "apiservices", "-o", "name")).not.toContain("metrics.k8s.io");
    await eventually("its usage", async () => ((await lab.kubectl(["top", "pod", name])).stdout.includes("70m") ? true : undefined));
  }, 120_000);

  it("warn a pod that landed on one, and let it avoid them as the warning says", async () => {
    await k("run", "stray", "--image=example.com/app:1", '--overrides={"spec":{"nodeName":"fake-1"}}');
    const affinity = {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: "lenj.dev/fake", operator: "DoesNotExist" }] }],
        },
      },
    };
    await k("run", "real", "--image=lenj.local/web:1", `--overrides=${JSON.stringify({ spec: { affinity } })}`);
    await k("wait", "--for=condition=Ready", "pod/stray", "pod/real", "--timeout=120s");
    const eventsOf = async (name: string): Promise<corev1.Event[]> =>
      (await lab.get<{ items: corev1.Event[] }>("events", `--field-selector=reason=FakeNode,involvedObject.name=${name}`)).items;
    const warning = await eventually("the warning", async () => (await eventsOf("stray"))[0]);
    expect(warning).toMatchObject({ type: "Warning", message: expect.stringContaining("Node fake-1 is a fake node") });
    expect(await eventsOf("real")).toEqual([]);
    await k("delete", "pod", "stray", "real");
  }, 180_000);

  it("serve metrics to a bearer token that may read them on that node, and to nobody else", async () => {
    await k("run", "scraper", "--image=lenj.local/web:1", '--overrides={"spec":{"nodeName":"node-1"}}');
    await k("create", "serviceaccount", "scraper");
    await k("create", "clusterrole", "scraper", "--verb=get", "--resource=nodes/metrics", "--resource-name=fake-1");
    await k("create", "clusterrolebinding", "scraper", "--clusterrole=scraper", "--serviceaccount=default:scraper");
    const token = (await k("create", "token", "scraper")).trim();
    await k("wait", "--for=condition=Ready", "pod/scraper", "--timeout=120s");
    const script = `const [url, token] = process.argv.slice(1);
      const ca = fs.readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/ca.crt");
      https.get(url, { ca, headers: token ? { authorization: "Bearer " + token } : {} }, (response) => {
        process.stdout.write(response.statusCode + " ");
        response.pipe(process.stdout);
      });`;
    const scrape = async (node: string, path: string, bearer = ""): Promise<string> => {
      const address = await k("get", "node", node, "-o", "jsonpath={.status.addresses[0].address}");
      return k("exec", "scraper", "--", "node", "-e", script, `https://${address}:10250${path}`, bearer);
    };
    expect(await scrape("fake-1", "/metrics/resource", token)).toMatch(/^200 .*^node_memory_working_set_bytes [1-9]/ms);
    expect(await scrape("fake-1", "/metrics/cadvisor", token)).toMatch(/^200 .*^machine_cpu_cores\S* 4/ms);
    expect(await scrape("fake-1", "/metrics", token)).toMatch(/^200 .*^kubelet_node_name\{node="fake-1"\} 1/ms);
    expect(await scrape("fake-1", "/stats/summary", token)).toMatch(/^403 Forbidden \(user=system:serviceaccount:default:scraper/);
    expect(await scrape("fake-2", "/metrics/resource", token)).toMatch(/^403 /);
    expect(await scrape("fake-1", "/metrics/resource", "wrong")).toBe("401 Unauthorized");
    expect(await scrape("fake-1", "/metrics/resource")).toBe("401 Unauthorized");
    await k("delete", "pod", "scraper");
  }, 240_000);

  it("hold 2,000 pods, and the dashboard shows each of them", async () => {
    const names = ["north", "east", "south", "west"];
    const deployments = names.map((name) => ({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name },
      spec: {
        replicas: 500,
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { nodeSelector: { "lenj.dev/fake": "true" }, containers: [{ name: "app", image: "example.com/app:1" }] },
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
      expect(await browser.page.$$eval(".node .pod-mark[data-tone=good]", (marks) => marks.length)).toBe(2_050);
      // The list has a row for each pod, but only those near the viewport are in the document.
      await browser.choose(".sidebar a", "Workloads");
      await browser.see("tbody", "Pod agent-");
      expect(await browser.evaluate("Number(document.querySelector('table').ariaRowCount)")).toBeGreaterThan(2_050);
      await browser.evaluate("document.querySelector('.table').scrollTo(0, 1e6)");
      await browser.see("tbody", "Pod west-");
      expect(await browser.page.$$eval("tr", (rows) => rows.length)).toBeLessThan(60);
      expect(browser.errors).toEqual([]);
    } finally {
      await browser.close();
      await dashboard.close();
      await k("delete", "deployment", ...names, "--ignore-not-found", "--wait=false");
    }
    // On a busy host the deletion takes minutes, which must not count against the next test.
    const isGone = async (): Promise<boolean> =>
      JSON.parse(await k("get", "--raw", `/api/v1/pods?limit=1&labelSelector=${encodeURIComponent(`app in (${names})`)}`)).items.length ===
      0;
    await eventually("the pods to be deleted", isGone, 600_000);
  }, 1_500_000);

  it("come when pods find no place", async () => {
    const spec = { nodeSelector: { "lenj.dev/node-group": "small" }, containers: [{ name: "app", image: "example.com/app:1" }] };
    await lab.must(["apply", "-f", "-"], {
      input: JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "homeless" }, spec }),
    });
    // The components may still be working through the watch events of the 2,000 deletions.
    const { code } = await lab.kubectl(["wait", "--for=condition=Ready", "pod/homeless", "--timeout=300s"], { timeoutMs: 310_000 });
    if (code !== 0) throw new Error(`${(await lab.lenj("why", "pod/homeless")).stdout}\n${await lab.status()}`);
    expect(await k("get", "pod", "homeless", "-o", "jsonpath={.spec.nodeName}")).toBe("small-1");
  }, 360_000);

  it("go on while one of two api-servers is down", async () => {
    await lab.mustLenj("kill", "apiserver-1", "--hold");
    await eventually("an answer of the other one", async () => (await lab.kubectl(["create", "configmap", "kept"])).code === 0);
    await k("get", "configmap", "kept");
  }, 60_000);
});
