// `lenj experiment run` on a real lab: faults are made and taken back, and the verdict says whether what was promised held.
// @jest-quiet: the examples' verdicts depend on their timeouts.
import { spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { describeLab, directoryForLab, eventually, Lab, lenjProgram, repository, stop } from "./lab.js";
import { readPage } from "./page.js";
import { Reader } from "./reader.js";

describeLab("experiments", () => {
  let lab: Lab;
  const folder = directoryForLab("experiment");
  const argsOf = (name: string, text: string): string[] => {
    writeFileSync(`${folder}/${name}.yaml`, text);
    return ["experiment", "run", `${folder}/${name}.yaml`, "--seed", "7", "--report", `${folder}/${name}.xml`];
  };
  const run = (name: string, text: string) => lab.lenj(...argsOf(name, text));
  const status = async () => JSON.parse(await lab.status("-o", "json")) as { cuts: unknown[]; hardships: unknown[] };
  const activeFaults = (): Promise<number> => status().then(({ cuts, hardships }) => cuts.length + hardships.length);
  const namespacesAreEnding = async (): Promise<boolean> =>
    (await lab.get<{ items: unknown[] }>("namespaces", "-l", "lenj.dev/experiment")).items.every(isEnding);
  const events = async (): Promise<string> => lab.mustLenj("events", "--tail", "60");

  beforeAll(async () => {
    lab = await Lab.shared();
    await eventually("the lab to be healthy", async () => !(await lab.mustLenj("status")).includes("Unhealthy:"));
  }, 180_000);

  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it("lose no acknowledged write when the store's leader dies, as the manual shows", async () => {
    const reader = new Reader(lab);
    try {
      const reports = { "--report report.html": "--seed 7 --report report.html --report report.json" };
      expect(await reader.type("lenj experiment run examples/experiments/leader-lost.yaml --report report.html", reports)).toContain(
        "PASSED: The store loses its leader",
      );
      const report = JSON.parse(readFileSync(`${reader.folder}/report.json`, "utf8")) as {
        writes: { acknowledged: number };
        requests: [{ requests: number }];
      };
      expect(report).toMatchObject({ passed: true, seed: 7, violations: [] });
      expect(report.writes.acknowledged).toBeGreaterThan(10);
      expect(report.requests[0].requests).toBeGreaterThan(10);
      expect(readFileSync(`${reader.folder}/report.html`, "utf8")).toMatch(/<h3>Requests to default\/web<.*<h3>API writes</s);
      // The page's own experiment; how long things take is the machine's affair.
      const own = readPage("docs/how-to/experiments.md").files.get("mine.yaml") ?? "";
      writeFileSync(`${reader.folder}/mine.yaml`, own.replace("writeGap: 8s", "writeGap: 30s").replace("20%", "90%"));
      const said = await reader.type("lenj experiment run mine.yaml", { "mine.yaml": "mine.yaml --seed 7" });
      expect(said).toContain("PASSED: The store loses its leader");
    } finally {
      await reader.close();
    }
    expect(await events()).toMatch(/killed with SIGKILL; it is started again/);
    expect(await namespacesAreEnding()).toBe(true);
  }, 300_000);

  it.each([
    ["the cluster IP", "server", {}, /FAILED/],
    ["a host port", "10.200.1.1:18099", {}, /UNPROVEN: .* the host port of pod/],
    ["a node port", "10.200.1.2:31099", {}, /UNPROVEN: .* a node port/],
    [
      "the node's network",
      "direct:8080",
      { nodeName: "node-1", hostNetwork: true, dnsPolicy: "ClusterFirstWithHostNet" },
      /UNPROVEN: .*hostNetwork/,
    ],
  ])(
    "do not pass if a peer that is cut off connects through %s",
    async (_, address, placement, expected) => {
      const podOf = (name: string, script: string, ports: object[], spec: object) => ({
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, labels: { name } },
        spec: {
          terminationGracePeriodSeconds: 0,
          containers: [{ name, image: "lenj.local/web:1", command: ["node", "-e", script], ports }],
          ...spec,
        },
      });
      const serviceOf = (name: string, spec: object) => ({
        apiVersion: "v1",
        kind: "Service",
        metadata: { name },
        spec: { selector: { name: "server" }, ...spec },
      });
      const items = [
        podOf("server", "http.createServer((_, response) => response.end()).listen(8080)", [{ containerPort: 8080, hostPort: 18099 }], {
          nodeName: "node-1",
        }),
        // Its own requests give the fault hits.
        podOf("client", "setInterval(() => fetch('http://server').catch(() => {}), 200)", [], { nodeName: "node-2", ...placement }),
        serviceOf("server", { type: "NodePort", ports: [{ port: 80, targetPort: 8080, nodePort: 31099 }] }),
        serviceOf("direct", { clusterIP: "None" }),
      ];
      writeFileSync(`${folder}/peers.json`, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
      const get = ["node", "-e", `fetch("http://${address}", { signal: AbortSignal.timeout(2000) })`];
      const probes = [{ name: "get", in: "pod/client", run: get, timeout: "10s" }];
      const faults = [{ at: 0, partition: "pod/server", from: "pod/client", for: "5s" }];
      const { stdout, code } = await run(
        "hidden",
        JSON.stringify({ name: "hidden", namespace: "hidden", duration: "5s", manifests: ["peers.json"], probes, faults }),
      );
      expect(stdout).toMatch(expected);
      expect(code).not.toBe(0);
      expect(stdout.includes("spared")).toBe(address !== "server");
    },
    180_000,
  );

  it("name a NetworkPolicy that blocks a probe, and a rule that admits it", async () => {
    const runWith = async (rule: string): Promise<string> => {
      const head = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: { name: closed }";
      writeFileSync(`${folder}/policy.yaml`, `${head}\nspec: { podSelector: {}, ingress: [{ ${rule} }] }`);
      const manifests = ["policy.yaml", `${repository}examples/service.yaml`, `${repository}examples/deployment.yaml`];
      const probes = [{ name: "p", http: "http://web/", timeout: "2s", phases: rule.includes("ipBlock") ? "before" : "after" }];
      const expect = { healedWithin: rule.includes("ipBlock") ? "60s" : "10s" };
      writeFileSync(
        `${folder}/blocked.yaml`,
        JSON.stringify({ name: "x", namespace: `policy-${rule.length}`, duration: "1s", manifests, probes, expect }),
      );
      return (await lab.lenj("experiment", "run", `${folder}/blocked.yaml`)).stdout;
    };
    const output = await runWith("from: [{ podSelector: {} }]");
    expect(output).toMatch(/UNPROVEN: web:80 never responded. NetworkPolicy \S+closed .*INCONCLUSIVE/s);
    expect(await runWith(/Admit it with `(.*)`/.exec(output)?.[1] ?? "")).toContain("PASSED");
  }, 300_000);

  it("fail, with the fault that did it, when something did not hold", async () => {
    const outcome = await run(
      "broken",
      "name: The api-server pauses\nload: { writes: { clients: 1 } }\nduration: 4s\nfaults: [{ at: 0s, loss: store-1, percent: 10% }, { at: 0s, bandwidth: store-1, rate: 10mbit }, { at: 1s, pause: apiserver-1, for: 2s }]\nexpect: { writeGap: 1s, healedWithin: 120s }\n",
    );
    expect(outcome.code).toBe(1);
    expect(outcome.stdout).toMatch(
      /BROKEN: no write was acknowledged for .* s; at most 1.0 s are allowed\n {2}(before|around) it:\n(.*store-1 has .*\n){2}.*apiserver-1 paused/,
    );
  }, 300_000);

  it("have no baseline with 404 unless it is expected, and delete only the objects that they created", async () => {
    const namespace = await lab.namespace("judged");
    const inNamespace = (file: string): string =>
      readFileSync(`${repository}examples/${file}`, "utf8").replace(/^metadata:\n/m, `metadata:\n  namespace: ${namespace}\n`);
    writeFileSync(`${folder}/web,app.yaml`, `${inNamespace("deployment.yaml")}---\n${inNamespace("service.yaml")}`);
    const requests = "service: judged/web, path: /file/none, timeout: 20s, perSecond: 2";
    try {
      await lab.apply(inNamespace("service.yaml"));
      const runWith = (status: number, readyWithin: string) =>
        run(
          "not-found",
          `name: x\nduration: 1s\nreadyWithin: ${readyWithin}\nmanifests: ["web,app.yaml"]\nload: { requests: [{ ${requests}, status: ${status} }] }`,
        );
      expect(await runWith(404, "2m")).toMatchObject({ code: 0 });
      const { code, stdout } = await runWith(200, "30s");
      expect(stdout).toMatch(/UNPROVEN: Requests to judged\/web fail before any fault: status 404.* \[no-baseline\]/s);
      expect(code).toBe(2);
      expect(await lab.must(["-n", namespace, "get", "deployments,services", "-o", "name"])).toBe("service/web\n");
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("fail when a workload that was healthy before does not recover, and still judge the history", async () => {
    const namespace = await lab.namespace("fragile");
    try {
      const overrides = '--overrides={"spec":{"nodeName":"node-3"}}';
      await lab.must(["-n", namespace, "run", "once", "--image=lenj.local/web:1", "--restart=Never", overrides]);
      await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/once", "--timeout=100s"]);
      const faults = "[{ at: 0, power-off: node-3, for: 1s }]";
      const { code, stdout } = await run(
        "fragile",
        `name: x\nduration: 1s\nload: { writes: {} }\nfaults: ${faults}\nexpect: { healedWithin: 5s }`,
      );
      expect(stdout).toMatch(/BROKEN: not healthy 5.0 s after the end: .*pod fragile\/once has 0 of 1 pods Ready/);
      expect(stdout).toMatch(/checked for consistency: these writes, [1-9]/);
      expect(code).toBe(1);
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("see requests fail while the node of the only pod is cut off, and succeed again afterwards", async () => {
    const namespace = await lab.namespace("isolated");
    try {
      const overrides = '--overrides={"spec":{"nodeName":"node-2"}}';
      await lab.must(["-n", namespace, "run", "web", "--image=lenj.local/web:1", overrides]);
      await lab.must(["-n", namespace, "expose", "pod", "web", "--port=80", "--target-port=8080"]);
      const load = "{ requests: [{ service: isolated/web, perSecond: 5, timeout: 1s }] }";
      const faults = "[{ at: 0, partition: node-2, for: 3s }]";
      const { stdout } = await run("cut", `name: x\nduration: 1s\nload: ${load}\nfaults: ${faults}\nexpect: { failedRequests: 0 }`);
      expect(stdout).toMatch(/^healthy .*BROKEN: \d+ of \d+ requests to isolated\/web failed/ms);
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("fail for pods that the API still shows as Ready: dead behind a partition, hung, or about to crash again", async () => {
    const podOf = (name: string, script: string, more: object = {}): string => {
      const volumeMounts = [{ name: "d", mountPath: "/d" }];
      const containers = [{ name, image: "lenj.local/web:1", command: ["node", "-e", script], volumeMounts, ...more }];
      const spec = { nodeName: "node-2", terminationGracePeriodSeconds: 0, containers, volumes: [{ name: "d", emptyDir: {} }] };
      return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
    };
    const again = 'const again = fs.existsSync("/d/lock"); fs.writeFileSync("/d/lock", "");';
    const whenCutOff = (what: string): string =>
      `setInterval(() => net.connect({ host: process.env.KUBERNETES_SERVICE_HOST, port: 443, timeout: 2000 }, function () { this.destroy() })
         .on("timeout", () => ${what}).on("error", () => {}), 300)`;
    const readinessProbe = { tcpSocket: { port: 80 }, periodSeconds: 4, failureThreshold: 2 };
    const pods = {
      dead: podOf("dead", `${again} if (again) process.exit(1); ${whenCutOff("process.exit(1)")}`),
      hung: podOf("hung", `const server = net.createServer().listen(80); ${whenCutOff("server.close()")}`, { readinessProbe }),
      later: podOf("later", `${again} if (again) setTimeout(() => process.exit(1), 6000); ${whenCutOff("process.exit(0)")}`),
    };
    // One run each, because any of them keeps a run waiting.
    for (const [name, pod] of Object.entries(pods)) {
      writeFileSync(`${folder}/${name}-pod.yaml`, pod);
      const rest = "duration: 1s\nfaults: [{ at: 1s, partition: node-2, for: 4s }]\nexpect: { healedWithin: 1s }";
      const { code, stdout } = await run(name, `name: x\nnamespace: stale-${name}\nmanifests: [${name}-pod.yaml]\n${rest}`);
      expect(stdout).toContain(`after the end: pod stale-${name}/${name} has 0 of 1 pods Ready`);
      expect(code).toBe(1);
    }
  }, 300_000);

  it("see requests and probes fail while cluster DNS is down", async () => {
    const namespace = await lab.namespace("no-dns");
    try {
      await lab.must(["-n", namespace, "run", "web", "--image=lenj.local/web:1"]);
      await lab.must(["-n", namespace, "expose", "pod", "web", "--port=80", "--target-port=8080"]);
      const file = [
        `name: x\nduration: 1s\nnamespace: ${namespace}\nload: { requests: [{ service: web, perSecond: 5 }] }`,
        `probes: [{ name: full name, http: "http://web.${namespace}.svc.cluster.local/", every: 200ms }]`,
        "faults: [{ at: 0, kill: dns-1, for: 2s }]\nexpect: { failedRequests: 0 }",
      ];
      const { stdout } = await run("dns", file.join("\n"));
      expect(stdout).toMatch(/^healthy .*BROKEN: \d+ of \d+ requests to no-dns\/web failed/ms);
      expect(stdout).toMatch(/BROKEN: .*full name.*cluster DNS does not respond/);
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("probe every pod of a headless Service, also through an alias", async () => {
    const namespace = await lab.namespace("headless");
    const inNamespace = (...args: string[]) => lab.must(["-n", namespace, ...args]);
    try {
      for (const name of ["a", "b"]) await inNamespace("run", name, "--image=lenj.local/web:1", "--labels=app=db");
      await inNamespace("create", "service", "clusterip", "db", "--clusterip=None", "--tcp=8080");
      await inNamespace("create", "service", "externalname", "alias", `--external-name=db.${namespace}.svc.cluster.local`);
      const readiness = "--output=jsonpath={.items[*].endpoints[*].conditions.ready}";
      await eventually("two ready endpoints", async () => (await inNamespace("get", "endpointslices", readiness)).trim() === "true true");
      const probes = '[{ name: db, http: "http://alias:8080/", every: 50ms }]';
      const faults = ["a", "b"].map(
        (name, index) => `{ at: ${1 + 4 * index}s, http-fault: pod/${name}, port: 8080, abort: true, for: 2s }`,
      );
      const { stdout, stderr } = await run(
        "headless",
        `name: x\nduration: 7s\nnamespace: ${namespace}\nprobes: ${probes}\nfaults: [${faults}]`,
      );
      expect(stdout + stderr).toMatch(/http-fault pod\/a: [^\n]*hit [1-9].*http-fault pod\/b: [^\n]*hit [1-9]/s);
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("require a probe to recover in all its endpoints, whether it has the phase after or before", async () => {
    const namespace = await lab.namespace("phases");
    const inNamespace = (...args: string[]) => lab.must(["-n", namespace, ...args]);
    // This pod takes a third of the connections from the step on, and refuses them.
    const join = `steps: [{ at: 1s, run: "kubectl -n ${namespace} label --overwrite pod dead app=web" }]\nexpect: { healedWithin: 5s }`;
    const probes = [
      '{ name: late, phases: after, http: "http://web:8080/" }',
      '{ name: early, phases: [before, during], http: "http://web:8080/", every: 100ms, expect: { availability: 10% } }',
    ];
    try {
      for (const name of ["a", "b"]) await inNamespace("run", name, "--image=lenj.local/web:1", "--labels=app=web");
      await inNamespace("run", "dead", "--image=lenj.local/pause:1");
      await inNamespace("create", "service", "clusterip", "web", "--tcp=8080");
      await inNamespace("wait", "--for=condition=Ready", "--timeout=100s", "pods", "--all");
      for (const probe of probes.toReversed()) {
        const { stdout } = await run("phases", `name: x\nduration: 3s\nnamespace: ${namespace}\nprobes: [${probe}]\n${join}`);
        expect(stdout).toMatch(/BROKEN: not healthy 5.0 s after the end: .*probe (late|early)/);
      }
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it.each([
    ["kill: node-2/kubelet", "INCONCLUSIVE"],
    ["pause: node-2/kubelet", "INCONCLUSIVE"],
    ["kill: pod/web", "FAILED"],
    ["pause: pod/web", "FAILED"],
  ])(
    "count a command in a pod only if it could run: after %s they are %s",
    async (fault, result) => {
      const namespace = await lab.namespace(`exec-${fault.replace(/\W+/g, "-")}`);
      try {
        await lab.must(["-n", namespace, "run", "web", "--image=lenj.local/web:1", '--overrides={"spec":{"nodeName":"node-2"}}']);
        const script = "require('http').get('http://localhost:8080/', () => process.exit())";
        const probes = `[{ name: p, in: pod/web, run: [node, -e, "${script}"], timeout: 4s }]`;
        const file = `name: x\nduration: 1s\nnamespace: ${namespace}\nprobes: ${probes}\nfaults: [{ at: 0, ${fault}, for: 6s }]`;
        const { stdout } = await run("exec", file);
        expect(stdout).toContain(`${result}: x`);
        expect(stdout.includes("calls are unknown")).toBe(result === "INCONCLUSIVE");
      } finally {
        await lab.must(["delete", "namespace", namespace, "--wait=false"]);
      }
    },
    300_000,
  );

  it("delete what a failed apply has created, and nothing else", async () => {
    const namespace = await lab.namespace("failed-apply");
    const objectOf = (kind: string, name: string) => `---\n{ apiVersion: v1, kind: ${kind}, metadata: { name: ${name} } }\n`;
    await lab.apply(objectOf("Secret", "mine"), "-n", namespace);
    writeFileSync(`${folder}/secrets.yaml`, objectOf("Secret", "mine") + objectOf("Secret", "new") + objectOf("Unknown", "x"));
    for (const [timeout, error] of [
      ["1m", "no matches for kind"],
      ["1ms", "did not finish"],
    ]) {
      const rest = `setup: [{ apply: secrets.yaml, timeout: ${timeout} }]\nload: { writes: {} }`;
      expect((await run("failed-apply", `name: x\nduration: 1s\nnamespace: ${namespace}\n${rest}`)).stderr).toContain(error);
      await eventually("one Secret", async () => (await lab.must(["-n", namespace, "get", "secrets", "-o", "name"])) === "secret/mine\n");
    }
    await lab.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 300_000);

  it("apply a CRD with its objects, delete those while their controller still runs, and keep what existed", async () => {
    const versions = "[{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]";
    const item = (name: string) =>
      `{ apiVersion: finalized.test/v1, kind: Item, metadata: { name: ${name}, finalizers: [finalized.test/${name}] } }`;
    const existing = "{ apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: item-reader } }";
    await lab.apply(`---\n${existing}`);
    const objects = [
      existing,
      `{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: items.finalized.test }, spec: { group: finalized.test, scope: Namespaced, names: { plural: items, kind: Item }, versions: ${versions} } }`,
      "{ apiVersion: v1, kind: ConfigMap, metadata: { name: controller } }",
      item("served"),
      item("forgotten"),
    ];
    writeFileSync(`${folder}/items.yaml`, objects.join("\n---\n"));
    const probes = '[{ name: item, object: item/served, cel: "has(object.metadata.uid)" }]';
    const running = run("finalizers", `name: x\nduration: 1s\nnamespace: finalized\nmanifests: [items.yaml]\nprobes: ${probes}`);
    const inNamespace = (...args: string[]) => lab.must(["-n", "finalized", ...args]);
    const deletedAt = (...args: string[]) => inNamespace("get", ...args, "--output=jsonpath={.metadata.deletionTimestamp}");
    await eventually("its deletion", async () => (await deletedAt("items.finalized.test/served").catch(() => "")) !== "");
    expect([await deletedAt("configmap/controller"), await deletedAt("namespace/finalized")]).toEqual(["", ""]);
    await inNamespace("patch", "items.finalized.test/served", "--type=merge", '--patch={"metadata":{"finalizers":null}}');
    expect((await running).stdout).toContain("PASSED: x");
    expect((await events()).match(/removed the finalizer \S+/g)).toEqual(["removed the finalizer finalized.test/forgotten"]);
    await eventually("nothing to remain", async () => !(await lab.must(["get", "namespaces,crds"])).includes("finalized"));
    expect(await lab.must(["delete", "clusterrole", "item-reader"])).toContain("deleted");
  }, 300_000);

  it("see no failure outside the span of an HTTP fault", async () => {
    const namespace = await lab.namespace("span");
    try {
      await lab.must(["-n", namespace, "run", "web", "--image=lenj.local/web:1"]);
      await lab.must(["-n", namespace, "expose", "pod", "web", "--port=80", "--target-port=8080"]);
      const load = "load: { requests: [{ service: web, perSecond: 50, timeout: 10s }] }\nexpect: { failedRequests: 0 }";
      const faults = "[{ at: 1s, http-fault: { pods: run=web, pick: 2 }, port: 8080, abort: true, for: 300ms }]";
      const { stdout } = await lab.lenj(
        ...argsOf("span", `name: x\nduration: 3s\nnamespace: ${namespace}\n${load}\nfaults: ${faults}`),
        "--report",
        `${folder}/span.json`,
      );
      const [{ fromMs, untilMs, hits }] = JSON.parse(readFileSync(`${folder}/span.json`, "utf8")).faults;
      expect(stdout).toContain("http-fault of 2 pods at once (only 1 matched)");
      expect(hits).toBeGreaterThan(0);
      // A few requests may be on their way when it begins.
      expect(hits).toBeLessThanOrEqual((untilMs - fromMs) / 20 + 6);
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 300_000);

  it("are inconclusive when a fault cannot be injected", async () => {
    // Whichever of the two comes second contradicts the other until the run is over.
    const faults = `[${[403, 409].map((code) => `{ at: 0, api-error: serviceaccount/default, code: ${code}, allow: no-hits }`).join()}]`;
    const { code, stdout } = await run("missed", `name: Missed\nduration: 2s\nfaults: ${faults}\nexpect: { healedWithin: 120s }`);
    expect(stdout).toMatch(/UNPROVEN: the fault "api-error: .*" at 0.0 s was not injected: The code of this api-error contradicts fault/);
    expect(readFileSync(`${folder}/missed.xml`, "utf8")).toContain('errors="1"');
    expect(stdout).toContain("INCONCLUSIVE: Missed");
    expect(code).toBe(2);
  }, 300_000);

  it("have their faults undone by the lab after SIGKILL, even if the api-server is down at first", async () => {
    const text =
      "name: Killed\nduration: 10m\nload: { writes: {} }\nfaults: [{ at: 0, partition: node-2, from: node-3, for: 5m }, { at: 0, throttle: scheduler-1 }]";
    const command = spawn(process.execPath, [lenjProgram, "--state", lab.state, ...argsOf("killed", text)], { stdio: "ignore" });
    try {
      await eventually("both faults", async () => (await activeFaults()) === 2, 120_000);
      await lab.mustLenj("kill", "apiserver-1", "--hold");
      await stop(command, "SIGKILL");
      await eventually("the partition to end", async () => (await status()).cuts.length === 0);
      await eventually("the failed undo to show", async () => /cannot undo "scheduler-1 is throttled/.test(await lab.status()));
    } finally {
      await stop(command, "SIGKILL");
      await lab.mustLenj("start", "apiserver-1");
    }
    await eventually("the undo to succeed", async () => (await activeFaults()) === 0 && (await namespacesAreEnding()));
    const again = await run("again", "name: Again\nduration: 1s\nload: { writes: { timeout: 20s } }\nexpect: { healedWithin: 120s }");
    expect(again).toMatchObject({ code: 0, stdout: expect.stringContaining("PASSED: Again") });
  }, 300_000);

  it.each(["SIGTERM", "SIGKILL"] as const)(
    "leave no host command and no cordon after %s, and report if they can",
    async (signal) => {
      const steps = `[{ at: 0, drain: node-3 }, { at: 0, run: "timeout 600 sleep 600 & echo $! > ${signal}.pid; wait", timeout: 10m }]`;
      const args = argsOf(signal, `name: Ended\nduration: 10m\nsteps: ${steps}`);
      const isCordoned = async (): Promise<boolean> => (await lab.must(["get", "node", "node-3"])).includes("SchedulingDisabled");
      const [program = "", ...rest] = [...lab.prefix, process.execPath, lenjProgram, "--state", lab.state, ...args];
      const command = spawn(program, rest, { stdio: "ignore" });
      try {
        const pid = await eventually("the command", () => Number(readFileSync(`${folder}/${signal}.pid`, "utf8")) || undefined);
        await eventually("the cordon", isCordoned);
        // As `timeout` does, it sends the signal twice.
        command.kill(signal);
        await eventually(
          "its delivery",
          () => !/ShdPnd:\s0*[^0\s]/.test(attempt(() => readFileSync(`/proc/${command.pid}/status`, "utf8")) ?? ""),
        );
        await stop(command, signal);
        await eventually("the command's child to exit", () => !attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8")));
        await eventually("the cordon to end", async () => !(await isCordoned()));
      } finally {
        await stop(command, "SIGKILL");
      }
      if (signal === "SIGTERM") expect(readFileSync(`${folder}/${signal}.xml`, "utf8")).toMatch(/<error .*interrupted/s);
    },
    300_000,
  );

  it("are inconclusive when a fault hits nothing or ends early, unless the file expects that", async () => {
    const pod = "apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec: { containers: [{ name: a, image: lenj.local/web:1 }] }";
    writeFileSync(`${folder}/pod.yaml`, pod);
    const text = (namespace: string, allow: string): string => `name: x
namespace: ${namespace}
duration: 2s
manifests: [pod.yaml]
faults:
  - { at: 0, dns-fault: pod/a, names: db${allow} }
  - { at: 0, pause: pod/a, for: 8s${allow} }
  - { at: 1s, kill: pod/a }
  - { at: 0, http-fault: pod/a, port: 8080, path: /none, abort: true, for: 500ms${allow} }`;
    const { code, stdout } = await run("idle", text("idle", ""));
    expect(stdout).toMatch(/UNPROVEN: the fault "dns-fault pod\/a" at .* hit no lookup/);
    expect(stdout).toMatch(/UNPROVEN: the fault "pause .* ended early: /);
    expect(stdout).toContain("not checked: requests over TLS");
    expect(code).toBe(2);
    expect(await run("allowed", text("allowed", ", allow: [no-hits, early-end]"))).toMatchObject({ code: 0 });
  }, 300_000);

  it("are inconclusive when a container ignores its signal", async () => {
    const podOf = (name: string, handler: string): string => {
      const command = ["node", "-e", `process.on("SIGTERM", ${handler}); http.createServer().listen(80)`];
      const containers = [{ name, image: "lenj.local/web:1", command, readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } }];
      return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { terminationGracePeriodSeconds: 3, containers } });
    };
    writeFileSync(`${folder}/signalled.yaml`, `${podOf("deaf", "() => {}")}\n---\n${podOf("obedient", "() => process.exit()")}`);
    const faults = "[{ at: 0, kill: pod/deaf, signal: SIGTERM }, { at: 0, kill: pod/obedient, signal: SIGTERM }]";
    const { code, stdout } = await run(
      "signals",
      `name: x\nnamespace: signals\nduration: 1s\nmanifests: [signalled.yaml]\nfaults: ${faults}`,
    );
    expect(stdout.match(/UNPROVEN.*/g)).toEqual([expect.stringMatching(/kill pod\/deaf.* no container exited within 8.0 s of SIGTERM/)]);
    expect(code).toBe(2);
  }, 300_000);

  it("do not pass when a fault destroys a Job, even one that is deleted at once", async () => {
    const jobOf = (name: string, command: string[], more = {}): string => {
      const pod = { restartPolicy: "Never", containers: [{ name, image: "lenj.local/web:1", command }] };
      const spec = { backoffLimit: 0, template: { metadata: { labels: { app: name } }, spec: pod }, ...more };
      return `---\n${JSON.stringify({ apiVersion: "batch/v1", kind: "Job", metadata: { name }, spec })}\n`;
    };
    const [forever, ttl] = [["sleep", "3600"], { ttlSecondsAfterFinished: 0 }];
    writeFileSync(`${folder}/job.yaml`, jobOf("backup", forever));
    writeFileSync(`${folder}/jobs.yaml`, jobOf("backup", forever, ttl) + jobOf("good", ["true"], ttl) + jobOf("bad", ["false"], ttl));
    const probe = /`(\{ name: done.*?\})`/.exec(readFileSync(`${repository}docs/reference/experiment-runs.md`, "utf8"))?.[1];
    const head = "name: x\nduration: 12s\nfaults: [{ at: 2s, kill: { pods: app=backup } }]";
    const [bare, probed] = await Promise.all([
      run("job-bare", `${head}\nnamespace: job-bare\nmanifests: [jobs.yaml]`),
      run("job-probed", `${head}\nnamespace: job-probed\nmanifests: [job.yaml]\nprobes: [${probe}]\nexpect: { healedWithin: 3s }`),
    ]);
    expect(bare.stdout).toMatch(/UNPROVEN: job job-bare\/backup, the target of a fault, .*INCONCLUSIVE: x/s);
    expect(bare.stdout).toContain("job job-bare/bad, which");
    expect(bare.stdout).not.toContain("job-bare/good");
    expect(probed.stdout).toMatch(/BROKEN: .*probe done fails.*FAILED: x/s);
  }, 300_000);

  it("are inconclusive when the deleted pod had completed", async () => {
    const spec = { restartPolicy: "Never", containers: [{ name: "done", image: "lenj.local/web:1", command: ["node", "-e", "0"] }] };
    const job = { apiVersion: "batch/v1", kind: "Job", metadata: { name: "done" }, spec: { template: { spec } } };
    writeFileSync(`${folder}/done.yaml`, JSON.stringify(job));
    const kill = { action: "pod-kill", mode: "one", selector: { labelSelectors: { "job-name": "done" } } };
    const chaos = { apiVersion: "chaos-mesh.org/v1alpha1", kind: "PodChaos", metadata: { name: "kill" }, spec: kill };
    const faults = JSON.stringify([{ when: { object: "job/done", cel: "object.status.succeeded == 1" }, within: "1m", chaos }]);
    const { code, stdout } = await run("completed", `name: x\nnamespace: done\nduration: 1s\nmanifests: [done.yaml]\nfaults: ${faults}`);
    expect(stdout).toMatch(/UNPROVEN: .*pod\/done.* had already completed/);
    expect(code).toBe(2);
  }, 300_000);

  it("hold a signalled container only for the fault's time, and fail if a signal ends a pod for good", async () => {
    const container = (name: string, handler: string) => ({
      name,
      image: "lenj.local/web:1",
      command: ["node", "-e", `process.on("SIGTERM", ${handler}); setInterval(() => {}, 1e6)`],
    });
    const [obedient, deaf] = [container("obedient", "() => process.exit()"), container("deaf", "() => {}")];
    const podOf = (name: string, spec: object): string =>
      JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { terminationGracePeriodSeconds: 3, ...spec } });
    const pods = [podOf("pair", { containers: [obedient, deaf] }), podOf("once", { containers: [obedient], restartPolicy: "OnFailure" })];
    writeFileSync(`${folder}/held.yaml`, pods.join("\n---\n"));
    const caught = (pod: string): string => `when: { run: "grep -qE '^SigCgt:.*[4-7c-f]...$' /proc/1/status", in: pod/${pod} }`;
    const faults = ["pair", "once"].map(
      (pod) => `{ ${caught(pod)}, kill: pod/${pod}, signal: SIGTERM${pod === "pair" ? ", for: 2s" : ""} }`,
    );
    const { code, stdout } = await run(
      "held-signals",
      `name: x\nnamespace: held\nduration: 10s\nmanifests: [held.yaml]\nfaults: [${faults}]\nexpect: { healedWithin: 10s }`,
    );
    expect(stdout).toContain("faults injected: 2");
    expect(stdout.match(/(BROKEN|UNPROVEN).*/g)).toEqual([expect.stringMatching(/after the end: pod held\/once has 0 of 1 pods Ready$/)]);
    expect(code).toBe(1);
  }, 300_000);

  it("need a target for one draw of a random choice, not for each", async () => {
    const spec = "{ containers: [{ name: web, image: lenj.local/web:1 }] }";
    writeFileSync(
      `${folder}/single.yaml`,
      `{ apiVersion: v1, kind: Pod, metadata: { name: single, labels: { app: single } }, spec: ${spec} }`,
    );
    const choose = "[{ kill: { pods: app=single }, delete: true }]";
    const text = `name: x\nnamespace: draws\nduration: 8s\nmanifests: [single.yaml]\nrandom: { from: 0, every: 3s, until: 7s, choose: ${choose} }`;
    const { code, stdout } = await run("draws", `${text}\nexpect: { healedWithin: 1s }`);
    expect(stdout).toMatch(/not checked: a draw \(the fault "kill: pods app=single" at 6.0 s was not injected/);
    expect(stdout).not.toContain("UNPROVEN");
    expect(code).toBe(1);
  }, 300_000);

  it("are refused before the load begins if a target is unknown, or a report would overwrite another file", async () => {
    const text = '{ "name": "x", "duration": "4s",\n  "faults": [{ "at": "1s", "kill": "stor-1" }] }';
    const outcome = await run("wrong", text);
    expect(outcome).toMatchObject({ code: 3, stdout: "" });
    expect(outcome.stderr).toContain('wrong.yaml:2: unknown target "stor-1". Did you mean "store-1"?');
    expect(readFileSync(`${folder}/wrong.xml`, "utf8")).toMatch(/failures="0" errors="1".*<error type="ERROR" message=".*unknown target/s);
    const file = `${folder}/own.json`;
    writeFileSync(file, text);
    expect((await lab.lenj("experiment", "run", file, "--report", file)).stderr).toContain("the file exists and is not a Lenj report");
    expect(readFileSync(file, "utf8")).toBe(text);
  });
});

const isEnding = (object: unknown): boolean =>
  (object as { metadata: { deletionTimestamp?: string } }).metadata.deletionTimestamp !== undefined;
