// examples/two-clusters, and the network that kind clusters share with each other and with `lenj run`.
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { listen } from "@lenj/base";
import { describeLab, eventually, repository } from "./lab.js";
import { Reader } from "./reader.js";

const page = readFileSync(`${repository}examples/two-clusters/README.md`, "utf8");
const commands = [...page.matchAll(/^ {4}(.+)$/gm)].map(([, command = ""]) => command);
const commandWith = (text: string) => commands.find((command) => command.includes(text)) ?? `false "${text}"`;

describeLab("two kind clusters", () => {
  let reader: Reader;
  const failure = (command: string) => reader.type(command).catch((error: Error) => error.message);
  const field = (cluster: string, object: string, path: string) =>
    reader.type(`kubectl --context kind-${cluster} get ${object} -o 'jsonpath=${path}'`);
  const nodeAddress = (cluster: string) => field(cluster, "nodes", "{..addresses[?(@.type=='InternalIP')].address}".replaceAll("'", '"'));
  const script = (url: string) =>
    `fetch('${url}', { signal: AbortSignal.timeout(3000) }).then((one) => one.text()).then(console.log, () => console.log('failed'))`;
  const fromPod = (url: string) => reader.type(`kubectl --context kind-east exec web -- node -e "${script(url)}"`);
  const fromHost = (url: string) => reader.type(`lenj run --kind node -e "${script(url)}"`);
  const untilFromPod = (url: string) => eventually(url, async () => !(await fromPod(url)).includes("failed"), 60_000);
  const west = { pod: "", service: "", balancer: "", nodePort: "" };

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    await reader.type("export KUBECONFIG=$PWD/config LENJ_EGRESS=off");
  });
  afterAll(() => reader.close(), 120_000);

  it("are created at once, one of them by a program that then reaches both", async () => {
    const [inside] = await Promise.all([
      reader.type(`lenj run --kind sh -c '${commandWith("east-cluster")} && kubectl --context kind-east get nodes'`),
      reader.type(commandWith("west-cluster")),
    ]);
    expect(await field("east", "nodes", "{..conditions[-1].type}")).toBe("Ready");
    expect(inside).toMatch(/east-control-plane +Ready/);
    const addresses = await Promise.all(["east", "west"].map(nodeAddress));
    expect(addresses.toSorted()).toEqual(["10.200.1.1", "10.200.33.1"]);
    const versionOf = (cluster: string, at: number) =>
      `kubectl --context kind-${cluster} -s https://${addresses[at]}:6443 get --raw /livez`;
    expect(await reader.type(`lenj run --kind sh -c '${["east", "west"].map(versionOf).join("; ")}'`)).toBe("okok");
  }, 300_000);

  it("reach each other's nodes and load balancers, but no pod or cluster IP", async () => {
    const server = "http.createServer((request, response) => response.end(request.socket.remoteAddress)).listen(8080, '0.0.0.0')";
    for (const cluster of ["east", "west"])
      await reader.type(`kubectl --context kind-${cluster} run web --image lenj.local/web:1 --command -- node -e "${server}"`);
    await reader.type("kubectl --context kind-west expose pod web --port 8080 --type LoadBalancer");
    for (const cluster of ["east", "west"])
      await reader.type(`kubectl --context kind-${cluster} wait --for=condition=Ready pod/web --timeout=120s`);
    west.pod = `http://${await field("west", "pod/web", "{.status.podIP}")}:8080`;
    west.service = `http://${await field("west", "service/web", "{.spec.clusterIP}")}:8080`;
    west.balancer = `http://${await field("west", "service/web", "{..ingress[0].ip}")}:8080`;
    west.nodePort = `http://west-control-plane:${await field("west", "service/web", "{..nodePort}")}`;
    expect(west.pod + west.service).toMatch(/\/10\.20\..*\/10\.21\.0\./);
    await untilFromPod(west.nodePort);
    await untilFromPod(west.balancer);
    const probes = [{ name: "west", http: west.nodePort }];
    writeFileSync(`${reader.folder}/names.json`, JSON.stringify({ name: "names", duration: "1s", probes }));
    expect(await reader.type("lenj --name kind-east experiment run names.json")).toContain("PASSED");
    expect(await Promise.all([fromPod(west.pod), fromPod(west.service), fromHost(west.pod)])).toEqual(Array(3).fill("failed\n"));
    expect(await fromHost(west.balancer)).toMatch(/^10\./);
  }, 300_000);

  it("let an API server call a webhook on the other's node", async () => {
    const url = `https://west-control-plane:6443/`;
    const rules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["podtemplates"] }];
    const webhooks = [{ name: "a.example.com", clientConfig: { url }, rules, sideEffects: "None", admissionReviewVersions: ["v1"] }];
    const hook = {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "a" },
      webhooks,
    };
    const template = { spec: { containers: [{ name: "a", image: "a" }] } };
    writeFileSync(`${reader.folder}/hook.json`, JSON.stringify(hook));
    writeFileSync(
      `${reader.folder}/object.json`,
      JSON.stringify({ apiVersion: "v1", kind: "PodTemplate", metadata: { name: "a" }, template }),
    );
    await reader.type("kubectl --context kind-east create -f hook.json");
    // It has seen the other cluster's certificate, which it does not trust.
    const create = "kubectl --context kind-east create --dry-run=server -f object.json";
    await eventually("the webhook's call", async () => /failed calling webhook.*certificate/.test(await failure(create)));
  }, 120_000);

  it("route pods and Services once they are connected, and pods keep their addresses", async () => {
    await reader.type(commandWith("kind connect"));
    expect(await fromPod(west.pod)).toBe(`${await field("east", "pod/web", "{.status.podIP}")}\n`);
    expect(await fromPod(west.service)).toMatch(/^10\./);
    await reader.type("lenj --name kind-east partition pod/web kind-west");
    expect(await Promise.all(Object.values(west).map(fromPod))).toEqual(Array(4).fill("failed\n"));
    await reader.type("lenj --name kind-east heal");
    expect(await fromPod(west.pod)).toMatch(/^10\.10\./);
  }, 120_000);

  it("cut a host from the other cluster also where a node relays for it", async () => {
    await reader.type("lenj --name kind-west scale nodes 2");
    await reader.type(`kubectl --context kind-west run relayed --image lenj.local/web:1 --overrides '{"spec":{"nodeName":"west-worker"}}'`);
    await reader.type("kubectl --context kind-west expose pod relayed --port 8080");
    const service = `http://${await field("west", "service/relayed", "{.spec.clusterIP}")}:8080`;
    await untilFromPod(service);
    const connections = await reader.type("lenj --name kind-west shell west-worker ss -Htn state established");
    expect([...new Set(connections.match(/\S+:644\d\b/g))]).toEqual([
      `${await field("west", "node/west-control-plane", "{..addresses[0].address}")}:6443`,
    ]);
    await reader.type("lenj --name kind-west partition west-worker kind-east; lenj --name kind-west partition apiserver-1 kind-east");
    expect(await reader.type("lenj --name kind-west faults")).toMatch(/\b0 packets.*\n.*\b0 packets/);
    const api = "lenj --name kind-east shell east-control-plane timeout 3 bash -c ': < /dev/tcp/west-control-plane/6443'";
    expect([await fromPod(service), await fromPod(west.pod)]).toEqual(["failed\n", expect.stringMatching(/^10\./)]);
    expect(await failure(api)).toContain("ended with 124");
    expect(await reader.type("lenj --name kind-west faults")).not.toMatch(/\b0 packets/);
    await reader.type("lenj --name kind-west heal");
    expect(await fromPod(service)).toContain("Hello from relayed");
    await reader.type(api);
  }, 300_000);

  it("enter a cluster through a node that passes the Service's health check, also without its control plane node", async () => {
    const spec = JSON.stringify({ spec: { type: "LoadBalancer", externalTrafficPolicy: "Local" } });
    await reader.type(`kubectl --context kind-west patch service relayed -p '${spec}'`);
    await reader.type("kubectl --context kind-west wait service/relayed --for=jsonpath={.status.loadBalancer.ingress}");
    const local = `http://${await field("west", "service/relayed", "{..ingress[0].ip}")}:8080`;
    expect(await fromHost(local)).toContain("Hello from relayed");
    await untilFromPod(local);
    await reader.type(`kubectl --context kind-west patch service relayed -p '${spec.replace("Local", "Cluster")}'`);
    const service = `http://${await field("west", "service/relayed", "{.spec.clusterIP}")}:8080`;
    await reader.type("lenj --name kind-west power-off west-control-plane");
    expect(await failure("kubectl --context kind-west get nodes --request-timeout=2s")).toContain("ended with 1");
    expect(await fromHost(local)).toContain("Hello from relayed");
    await untilFromPod(service);
    await reader.type("lenj --name kind-west power on west-control-plane");
    await untilFromPod(west.service);
    west.pod = `http://${await field("west", "pod/web", "{.status.podIP}")}:8080`;
    await reader.type("kubectl --context kind-west delete pod relayed --now; lenj --name kind-west scale nodes 1");
  }, 300_000);

  // Without sch_netem, the delay of a link needs /dev/net/tun.
  (process.env["LENJ_E2E_ROOTLESS"] === "1" ? it.skip : it)(
    "have a link that can be slow",
    async () => {
      const timed = `const start = Date.now(); fetch('${west.pod}').then(() => console.log(Date.now() - start))`;
      await reader.type("lenj --name kind-west delay kind-east 400ms");
      // The handshake and the request each cross it twice.
      expect(Number(await reader.type(`kubectl --context kind-east exec web -- node -e "${timed}"`))).toBeGreaterThanOrEqual(1_600);
      await reader.type("lenj --name kind-west clear --all");
    },
    120_000,
  );

  it("give a program the host's loopback and its own exit code, and start no other lab for it", async () => {
    const server = createServer((_, response) => response.end("host"));
    try {
      expect(await fromHost(`http://127.0.0.1:${await listen(server)}`)).toBe("host\n");
    } finally {
      server.close();
    }
    expect(await reader.type("lenj --name kind-west run sh -c 'exit 7' || echo $?")).toBe("7\n");
    expect(await failure("lenj run --kind lenj up")).toContain("Cannot start a lab under `lenj run`");
  }, 120_000);

  it("run the example", async () => {
    for (const text of ["east.yaml", "west.yaml", "wait", "put color blue", "partition kind-west", "put color green"])
      await reader.type(commandWith(text));
    expect(await failure(commandWith("-- etcdctl get"))).toMatch(/ended with 1:\nError: .*(timeout|timed out|leader)/);
    expect(await fromHost(west.balancer)).toMatch(/^10\./);
    await reader.type(commandWith("heal"));
    expect(await reader.type(commandWith("until etcdctl get"))).toContain("color\ngreen\n");
    const report = await reader.type(commandWith("experiment run"));
    expect(report).toContain("PASSED");
    expect(report).toMatch(/\d+ packets/);
  }, 300_000);

  it("stay connected through a restart, and forget a cluster that has gone", async () => {
    await reader.type("lenj --name kind-east partition pod/web kind-west; lenj --name kind-west down");
    await eventually("the peer to go", async () =>
      (await failure("lenj --name kind-east partition kind-west --for 1s")).includes("ended with 1"),
    );
    await reader.type("lenj --name kind-west up");
    await eventually("the west's pod", async () => !(await fromHost(west.balancer)).includes("failed"), 60_000);
    expect(await fromPod(west.service)).toBe("failed\n");
    await reader.type("lenj --name kind-east heal");
    await untilFromPod(west.service);
    await reader.type("lenj kind delete cluster --name west");
  }, 300_000);

  it("reach a cluster with three control plane nodes through its load balancer, also without the first", async () => {
    const nodes = Array(3).fill({ role: "control-plane" });
    writeFileSync(`${reader.folder}/west.json`, JSON.stringify({ kind: "Cluster", apiVersion: "kind.x-k8s.io/v1alpha4", nodes }));
    await reader.type("lenj kind create cluster --name west --config west.json");
    const kubeconfig = await reader.type("lenj kind get kubeconfig --name west --internal");
    const [server, ca] = ["server", "certificate-authority-data"].map((key) => new RegExp(`${key}: "?([^"\\s]+)`).exec(kubeconfig)?.[1]);
    expect(server).toBe("https://west-external-load-balancer:6443");
    await reader.type("lenj --name kind-west power-off west-control-plane");
    const get = `node -e "https.get('${server}/readyz', { ca: atob('${ca}'), timeout: 2000 }, (body) => body.pipe(process.stdout)).on('timeout', process.exit)"`;
    for (const place of ["kubectl --context kind-east exec web --", "lenj --name kind-west shell west-control-plane2"])
      await eventually(place, async () => (await failure(`${place} ${get}`)) === "ok", 60_000);
    await reader.type(commandWith("delete clusters"));
  }, 300_000);
});
