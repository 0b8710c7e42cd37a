// The manual's commands, typed on a lab as they stand there, do what the manual says.
import { readFileSync, writeFileSync } from "node:fs";
import { describeLab, eventually, Lab, repository } from "./lab.js";
import { Reader } from "./reader.js";

/** Nothing of it can come up: its claim has a class that does not exist. */
const stuck = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: shop }
spec: { storageClassName: none, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec: { containers: [{ name: web, image: "lenj.local/web:1" }], volumes: [{ name: data, persistentVolumeClaim: { claimName: shop } }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80 }] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: shop }
spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: shop } }
`;

describeLab("the manual", () => {
  let lab: Lab;
  let reader: Reader;

  const wellAgain = (): Promise<unknown> =>
    eventually("the lab to be healthy", async () => !(await reader.type("lenj status")).includes("Unhealthy:"), 120_000);

  beforeAll(async () => {
    lab = await Lab.shared();
    reader = new Reader(lab);
    await wellAgain();
  }, 300_000);

  afterAll(async () => {
    const files = ["deployment", "service", "ingress", "gateway-api"].flatMap((name) => ["-f", `examples/${name}.yaml`]);
    await lab?.must(["delete", "--ignore-not-found", "--wait=false", ...files]);
    await lab?.must(["delete", "pod", "web-0", "--ignore-not-found", "--wait=false"]);
    await reader?.close();
  }, 60_000);

  it("starts: a lab, an application, the dashboard", async () => {
    // The lab of this test is up already, which is where a first start ends, too.
    const here = `LENJ_STATE=$PWD/.lenj npm --prefix ${repository} start`;
    expect(await reader.type("npm start", { "npm start": here })).toMatch(/lab is already up\n[\s\S]*npx lenj dashboard/);
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    expect(await reader.type("kubectl apply -f examples/deployment.yaml -f examples/service.yaml")).toMatch(
      /deployment.apps\/web .*\nservice\/web /,
    );
    await reader.watch("lenj dashboard", /http:\/\/127\.0\.0\.1:\d+\/\?token=\S+\nCtrl-C stops the dashboard, not the lab/);
    await reader.type("kubectl rollout status deployment/web");
  }, 240_000);

  it("shows how a lab is, what happened, and why", async () => {
    expect(await eventually("a ready lab", () => reader.type("lenj status"))).toMatch(/^store-\d +leader +\d/m);
    await reader.watch("lenj status --watch", /^node-3 +on +Ready/m);
    await reader.watch("lenj events -f", /lab +is ready/);
    await reader.watch("lenj logs node-1/kubelet -f", /"message"|level/);
    await lab.must(["run", "web-0", "--image=lenj.local/web:9"]);
    await eventually("the reason", async () => (await reader.type("lenj why pod/web-0")).includes("lenj.local/web:9"));
    const wrote = (process: string, words: string): RegExp => new RegExp(`^ *${process} wrote in line \\d+, \\d{4}-\\S+: ${words}`, "m");
    await lab.must(["create", "namespace", "stuck"]);
    await lab.apply(stuck, "-n", "stuck");
    for (const [about, line] of [
      ["deployment/shop", wrote("scheduler-1", "Unable to schedule pod .*unbound immediate")],
      ["deployment/shop", wrote("controller-manager-1", 'Decided controller="deployment"')],
      ["pvc/shop", wrote("controller-manager-1", "Decided .*ProvisioningFailed")],
      ["service/shop", /^service shop.*\n +- /],
      ["hpa/shop", wrote("controller-manager-1", "Decided .*FailedGetResourceMetric")],
    ] as const)
      await eventually(`${line} of ${about}`, async () => line.test(await lab.mustLenj("why", about, "-n", "stuck")));
    expect(await reader.type("lenj why deployment/shop -n stuck")).toContain("there is no StorageClass none");
    await lab.must(["delete", "namespace", "stuck", "--wait=false"]);
    expect(await reader.type("lenj kubectl get pods")).toMatch(/^web-0 +0\/1 /m);
    expect(await reader.type("kubectl describe pod NAME", { NAME: "web-0" })).toMatch(/web:9.*`lenj image pull/);
  }, 240_000);

  it("explains a route from what the Gateway controller reports", async () => {
    const namespace = await lab.namespace("routes");
    await lab.must(["apply", "-f", "examples/gateway-api.yaml"]);
    await lab.must(["wait", "--for=condition=Established", "-f", "examples/gateway-api.yaml"]);
    const broken = readFileSync(`${repository}examples/gateway.yaml`, "utf8")
      .replace("[{ name: lab }]", "[{ name: lab }, { name: lap }, { name: lab, namespace: routes, sectionName: none }]")
      .replace("shop.localhost", "routes.localhost");
    await lab.apply(broken, "-n", namespace);
    const why = (): Promise<string> => lab.mustLenj("why", "httproute/web", "-n", namespace);
    await eventually("the route's status", async () => (await why()).startsWith("route web is accepted by 1 of 3 parents"), 120_000);
    expect(await why()).toMatch(
      /BackendNotFound.*Gateway lap does not exist.*rejects it.*NoMatchingParent.*backend Service web does not exist/s,
    );
    await lab.must(["delete", "-n", namespace, "-f", "examples/gateway.yaml"]);
    await lab.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 240_000);

  it("leads other programs to the lab", async () => {
    const then = "kubectl get nodes; etcdctl endpoint status; ls $LENJ_CACERT $LENJ_CERT $LENJ_KEY";
    expect(await reader.type('eval "$(lenj env)"', {}, then)).toMatch(/^node-1 +Ready [\s\S]*127\.0\.0\.1:\d+, [\s\S]*admin\.key$/m);
    expect(await reader.type('eval "$(lenj completion bash)"', {}, "complete -p lenj")).toContain("-F _lenj lenj");
    expect(await reader.type("lenj kubeconfig merge")).toMatch(/^Added context lenj-\w+ to .* and switched to it/);
    const merged = (): string => readFileSync(`${reader.folder}/home/.kube/config`, "utf8");
    expect(merged()).toMatch(/current-context"?: "?lenj-/);
    await reader.type("lenj kubeconfig remove");
    expect(merged()).not.toMatch(/lenj-/);
    await reader.type("kubectl apply -f examples/ingress.yaml");
    expect(await reader.type("kubectl describe ingress web")).toMatch(/web\.localhost.*web:/s);
    expect(await reader.type("lenj --version")).toMatch(/\d+\.\d+\.\d+/);
    const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: [number, number] } };
    await eventually("an answer at the Ingress's host", async () =>
      (await reader.type("curl -H 'Host: web.localhost' http://127.0.0.1:9080/", { 9080: ports.ingress[0] })).includes("Hello from web-"),
    );
    await lab.must(["expose", "deployment", "web", "--name=outside", "--type=LoadBalancer", "--port=8099", "--target-port=8080"]);
    const outside = await eventually(
      "the load balancer's address",
      async () => /service\/default\/outside:8099 +answers at (\S+)/.exec(await reader.type("lenj events"))?.[1],
    );
    expect(await (await fetch(`http://${outside}/`, { headers: { connection: "close" } })).text()).toContain("Hello from web-");
    await lab.must(["delete", "service", "outside"]);
    await eventually("nobody to answer there", () =>
      fetch(`http://${outside}/`, { headers: { connection: "close" } }).then(
        () => false,
        () => true,
      ),
    );
    await reader.type("kubectl apply -f examples/gateway-api.yaml");
    await eventually("the lab's class of Gateways", async () => (await lab.kubectl(["get", "gatewayclass", "lenj"])).code === 0);
  }, 240_000);

  it("breaks things, and mends them", async () => {
    expect(await reader.type("lenj kill store-1")).toBe("store-1 killed with SIGKILL; it is started again\n");
    expect(await reader.type("lenj pause apiserver-1")).toContain("apiserver-1 paused");
    expect(await reader.type("lenj resume apiserver-1")).toBe("apiserver-1 resumed\n");
    await wellAgain();
    expect(await reader.type("lenj kill store-1 --hold")).toContain("it stays down until `lenj start store-1`");
    expect(await lab.status()).toMatch(/Unhealthy:\n {2}store-1 is down/);
    expect(await reader.type("lenj start store-1")).toBe("store-1 started by the user\n");
    expect(await reader.type("lenj power-off node-2")).toMatch(/^node-2 powered off\nIts pods are evicted after 5 min/);
    expect(await reader.type("lenj power on node-2")).toBe("node-2 powered on\n");
    expect(await reader.type("lenj restart scheduler-1")).toBe("scheduler-1 restarted\n");
    expect(await reader.type("lenj partition store-1 store-2")).toBe("store-1 partitioned from store-2\n");
    await reader.type("lenj delay node-1 50ms");
    await reader.type("lenj loss node-1 10%");
    await reader.type("lenj bandwidth node-1 1mbit");
    expect(await lab.status()).toMatch(/^store-1 +store-2$[\s\S]*^node-1 +50 ms slower, losing 10 %, at 1 Mbit\/s/m);
    const [, id = ""] = /^(\d+) +loss +node-1 /m.exec(await reader.type("lenj faults")) ?? [];
    expect(await reader.type("lenj clear ID", { ID: id })).toBe("node-1 has no packet loss any more\n");
    expect(await reader.type("lenj clear --all")).toContain("store-1 connected to store-2 again\n");
    expect(await reader.type("lenj io-fault store-1 --latency 200ms")).toBe("store-1 has a disk that takes 200 ms longer\n");
    await eventually("the store to feel it", async () => Number(/^store-1 .* ([\d.]+) ms +-$/m.exec(await lab.status())?.[1]) > 200);
    expect(await reader.type("lenj clear --all")).toBe("store-1 has no I/O fault any more\n");
    expect(await reader.type("lenj stress node-1 --cpu 2 --memory 512Mi")).toBe(
      "node-1 is under stress: 2 busy CPUs and 512 MiB of memory in use\n",
    );
    expect(await reader.type("lenj clear --all")).toBe("node-1 is no longer under stress\n");
    expect(await reader.type("lenj clock-skew scheduler-1 5m")).toBe("scheduler-1 has a clock that is 300 s ahead\n");
    await eventually("a lease of the future", async () => {
      const lease = await lab.get<{ spec: { renewTime: string } }>("lease", "-n", "kube-system", "kube-scheduler");
      return Date.parse(lease.spec.renewTime) > Date.now() + 200_000;
    });
    expect(await reader.type("lenj clear --all")).toBe("scheduler-1 has no clock skew any more\n");
    expect(await reader.type("lenj throttle scheduler-1")).toBe("scheduler-1 is throttled by the api-server\n");
    const asScheduler = `curl -s --cacert $LENJ_CACERT --cert $LENJ_CERT --key $LENJ_KEY -H 'Impersonate-User: system:kube-scheduler' `;
    const { ports } = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { apiserver: number } };
    expect(await lab.status()).toMatch(/^scheduler-1 +is throttled by the api-server$/m);
    await eventually("it to be refused", async () =>
      (await lab.shell(`${asScheduler} https://127.0.0.1:${ports.apiserver}/api/v1/nodes`)).stdout.includes("Too many requests"),
    );
    expect(await reader.type("lenj faults")).toMatch(/throttle +scheduler-1 .* [1-9]\d* request/);
    expect(await reader.type("lenj clear --all")).toBe("scheduler-1 is no longer throttled\n");
    await wellAgain();
    expect(await reader.type("lenj events")).toMatch(/node-2 +powered off\n/);
  }, 300_000);

  it("grows and shrinks", async () => {
    await reader.type("lenj scale nodes 5");
    expect((await lab.must(["get", "nodes", "-o", "name"])).trim().split("\n")).toHaveLength(5);
    await lab.mustLenj("scale", "nodes", "3");
  }, 240_000);

  it("plans, and keeps backups", async () => {
    const now = await reader.type("kubectl get nodes,pods -A -o yaml");
    const pod = "apiVersion: v1\nkind: Pod\nmetadata: { name: planned }\nspec: { containers: [{ name: a, image: a }] }\n";
    writeFileSync(`${reader.folder}/cluster.yaml`, `${now}---\n${pod}`);
    expect(await reader.type("lenj place cluster.yaml")).toMatch(/planned.*node-\d/);
    await reader.type("kubectl get nodes,pods,namespaces,services,pvc,pv,storageclasses,priorityclasses,pdb -A -o yaml > cluster.yaml");
    const tainted = (name: string): string =>
      `apiVersion: v1\nkind: Node\nmetadata: { name: ${name} }\nspec: { taints: [{ key: repair, effect: NoSchedule }] }\n---\n`;
    writeFileSync(`${reader.folder}/more.yaml`, `${tainted("node-1")}${tainted("node-3")}${pod}`);
    expect(await reader.type("lenj place cluster.yaml more.yaml")).toContain(
      "pod default/planned is scheduled on node-2 (feasible nodes: 1)",
    );
    expect(await reader.type("lenj store snapshot save lab.db")).toContain("Snapshot saved at");
    const etcdctl = 'eval "$(lenj env)"; ETCDCTL_ENDPOINTS="$(echo $ETCDCTL_ENDPOINTS | cut -d, -f1)" etcdctl';
    expect(await reader.type("etcdctl snapshot save", { etcdctl, save: "save etcd.db" })).toContain("Snapshot saved at etcd.db");
  }, 60_000);
});
