// What "lab is ready" means, what `lenj up`, `lenj status` and `lenj doctor` say when it is not, and the logs of a healthy lab.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { findProgram } from "@lenj/base/programs";
import { freePort } from "@lenj/base/testing";
import { errorsIn } from "@lenj/lab";
import { labPaths, readLab, readLabPid } from "@lenj/lab/drivers";
import { runFirstPod } from "./first-pod.js";
import { describeLab, directoryForLab, eventually, Lab, lenjProgram, run } from "./lab.js";

jest.setTimeout(400_000);

/** Creates and deletes workloads, restarts the lab, and expects no error in any log. */
async function expectQuietLogs(lab: Lab, processes: number): Promise<void> {
  // More pods on one node than Node.js allows listeners on a signal by default.
  const containers = [{ name: "idle", image: "lenj.local/pause:1" }];
  const template = { metadata: { labels: { app: "idle" } }, spec: { nodeName: "node-1", containers } };
  const spec = { replicas: 12, selector: { matchLabels: { app: "idle" } }, template };
  await lab.apply(JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "idle" }, spec }));
  await lab.must(["expose", "deployment/idle", "--port=80"]);
  await lab.must(["rollout", "status", "deployment/idle", "--timeout=120s"]);
  await lab.must(["delete", "deployment/idle", "service/idle", "--cascade=foreground"]);
  await lab.mustLenj("down");
  await lab.up();
  expect(await runFirstPod(lab, "again")).toBe("HTTP 200");
  const logs = readdirSync(`${lab.state}/logs`).map((name) => ({ name, text: readFileSync(`${lab.state}/logs/${name}`, "utf8") }));
  const startedTwice = logs.filter(({ text }) => text.match(/"level":"info","message":"(Started|Lab ready)"/g)?.length === 2);
  expect(startedTwice).toHaveLength(processes + 1);
  const errorsOf = (text: string): string[] => [...errorsIn(text), ...(text.match(/^(?!\{).*(Warning|Error).*/gm) ?? [])];
  expect(logs.flatMap(({ name, text }) => errorsOf(text).map((line) => `${name}: ${line}`))).toEqual([]);
}

/** The lines of `lenj doctor` about the lab. It must leave no pod behind. */
async function diagnose(lab: Lab, ...flags: string[]): Promise<string> {
  const { code, stdout } = await lab.lenj("doctor", ...flags);
  expect([stdout, code]).toEqual([expect.stringContaining("The lab in "), /^failed /m.test(stdout) ? 1 : 0]);
  expect(await lab.must(["get", "pods", "-o", "name"])).not.toContain("lenj-doctor");
  return stdout.slice(stdout.indexOf("The lab in "));
}

const admission = "admissionregistration.k8s.io/v1";
const rulesOf = (operation: string, ...resources: string[]) => [
  { operations: [operation], apiGroups: ["*"], apiVersions: ["v1"], resources },
];

function webhookOf(rules: object[], more: object = {}): object {
  const clientConfig = { service: { namespace: "default", name: "absent" } };
  const webhooks = [{ name: "dead.example.test", rules, clientConfig, sideEffects: "None", admissionReviewVersions: ["v1"], ...more }];
  return { apiVersion: admission, kind: "ValidatingWebhookConfiguration", metadata: { name: "dead" }, webhooks };
}

describeLab("a new default lab", () => {
  it("runs a first pod, logs no error, and stays ready without one store member and one node", async () => {
    const lab = await Lab.own();
    try {
      expect(await runFirstPod(lab)).toBe("HTTP 200");
      await expectQuietLogs(lab, 16);
      await lab.mustLenj("partition", "dns-1");
      expect(await lab.lenj("status")).toMatchObject({ code: 1, stdout: expect.stringContaining("[dns-not-answering]") });
      await lab.mustLenj("heal");
      for (const host of ["dns-1", "node-1", "store-1", "scheduler-1", "apiserver-1"]) {
        await lab.mustLenj("delay", host, "600ms");
        // The store may first elect another leader, and the API server choose another member.
        await eventually(`the lab to be ready with a slow ${host}`, async () => {
          const { code, stdout } = await lab.lenj("status");
          return code === 0 && !stdout.includes("not respond");
        });
        await lab.mustLenj("clear", "--all");
      }
      await lab.mustLenj("partition", "scheduler-1", "apiserver-1");
      await eventually("the Lease to expire", async () => (await lab.status()).includes("scheduler-1 is not ready: it fails"));
      expect((await lab.lenj("status")).code).toBe(1);
      await lab.mustLenj("heal");
      await lab.up();
      await lab.mustLenj("kill", "store-1", "--hold");
      await lab.mustLenj("power-off", "node-3");
      expect(await lab.mustLenj("up")).toMatch(/lab works, but not all of it:\n +store-1 is down.*\n( .*\n)* +node-3 is powered off/);
      expect(await lab.mustLenj("status")).toContain("Unhealthy:");
      await lab.must(["cordon", "node-1", "node-2"]);
      expect(await diagnose(lab)).toMatch(/were unschedulable.*\[pod-not-scheduled\]/);
      await lab.must(["run", "waiting", "--image=lenj.local/pause:1", '--overrides={"spec":{"nodeSelector":{"absent":"yes"}}}']);
      expect((await lab.lenj("why", "pod/waiting")).stdout).toContain("`lenj power on node-3`");
      await lab.must(["uncordon", "node-1", "node-2"]);
      await lab.mustLenj("pause", "node-2/proxy");
      expect(await lab.lenj("status")).toMatchObject({ code: 1, stdout: expect.stringContaining("The lab is not ready.") });
      expect(await lab.lenj("up")).toMatchObject({ code: 1, stderr: expect.stringContaining("`lenj resume node-2/proxy`") });
    } finally {
      await lab.down();
    }
  });
});

describeLab("a lab whose directory is moved", () => {
  it("stops, and starts at the new place", async () => {
    const lab = await Lab.own("--compact", "--nodes=1");
    const moved = new Lab(`${lab.state}-moved`);
    renameSync(lab.state, moved.state);
    try {
      await eventually("the lab to stop", () => readLabPid(readLab(moved.state)) === undefined);
      await moved.up();
    } finally {
      await moved.mustLenj("down", "--purge");
      await lab.down();
    }
  });
});

describeLab("a compact lab on a kernel without numgen, with other leader election settings", () => {
  let directory: string;
  let lab: Lab;
  const { PATH } = process.env;
  const schedulerFile = (fields: object): void =>
    writeFileSync(
      `${directory}/scheduler.yaml`,
      JSON.stringify({ apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration", ...fields }),
    );

  beforeAll(async () => {
    directory = directoryForLab("readiness");
    // The real nft, except for scripts that contain a word of the file `refused`.
    const nft = `#!/bin/sh
case " $* " in *" -f - "*) script=$(cat) ;; *) exec ${findProgram("nft")} "$@" ;; esac
if printf %s "$script" | grep -qFf ${directory}/refused; then echo "Error: Could not process rule: No such file or directory" >&2; exit 1; fi
printf '%s\\n' "$script" | ${findProgram("nft")} "$@"\n`;
    mkdirSync(`${directory}/bin`);
    writeFileSync(`${directory}/bin/nft`, nft, { mode: 0o755 });
    writeFileSync(`${directory}/refused`, "numgen\n");
    schedulerFile({ leaderElection: { leaderElect: false } });
    process.env["PATH"] = `${directory}/bin:${PATH}`;
    const settings = [`scheduler:--config=${directory}/scheduler.yaml`, "controller-manager:--leader-elect-resource-name=other"];
    const flags = ["--backend=namespaces", "--compact", "--nodes=1", `--mount=${directory}`];
    lab = await Lab.own(...flags, ...settings.map((setting) => `--component-arg=${setting}`));
  });

  afterAll(async () => {
    process.env["PATH"] = PATH;
    await lab?.down();
    rmSync(directory, { recursive: true, force: true });
  });

  it("runs a first pod", async () => {
    expect(await runFirstPod(lab)).toBe("HTTP 200");
    expect(await lab.must(["get", "leases", "-n", "kube-system", "-o", "name"])).not.toContain("kube-");
    expect(JSON.parse(await lab.mustLenj("status", "-o", "json"))).toMatchObject({ isReady: true, problems: [], problemDetails: [] });
  });

  it("logs no error", () => expectQuietLogs(lab, 8));

  it("keeps running and stays merged when a copy of its directory is purged", async () => {
    const [copy, file] = [`${directory}/copy`, `${directory}/merged`];
    await lab.mustLenj("kubeconfig", "merge", "--file", file);
    mkdirSync(copy);
    for (const name of ["lab.json", "world.pid", "merged-kubeconfig.json"]) copyFileSync(`${lab.state}/${name}`, `${copy}/${name}`);
    expect(await new Lab(copy).mustLenj("down", "--purge")).toBe("Lab is down, its state is gone\n");
    await lab.mustLenj("status");
    expect(await lab.mustLenj("list")).toContain(lab.state);
    expect(await lab.mustLenj("kubeconfig", "remove")).toContain("Removed context");
  });

  it("has a proxy that restores the tables that a user flushed", async () => {
    const policy = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "deny" }, spec: { podSelector: {} } };
    await lab.apply(JSON.stringify(policy));
    const nft = (...args: string[]) => lab.mustLenj("shell", "node-1", "nft", ...args);
    const tables = () => Promise.all(["lenj-proxy", "lenj-pods", "lenj-policies"].map((name) => nft("list", "table", "ip", name)));
    const lines = async () =>
      (await tables())
        .join("")
        .split(/[\n,]/)
        .map((line) => line.replace(/elements = |[{}\s]/g, ""))
        .sort()
        .join();
    const installed = await eventually("the tables", lines);
    expect(await lab.mustLenj("logs", "node-1/proxy")).not.toContain("Another program");
    for (const command of ["flush ruleset", "flush table ip lenj-policies"]) {
      await nft(command);
      await eventually(`the tables after ${command}`, async () => (await lines()) === installed);
    }
    await lab.must(["delete", "networkpolicy", "deny"]);
    const forwarding = "/proc/sys/net/ipv4/ip_forward";
    await lab.mustLenj("shell", "node-1", "sh", "-c", `echo 0 > ${forwarding}`);
    await eventually("IP forwarding", async () => (await lab.mustLenj("shell", "node-1", "cat", forwarding)) === "1\n");
  });

  it("has a doctor that runs a restricted pod, and deletes it also after an interruption", async () => {
    await lab.must(["label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"]);
    expect(await diagnose(lab)).toMatch(/^The lab in .*\n(ok .*\n){5}ok +it reaches the kubernetes Service\n$/);
    await lab.must(["label", "namespace", "default", "pod-security.kubernetes.io/enforce-"]);
    await lab.mustLenj("pause", "scheduler-1");
    const [program = "", ...args] = [...lab.prefix, process.execPath, lenjProgram, "--state", lab.state, "doctor"];
    const doctor = spawn(program, args, { stdio: "ignore" });
    const hasPod = async () => (await lab.must(["get", "pods", "-o", "name"])).includes("lenj-doctor");
    await eventually("the pod", hasPod);
    const { problemDetails } = JSON.parse((await lab.lenj("status", "-o", "json")).stdout);
    doctor.kill("SIGINT");
    await once(doctor, "exit");
    await lab.mustLenj("resume", "scheduler-1");
    expect(await hasPod()).toBe(false);
    const paused = { code: "process-paused", subject: "scheduler-1", remedy: "`lenj resume scheduler-1`", isBlocking: true };
    expect(problemDetails).toContainEqual(expect.objectContaining(paused));
    await lab.up();
  });

  it("has a doctor that notices a firewall that drops what pods send", async () => {
    const nft = (script: string) => lab.mustLenj("shell", "node-1", "nft", script);
    await nft("add table ip firewall; add chain ip firewall forward { type filter hook forward priority 0; policy drop; }");
    expect(await diagnose(lab)).toMatch(/EAI_AGAIN.*\[pod-no-dns\]\n.*firewall/);
    await nft("flush chain ip firewall forward; add chain ip firewall forward { policy accept; }");
    await nft("add rule ip firewall forward tcp dport 6443 drop");
    expect(await diagnose(lab)).toContain("no response from 10.96.0.1:443 [pod-no-service]");
    await nft("delete table ip firewall");
  });

  it("sends no request to a webhook from `lenj status` or `lenj up`", async () => {
    const script = 'net.createServer((socket) => (console.log("request"), socket.destroy())).listen(8443, () => console.log("listening"))';
    await lab.must(["run", "sink", "--image=lenj.local/web:1", "--command", "--", "node", "-e", script]);
    await lab.must(["wait", "--for=condition=Ready", "pod/sink", "--timeout=120s"]);
    await eventually("the server", async () => (await lab.must(["logs", "sink"])).includes("listening"));
    const url = `https://${await lab.must(["get", "pod/sink", "-o", "jsonpath={.status.podIP}"])}:8443`;
    const rules = rulesOf("*", "pods", "pods/binding", "pods/status", "endpointslices");
    await lab.apply(JSON.stringify(webhookOf(rules, { clientConfig: { url }, failurePolicy: "Ignore" })));
    const count = async () => (await lab.must(["logs", "sink"])).split("request").length - 1;
    const call = () => lab.must(["run", "p", "--image=lenj.local/pause:1", "--dry-run=server"]);
    await eventually("the webhook to be called", async () => (await call().then(count)) > 0);
    const before = await count();
    await lab.mustLenj("status");
    await lab.mustLenj("up");
    expect(await count()).toBe(before);
    await lab.must(["delete", "validatingwebhookconfiguration/dead", "pod/sink", "--now"]);
  });

  it("is not ready while its only node is frozen, even if that node's processes are resumed", async () => {
    await lab.mustLenj("pause", "node-1");
    await lab.mustLenj("resume", "node-1/kubelet");
    expect(await lab.lenj("status")).toMatchObject({ code: 1, stdout: expect.stringContaining("node-1 is frozen: `lenj resume node-1`") });
    expect((await lab.lenj("up")).code).toBe(1);
    await lab.mustLenj("resume", "node-1");
    await lab.up();
  });

  it("lists a namespace that waits for a dead APIService, which goes with the APIService", async () => {
    const service = { namespace: "default", name: "absent" };
    const spec = {
      group: "example.test",
      version: "v1",
      groupPriorityMinimum: 100,
      versionPriority: 1,
      service,
      insecureSkipTLSVerify: true,
    };
    await lab.apply(
      JSON.stringify({ apiVersion: "apiregistration.k8s.io/v1", kind: "APIService", metadata: { name: "v1.example.test" }, spec }),
    );
    await lab.must(["delete", "namespace", await lab.namespace("ending"), "--wait=false"]);
    await eventually("the failing reconcile", async () => (await lab.mustLenj("status")).includes("discovery fails for example.test/v1"));
    expect(await lab.mustLenj("logs", "controller-manager-1")).toMatch(/Reconcile keeps failing.*discovery fails/);
    await lab.must(["delete", "apiservice", "v1.example.test"]);
    await lab.must(["wait", "--for=delete", "namespace/ending", "--timeout=60s"]);
  });

  it("is not ready while its proxy's syncs fail, and quotes nft", async () => {
    writeFileSync(`${directory}/refused`, "lenj-proxy\n");
    await lab.must(["create", "service", "clusterip", "late", "--tcp=80"]);
    const problem =
      /node-1\/proxy is not ready: it fails its readiness check \(last error of node-1\/proxy: Sync failed: .*Could not process rule/;
    await eventually("the status to fail", async () => problem.test(await lab.status()));
    expect((await lab.lenj("status")).code).toBe(1);
    const up = await lab.lenj("up", "--timeout=1s");
    expect(up).toMatchObject({ code: 1, stderr: expect.stringMatching(problem) });
    expect(up.stderr).toContain("--timeout has passed");
    writeFileSync(`${directory}/refused`, "numgen\n");
    expect(await lab.mustLenj("up")).toContain("lab is ready");
  });

  it("has a doctor that finds why no pod can be created, placed, bound or started, or DNS is unreachable", async () => {
    const expectFinding = async (finding: RegExp, change: string[], undo: string[], ...flags: string[]) => {
      await lab.must(change);
      const found = await diagnose(lab, ...flags);
      await lab.must(undo);
      expect(found).toMatch(finding);
    };
    const replace = (object: string, path: string, value: unknown) => [
      ...["patch", object, "-n", "kube-system", "--type=json"],
      `--patch=${JSON.stringify([{ op: "replace", path, value }])}`,
    ];
    // The scheduler then cannot write its reason to the pod either.
    const subject = (name: string) => replace("clusterrolebinding/system:kube-scheduler", "/subjects/0/name", name);
    await expectFinding(
      /\[pod-not-scheduled\]\n.*lenj logs scheduler-1/,
      subject("nobody"),
      subject("system:kube-scheduler"),
      "--timeout=3s",
    );
    await lab.up();
    const port = (number: number) => replace("service/kube-dns", "/spec/ports/0/port", number);
    await expectFinding(/\[pod-no-dns\]/, port(54), port(53));
    await expectFinding(/were unschedulable.*\[pod-not-scheduled\]/, ["cordon", "node-1"], ["uncordon", "node-1"]);
    const taint = (suffix: string) => ["taint", "node", "node-1", `gpu:NoSchedule${suffix}`];
    await expectFinding(/untolerated taint.*\[pod-not-scheduled\]/, taint(""), taint("-"));
    const file = `${directory}/admission.json`;
    const expectRefusal = (finding: RegExp, items: object[], ...flags: string[]) => {
      writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
      return expectFinding(finding, ["create", "-f", file], ["delete", "-f", file], ...flags);
    };
    const dead = (operation: string, resource: string) => [webhookOf(rulesOf(operation, resource))];
    await expectRefusal(/webhook "dead.example.test".*\[pod-refused\]/, dead("CREATE", "pods"));
    await expectRefusal(/webhook "dead.example.test".*\[pod-not-scheduled\]/, dead("CREATE", "pods/binding"), "--timeout=3s");
    await expectRefusal(/webhook "dead.example.test".*\[pod-not-started\]/, dead("CREATE", "serviceaccounts/token"), "--timeout=10s");
    await expectRefusal(/\[pod-not-started\]\n.*lenj logs NODE\/kubelet/, dead("UPDATE", "pods/status"), "--timeout=5s");
    const metadata = { name: "no-binding" };
    const spec = { matchConstraints: { resourceRules: rulesOf("CREATE", "pods/binding") }, validations: [{ expression: "false" }] };
    const binding = { policyName: metadata.name, validationActions: ["Deny"] };
    await expectRefusal(
      /no-binding.* denied .*\[pod-not-scheduled\]/,
      [
        { apiVersion: admission, kind: "ValidatingAdmissionPolicy", metadata, spec },
        { apiVersion: admission, kind: "ValidatingAdmissionPolicyBinding", metadata, spec: binding },
      ],
      "--timeout=3s",
    );
  });

  it("lists a controller whose role was edited", async () => {
    const patch = (name: string) => JSON.stringify([{ op: "replace", path: "/subjects/0/name", value: name }]);
    const bind = (name: string) =>
      lab.must(["patch", "clusterrolebinding/system:controller:endpointslice-controller", "--type=json", "-p", patch(name)]);
    await bind("nobody");
    await lab.must(["create", "service", "clusterip", "unserved", "--tcp=80"]);
    await eventually("the failing reconcile", async () => (await lab.status()).includes("[controller-failing]"));
    expect(await diagnose(lab)).toMatch(/Failing reconciles:\n.*endpointslice.*forbidden/);
    await bind("endpointslice-controller");
    await lab.must(["delete", "service", "unserved"]);
  });

  it("starts with a broken webhook for pods, and leaves its API reachable with one for Leases", async () => {
    await lab.apply(JSON.stringify(webhookOf(rulesOf("CREATE", "pods"))));
    await lab.mustLenj("down");
    await lab.up();
    await lab.apply(JSON.stringify(webhookOf(rulesOf("*", "leases"))));
    await lab.mustLenj("down");
    const cause = /controller-manager-1 is not ready.*webhook "dead.example.test".*`lenj doctor`.*\[process-not-ready\]/;
    expect((await lab.lenj("up", "--timeout=5s")).code).toBe(1);
    await eventually("the cause", async () => cause.test(await lab.status()));
    await lab.must(["delete", "validatingwebhookconfiguration", "dead"]);
    expect(await lab.mustLenj("up")).toContain("lab is ready");
  });

  it("says that a running lab does not get a changed variable about pulls", async () => {
    const up = [
      ...lab.prefix,
      "env",
      "LENJ_INSECURE_REGISTRIES=registry.example.test",
      process.execPath,
      lenjProgram,
      "--state",
      lab.state,
      "up",
    ];
    expect((await run(up[0] ?? "", up.slice(1))).stdout).toContain("it was started with another LENJ_INSECURE_REGISTRIES");
    await lab.mustLenj("down");
    for (const said of ["lab is ready", "lab is already up"]) {
      const { stdout } = await run(up[0] ?? "", up.slice(1));
      expect([stdout.includes(said), stdout.includes("it was started with another")]).toEqual([true, false]);
    }
  });

  it("starts with a cordoned node and a quota of no pods, which the doctor reports", async () => {
    await lab.must(["cordon", "node-1"]);
    await lab.must(["create", "quota", "none", "--hard=pods=0"]);
    await lab.mustLenj("down");
    expect(await lab.mustLenj("up")).toContain("lab is ready");
    await lab.must(["uncordon", "node-1"]);
    expect(await diagnose(lab)).toMatch(/exceeded quota: none.*\[pod-refused\]/);
    await lab.must(["delete", "quota", "none"]);
  });

  it("names the fields of a kubelet's file that have no effect, and the settings that a rewind restores", async () => {
    await lab.mustLenj("snapshot", "save", "plain");
    // As if it had been saved without LENJ_PULL_THROUGH=off, which tests always have.
    const facts = `${lab.state}/snapshots/plain/snapshot.json`;
    writeFileSync(facts, readFileSync(facts, "utf8").replace('"pullThrough":false', '"pullThrough":true'));
    await lab.mustLenj("down");
    const fields = { maxpods: 5, registryBurst: 3, clusterDNS: ["127.0.0.9"] };
    const file = `${directory}/kubelet.yaml`;
    writeFileSync(file, JSON.stringify({ apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration", ...fields }));
    const { stderr } = await lab.lenj("up", `--component-arg=kubelet:--config=${file}`, "--timeout=60s");
    expect(stderr).toContain(`Warning: the kubelet ignores these settings in ${file}:\n  unknown field "maxpods"\n  registryBurst`);
    expect(await diagnose(lab)).toContain("[pod-no-dns]");
    await lab.mustLenj("snapshot", "save", "configured");
    rmSync(file);
    expect((await lab.lenj("rewind", "configured")).stderr).toContain(`the file of --config does not exist: ${file}`);
    await lab.mustLenj("status");
    expect(await lab.mustLenj("rewind", "plain")).toContain("These settings are the snapshot's again: components\n");
    expect(JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")).pullThrough).toBe(false);
  });

  it("has a doctor that notices the missing key of a Secret, and keeps that Secret's dependents", async () => {
    const providers = [{ aescbc: { keys: [{ name: "first", secret: Buffer.alloc(32, 1).toString("base64") }] } }, { identity: {} }];
    const [file, apiVersion] = [`${directory}/encryption.yaml`, "apiserver.config.k8s.io/v1"];
    writeFileSync(
      file,
      JSON.stringify({ apiVersion, kind: "EncryptionConfiguration", resources: [{ resources: ["secrets"], providers }] }),
    );
    const restart = (value: string) =>
      lab.mustLenj("down").then(() => lab.lenj("up", `--component-arg=apiserver:--encryption-provider-config=${value}`));
    expect((await restart(file)).code).toBe(0);
    const uid = await lab.must(["create", "secret", "generic", "owner", "-o", "jsonpath={.metadata.uid}"]);
    const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name: "owner", uid }];
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "child", ownerReferences } }));
    await restart("");
    expect(await diagnose(lab)).toMatch(/\/registry\/secrets\/default\/owner: it is encrypted.*\[objects-unreadable\]/);
    await eventually("the garbage collector to fail", async () => /garbage.collector.*default\/child/.test(await lab.status()));
    expect((await restart(file)).code).toBe(0);
    await lab.must(["get", "secret/owner", "configmap/child"]);
  });

  it("removes the nodes that it no longer has", async () => {
    await lab.mustLenj("down");
    await lab.up("--nodes=2", "--fake-nodes=1", "--node-group=g,min=1,taint:old:NoSchedule");
    const isTainted = async () => (await lab.kubectl(["get", "node", "g-1", "-o", "json"])).stdout.includes('"key": "old"');
    await eventually("the group's node", isTainted);
    await lab.mustLenj("down");
    const [, remedy = ""] = /old labels and taints: `kubectl (.*)`/.exec(await lab.mustLenj("up", "--node-group=g,min=1")) ?? [];
    await lab.must(remedy.split(" "));
    await eventually("the node to register again", async () => (await lab.kubectl(["get", "node", "g-1"])).code === 0);
    expect(await isTainted()).toBe(false);
    await lab.mustLenj("down");
    expect(await lab.mustLenj("up", "--nodes=1", "--fake-nodes=0", "--node-group=none")).toContain("removed fake-1, g-1, node-2,");
    expect(await lab.must(["get", "nodes", "-o", "name"])).toBe("node/node-1\n");
  });

  it("gives pods new addresses when their node registers again, and routes to them", async () => {
    const read = (object: string, path: string) => lab.must(["get", object, "-o", `jsonpath={${path}}`]);
    await lab.must(["run", "moved", "--image=lenj.local/web:1"]);
    await lab.must(["wait", "--for=condition=Ready", "pod/moved", "--timeout=120s"]);
    const before = await read("pod/moved", ".status.podIP");
    const readRange = async () => (await lab.kubectl(["get", "node", "node-1", "-o", "jsonpath={.spec.podCIDR}"])).stdout;
    const first = await readRange();
    // A controller manager that has just started may hand out the same range once more.
    await eventually("another pod CIDR", async () => {
      await lab.must(["delete", "node", "node-1", "--wait=false"]);
      return (await eventually("a pod CIDR", async () => (await readRange()) || undefined)) !== first;
    });
    await eventually("another address", async () => ![before, ""].includes(await read("pod/moved", ".status.podIP")));
    const network = (address: string): string => address.split(".", 3).join(".");
    expect(network(await read("pod/moved", ".status.podIP"))).toBe(network(await read("node/node-1", ".spec.podCIDR")));
    const proxy = ["get", "--raw", "/api/v1/namespaces/default/pods/moved:8080/proxy/", "--request-timeout=5s"];
    await eventually("a response through the api-server", async () => (await lab.kubectl(proxy)).code === 0);
  });

  it("keeps a port that the user chose, and says when it replaces its own", async () => {
    const port = await freePort();
    await lab.mustLenj("down");
    await lab.up(`--registry-port=${port}`);
    await lab.mustLenj("down");
    const [ingress] = JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")).ports.ingress;
    // Another lab may have taken it already.
    const servers = [port, ingress].map((one) =>
      createServer()
        .on("error", () => {})
        .listen(one, "127.0.0.1"),
    );
    try {
      expect(await lab.lenj("up")).toMatchObject({ code: 1, stderr: expect.stringContaining("Choose another port with --registry-port") });
      servers[0]?.close();
      expect(await lab.mustLenj("up")).toContain(`port ${ingress} is in use, so the lab's --ingress-port is now`);
    } finally {
      for (const server of servers) server.close();
    }
  });

  it("is found, and left running, from a shell with another TMPDIR", async () => {
    await lab.mustLenj("up");
    const [program = "", ...args] = [...lab.prefix, "env", `TMPDIR=${lab.state}/logs`, process.execPath, lenjProgram];
    const elsewhere = (command: string) => run(program, [...args, "--state", lab.state, command]);
    expect(await elsewhere("status")).toMatchObject({ code: 0 });
    expect((await elsewhere("up")).stdout).toContain("lab is already up");
  });

  it("starts with a TMPDIR that is too long for a socket, and prints its HTTPS port", async () => {
    await lab.mustLenj("down");
    const long = `${lab.state}/logs/${"x".repeat(120)}`;
    mkdirSync(long);
    const [program = "", ...args] = [...lab.prefix, "env", `TMPDIR=${long}`, process.execPath, lenjProgram, "--state", lab.state, "up"];
    const { stdout } = await run(program, args);
    expect(stdout).toContain("lab is ready");
    expect(stdout).toContain(`HTTPS: port ${JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")).ports.ingress[1]}`);
  });

  it("finishes a start whose steps nobody reads", async () => {
    await lab.mustLenj("down");
    const [program = "", ...args] = [...lab.prefix, process.execPath, lenjProgram, "--state", lab.state, "up"];
    await run("sh", ["-c", '"$@" | true', "sh", program, ...args]);
    expect(await lab.lenj("status")).toMatchObject({ code: 0 });
  });

  it("restarts on its ports when its socket is gone", async () => {
    const readPorts = () => JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")).ports;
    const ports = readPorts();
    rmSync(labPaths(lab.state).sockets, { recursive: true });
    expect((await lab.lenj("faults")).stderr).toContain("is running, but has no sockets");
    const output = await lab.mustLenj("up");
    expect(output).toContain("found the state of an earlier start");
    expect(output).toContain(`npx lenj --state ${labPaths(lab.state).state} down`);
    expect(readPorts()).toEqual(ports);
  });

  it("is not ready while a CNI plugin is missing", async () => {
    mkdirSync(`${lab.state}/cni`, { recursive: true });
    writeFileSync(`${lab.state}/cni/10.conflist`, JSON.stringify({ cniVersion: "1.0.0", name: "n", plugins: [{ type: "lenj-absent" }] }));
    await eventually("the missing plugin", async () => (await lab.status()).includes('failed to find plugin "lenj-absent"'));
    expect((await lab.lenj("status")).code).toBe(1);
    rmSync(`${lab.state}/cni`, { recursive: true });
    expect(await lab.mustLenj("up")).toContain("lab is ready");
  });

  it("names a store's damaged identity file, and keeps its data if the user follows the message", async () => {
    await lab.must(["create", "configmap", "identity"]);
    await lab.mustLenj("down");
    const file = `${lab.state}/hosts/store-1/member/identity.json`;
    writeFileSync(file, "");
    expect((await lab.lenj("up")).stderr).toContain(`${file} is empty. If this is the only member, delete the file`);
    rmSync(file);
    await lab.mustLenj("down");
    await lab.up();
    await lab.must(["delete", "configmap", "identity"]);
  });

  it("refuses a kubelet's --resolv-conf that does not exist, and a new node whose mount has lost its source", async () => {
    const source = `${directory}/source`;
    mkdirSync(source);
    await lab.mustLenj("down");
    const refusal = await lab.lenj("up", `--component-arg=kubelet:--resolv-conf=${directory}/absent`);
    expect(refusal).toMatchObject({ code: 1, stderr: expect.stringContaining(`Cannot read ${directory}/absent, which --resolv-conf`) });
    await lab.mustLenj("down");
    await lab.up("--component-arg=kubelet:--resolv-conf=/etc/resolv.conf", `--mount=${source}:/source`);
    rmSync(source, { recursive: true });
    expect((await lab.lenj("scale", "nodes", "2")).stderr).toContain(`Cannot mount ${source} at /source: it does not exist`);
    expect(readLab(lab.state).config.nodes).toBe(1);
    mkdirSync(source);
  });

  it("warns of a flag that replaces the lab's registry", async () => {
    await lab.mustLenj("down");
    const { stderr } = await lab.lenj("up", "--component-arg=runtime:--registry-mirror=http://127.0.0.1:1");
    expect(stderr).toContain("Warning: --registry-mirror of runtime replaces the lab's own");
    await lab.mustLenj("down");
    await lab.up("--component-arg=runtime:--registry-mirror=http://10.200.0.1:5000");
  });

  it("honours --allow-privileged=false", async () => {
    await lab.mustLenj("down");
    await lab.up("--component-arg", "apiserver:--allow-privileged=false");
    const create = (...flags: string[]) => lab.kubectl(["run", "p", "--image=lenj.local/pause:1", "--dry-run=server", ...flags]);
    expect((await create("--privileged")).stderr).toContain(
      "spec.containers[0].securityContext.privileged: Forbidden: disallowed by cluster policy",
    );
    expect((await create()).code).toBe(0);
  });

  it("refuses settings with which it cannot start", async () => {
    await lab.mustLenj("down");
    const label = await lab.lenj("up", "--component-arg=kubelet:--node-labels=a=b,node-role.kubernetes.io/worker=");
    expect(label.stderr).toContain("a kubelet may not set the label node-role.kubernetes.io/worker");
    schedulerFile({ clientConnection: { kubeconfig: "/etc/kubernetes/admin.conf" } });
    expect((await lab.lenj("up")).stderr).toMatch(/clientConnection.kubeconfig in \S+ is \/etc\/kubernetes\/admin.conf/);
  });

  it("runs a scheduler whose file names kubeadm's kubeconfig", async () => {
    schedulerFile({ clientConnection: { kubeconfig: "/etc/kubernetes/scheduler.conf" } });
    await lab.up();
    await lab.mustLenj("down");
  });

  it("names the component that ends its combined process, and the reason", async () => {
    schedulerFile({ profiles: [{ plugins: { score: { enabled: [{ name: "Absent" }] } } }] });
    expect(await lab.lenj("up")).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/scheduler-1 keeps exiting \(exit code 1: .*Absent/),
    });
  });
});
