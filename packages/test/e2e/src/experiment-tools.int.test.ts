// Steps, probes, clients and saved runs, on the in-process backend and with servers on this host.
// @jest-quiet: a stall of a second makes a verdict INCONCLUSIVE.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { describeNeeding, temporaryDirectory } from "@lenj/base/testing";
import { Ajv } from "ajv";
import { parse } from "yaml";
import { eventually, lenjProgram, repository, run, stop } from "./lab.js";
import { readPage } from "./page.js";

describeNeeding(["kubectl", "prometheus", "python"], "lenj experiment", () => {
  const cwd = temporaryDirectory("experiment-tools");
  const experiment = (...args: string[]) => run(process.execPath, [lenjProgram, "experiment", ...args], { cwd });
  const runText = (name: string, text: string) => {
    writeFileSync(`${cwd}/${name}.yaml`, `name: ${name}\n${text}`);
    return experiment("run", `${name}.yaml`, "--backend", "in-process", "--save", `${name}.run`, "--seed", "1");
  };

  it("runs each kind of step on its condition, and aborts when a probe exceeds its bound", async () => {
    const web = (cel: string): string => `when: { object: deployment/web, cel: "${cel}" }`;
    const text = `duration: 10m
namespace: shop
steps:
  - { at: 0, apply: ${repository}examples/deployment.yaml }
  - { ${web("object.status.readyReplicas > 0")}, scale: deployment/web, replicas: 5 }
  - { ${web("object.status.readyReplicas == 5")}, rollout: deployment/web, image: "web:2" }
  - when: { objects: pods, cel: "size(objects) == 5 && objects.all(pod, pod.spec.containers[0].image == 'web:2')" }
    drain: node-1
  - when: { objects: pods, cel: "size(objects) == 5 && objects.all(pod, pod.spec.containers[0].image == 'web:2' && pod.spec.nodeName != 'node-1')" }
    run: kubectl -n $LENJ_NAMESPACE label deployment/web done=yes
probes:
  - { name: unlabelled, phases: during, objects: deployments.apps, selector: done, cel: size(objects) == 0, expect: { recovery: 1s } }
  - { name: uncordoned, phases: after, object: node/node-1, cel: "!has(object.spec.unschedulable)" }
expect: { abort: true }`;
    const { stdout, code } = await runText("steps", text);
    expect(stdout).toMatch(
      /drain node-1 started.*probe unlabelled exceeded a bound.*\nhealthy .*BROKEN: checks of probe unlabelled failed for/s,
    );
    expect(code).toBe(1);
    writeFileSync(`${cwd}/looser.yaml`, `name: x\n${text.replace("recovery: 1s", "recovery: 1h")}`);
    expect(await experiment("judge", "steps.run", "--expect", "looser.yaml")).toMatchObject({
      code: 2,
      stdout: expect.stringContaining("UNPROVEN: the run was aborted"),
    });
  }, 180_000);

  it("leaves a sidecar its image in a rollout", async () => {
    const spec = "{ containers: [{ name: web, image: 'shop:5000/web:1' }, { name: cache, image: 'redis:7' }] }";
    const template = `{ metadata: { labels: { app: web } }, spec: ${spec} }`;
    writeFileSync(
      `${cwd}/sidecar-app.yaml`,
      `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web }, spec: { selector: { matchLabels: { app: web } }, template: ${template} } }`,
    );
    const cel = "object.spec.template.spec.containers.map(c, c.image) == ['shop:5000/web:2', 'redis:7']";
    const steps = "[{ at: 0, rollout: deploy/web, image: 'shop:5000/web:2' }]";
    const probes = `[{ name: images, phases: after, object: deploy/web, cel: "${cel}" }]`;
    const text = `duration: 1s\nmanifests: [sidecar-app.yaml]\nsteps: ${steps}\nprobes: ${probes}\nexpect: { healedWithin: 5s }`;
    expect((await runText("sidecar", text)).stdout).toContain("PASSED");
  }, 180_000);

  it("says why a rollout did not finish", async () => {
    const spec = "{ nodeSelector: { zone: none }, containers: [{ name: web, image: web }] }";
    const template = `{ metadata: { labels: { app: web } }, spec: ${spec} }`;
    writeFileSync(
      `${cwd}/nowhere.yaml`,
      `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web }, spec: { selector: { matchLabels: { app: web } }, template: ${template} } }`,
    );
    const steps = "[{ at: 0, apply: nowhere.yaml }, { when: { object: deployment/web, cel: 'true' }, rollout: deploy/web, timeout: 5s }]";
    const { stdout } = await runText("stuck", `duration: 8s\nsteps: ${steps}\nexpect: { healedWithin: 1s }`);
    expect(stdout).toContain("it did not finish within 5 s: deployment default/web has 0 of 1 pods Ready (Unschedulable)");
  }, 180_000);

  it("passes and fails each kind of probe against Prometheus", async () => {
    const free = createServer().listen(0, "127.0.0.1");
    await once(free, "listening");
    const address = `127.0.0.1:${(free.address() as AddressInfo).port}`;
    await once(free.close(), "close");
    const flags = ["--config.file=/dev/null", `--storage.tsdb.path=${cwd}/tsdb`, `--web.listen-address=${address}`];
    const prometheus = spawn("prometheus", flags, { cwd, stdio: "ignore" });
    const url = `http://${address}`;
    const metric = `url: "${url}/metrics", metric: 'prometheus_http_requests_total{code=~"2.."}'`;
    const passing = [
      `http: "${url}/-/ready", body: Ready`,
      `tcp: "${address}"`,
      `${metric}, min: 1`,
      `url: "${url}", promql: "vector(2) + 1", min: 3, max: 3`,
    ];
    const failing = {
      [`http: "${url}/none"`]: "status 404",
      [`http: "${url}/-/ready", body: Busy`]: "does not match Busy",
      [`${metric}, max: 0`]: "above 0",
      [`url: "${url}", promql: missing, min: 1`]: "missing has no sample",
      'run: "echo sorry >&2; exit 3"': "exit code 3: sorry",
      [`grpc: "${address}"`]: "",
    };
    const probes = [
      ...passing.map((one) => `${one}, timeout: 30s`),
      `url: "${url}", promql: errors, max: 0, timeout: 30s, phases: during`,
      `url: "${url}", promql: "(", max: 0, timeout: 30s, phases: during`,
      ...Object.keys(failing).map((one) => `${one}, timeout: 30s, phases: during`),
    ];
    try {
      const { stdout } = await runText(
        "probes",
        `duration: 1ms\nprobes:\n${probes.map((one, n) => `  - { name: p${n}, ${one} }\n`).join("")}`,
      );
      expect(stdout).toContain("UNPROVEN: errors never had a sample");
      expect(stdout).toMatch(/UNPROVEN: a promql check could not be evaluated: .*parse error/);
      expect(stdout.match(/BROKEN.*/g)).toEqual(Object.values(failing).map((text) => expect.stringContaining(text)));
    } finally {
      await stop(prometheus);
    }
  }, 180_000);

  it("gives up on a pattern that backtracks without end, and still evaluates a lookahead", async () => {
    const probes = [
      `{ name: endless, run: "echo ${"a".repeat(80)}!", output: '^(a+)+$', phases: during, every: 100ms }`,
      "{ name: lookahead, run: echo ERROR, output: '^(?!.*ERROR)', phases: during }",
    ];
    const { stdout } = await runText("patterns", `duration: 2s\nprobes: [${probes.join()}]`);
    expect(stdout).toMatch(/UNPROVEN: the pattern \^\(a\+\)\+\$ took over 1 s .* \[slow-pattern\]/);
    expect(stdout).toContain('the output \\"ERROR\\" does not match');
  }, 60_000);

  it("is inconclusive if the command of a probe cannot start", async () => {
    const probes = '[{ name: a, run: [./lenj-missing], phases: during }, { name: b, run: "lenj-missing --all", phases: after }]';
    const { stdout, code } = await runText("missing", `duration: 1ms\nprobes: ${probes}\nexpect: { healedWithin: 1s }`);
    expect(stdout.match(/could not start its command: .*not found/g)).toHaveLength(2);
    expect([code, stdout.includes("BROKEN")]).toEqual([2, false]);
  }, 180_000);

  it("checks the manual's client, and is inconclusive if a step or client does not do its part", async () => {
    writeFileSync(`${cwd}/counter.py`, readPage("docs/how-to/consistency.md").files.get("counter.py") ?? "");
    const { stdout, code } = await runText(
      "clients",
      `duration: 1s
load:
  clients:
    - { name: whole, model: counter, run: [python3, counter.py] }
    - { name: broken, model: counter, run: "python3 counter.py; exit 4" }
steps:
  - { at: 0, name: slow, run: "timeout 600 sleep 600 & echo $! > pid; wait", timeout: 2s }
  - { name: never, when: { run: "false" }, run: "true" }`,
    );
    expect(stdout).toMatch(/client whole.*\n {2}add: [1-9].*\n {2}read: [1-9].*\nchecked as a counter: [1-9].*; linearizable/);
    expect(stdout.match(/UNPROVEN.*/g)?.sort()).toEqual([
      "UNPROVEN: client broken failed: exit code 4 [client-failed]",
      'UNPROVEN: the step "never" failed: its `when` condition did not hold within 1.0 s: exit code 1 [step-ineffective]',
      'UNPROVEN: the step "slow" failed: it did not finish within 2 s [step-ineffective]',
    ]);
    expect(code).toBe(2);
    await eventually(
      "the step's child to be killed",
      async () => !/^State:\s+[^Z]/m.test((await run("sh", ["-c", "cat /proc/$(cat pid)/status"], { cwd })).stdout),
    );
  }, 180_000);

  it("judges a run of an earlier release, and neither reads nor overwrites another file", async () => {
    const { stdout } = await experiment("judge", `${repository}packages/tools/experiments/testdata/0.1.0.lenj-run`);
    expect(stdout).toMatch(/\nwrites: [1-9].*BROKEN: client forgetful: 1 lost write/s);
    writeFileSync(`${cwd}/mine.run`, "notes");
    expect((await runText("mine", "duration: 1s\nload: { writes: {} }")).stderr).toContain("mine.run is not a saved run");
    expect(readFileSync(`${cwd}/mine.run`, "utf8")).toBe("notes");
  }, 60_000);
});

it.each([
  ["lab", "nodes: 2\nmount: [a:/a]\ncompact: true", "nodes: [2]"],
  ["check", "command: [a]\nsteps: [{ wait: a/b, for: delete }]\nwebhooks: { port: 1 }", "command: [a]\nsteps: [{ wiat: a/b }]"],
])("lenj schema %s accepts a valid file and refuses a wrong one", async (format, valid, wrong) => {
  const { stdout } = await run(process.execPath, [lenjProgram, "schema", format]);
  const validate = new Ajv({ allowUnionTypes: true }).compile(JSON.parse(stdout));
  expect([valid, wrong].map((text) => validate(parse(text)))).toEqual([true, false]);
});
