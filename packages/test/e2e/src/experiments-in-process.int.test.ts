// `lenj experiment run --backend in-process` needs no lab and no root.
// @jest-quiet: a stall of a second makes a verdict INCONCLUSIVE.
import { execFile } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { temporaryDirectory } from "@lenj/base/testing";
import { lenjProgram, repository, run as runProgram } from "./lab.js";

describe("an experiment on the in-process backend", () => {
  const files = temporaryDirectory("experiment-files");
  const cwd = temporaryDirectory("experiment-cwd");
  const examples = `${repository}examples`;
  let count = 0;
  const run = (file: string): Promise<{ code: unknown; stdout: string; stderr: string }> =>
    new Promise((resolve) => {
      const args = [lenjProgram, "experiment", "run", file, "--backend", "in-process"];
      execFile(process.execPath, args, { cwd }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : error.code, stdout, stderr }),
      );
    });
  const runText = (text: string, duration = "1s"): ReturnType<typeof run> => {
    const file = `${files}/${++count}.yaml`;
    writeFileSync(file, `name: x\nduration: ${duration}\n${text}`);
    return run(file);
  };

  it("passes the example for every backend, says what it did not check, and leaves no file", async () => {
    const { code, stdout, stderr } = await run(`${examples}/experiments/control-plane.yaml`);
    expect(stderr).toBe("");
    expect(stdout).toMatch(/faults injected: 4\n( {2}.*\n){4}writes: [1-9].*the lab and 1 workload\nnot checked: containers.*PASSED/s);
    expect(code).toBe(0);
    expect(readdirSync(cwd)).toEqual([]);
  }, 120_000);

  it("fails when a bound does not hold, and sees pods recover from a power loss", async () => {
    const faults = "[{ at: 0, pause: apiserver-1, for: 2s }, { at: 0, power-off: node-1, for: 1s }]";
    const { code, stdout } = await runText(
      `manifests: [${examples}/deployment.yaml]\nload: { writes: {} }\nfaults: ${faults}\nexpect: { writeGap: 1s }`,
    );
    expect(stdout).toMatch(/^healthy .*BROKEN: no write was acknowledged for/ms);
    expect(stdout).toContain("not checked: loss of unsynced writes");
    expect(code).toBe(1);
  }, 120_000);

  it("is explored until a seed fails, and then shrunk", async () => {
    const file = `${files}/explored.yaml`;
    const choices = "[{ pause: scheduler-1, for: 100ms }, { pause: apiserver-1, for: 3s }]";
    writeFileSync(
      file,
      `name: x\nduration: 1s\nload: { writes: {} }\nrandom: { every: 1s, choose: ${choices} }\nexpect: { writeGap: 2500ms }`,
    );
    const explore = (...flags: string[]) =>
      runProgram(process.execPath, [lenjProgram, "experiment", "explore", file, "--backend", "in-process", ...flags], { cwd });
    const { code, stdout } = await explore("--seed", "1", "--report", `${files}/explored.json`);
    expect(JSON.parse(readFileSync(`${files}/explored.json`, "utf8"))).toMatchObject({ result: "FAILED", faultsInjected: 1 });
    expect(await explore("--output", "/no/such/directory/x.yaml")).toMatchObject({ code: 3, stdout: "" });
    expect(stdout).toMatch(/^Seed \d+, \d faults?: FAILED$.*needs 1 of \d faults?:\n.*pause apiserver-1.*Wrote/ms);
    expect([code, readFileSync(`${files}/explored.shrunk.yaml`, "utf8").includes("random")]).toEqual([1, false]);
  }, 240_000);

  it("injects no fault into a workload that never becomes Ready, and reports why", async () => {
    const text = readFileSync(`${examples}/deployment.yaml`, "utf8").replace("      containers:", "      nodeSelector: { disk: none }\n$&");
    writeFileSync(`${files}/never.yaml`, text);
    const { code, stdout } = await runText("manifests: [never.yaml]\nreadyWithin: 3s\nfaults: [{ at: 0, kill: scheduler-1 }]");
    expect([code, stdout]).toEqual([
      2,
      expect.stringMatching(/faults injected: 0.*UNPROVEN: After 3.0 s, .*Unschedulable.*\[no-baseline\]/s),
    ]);
  }, 120_000);

  it("injects no fault while a probe has an outage already", async () => {
    const probes = 'probes: [{ name: p, run: "mkdir once", every: 200ms }]';
    const { code, stdout } = await runText(`${probes}\nfaults: [{ at: 2s, kill: scheduler-1 }]`, "3s");
    expect([code, stdout]).toEqual([2, expect.stringMatching(/faults injected: 0.*UNPROVEN: Some checks of probe p .*\[no-baseline\]/s)]);
  }, 120_000);

  it("is inconclusive when the condition that ends a fault already holds", async () => {
    const { code, stdout } = await runText(
      `faults: [{ at: 0, pause: scheduler-1, for: 30s, until: { object: node/node-1, cel: "true" } }]`,
    );
    expect([code, stdout]).toEqual([2, expect.stringContaining("ended at the first check of its `until` condition")]);
  }, 120_000);

  it("does not take a check that answers late for one that passed in time", async () => {
    const marker = `${files}/marker`;
    const faults = [
      "{ at: 0, pause: scheduler-1, for: 1s, until: { run: sleep 2 } }",
      "{ at: 0, pause: controller-manager-1, for: 30s, until: { run: sleep 1.5 } }",
      "{ when: { run: sleep 3 }, within: 1s, power-off: node-1, for: 1s }",
    ];
    const probe = `{ name: p, phases: after, run: "test -e ${marker} || sleep 5; touch ${marker}" }`;
    const { stdout } = await runText(`faults: [${faults}]\nprobes: [${probe}]\nexpect: { healedWithin: 3s }`);
    expect(stdout).toMatch(/BROKEN: recovery took \d+\.\d s; at most 3.0 s/);
    expect(stdout).toMatch(/UNPROVEN: .*pause scheduler-1.* did not hold within 1.0 s/);
    expect(stdout).toMatch(/UNPROVEN: .*pause controller-manager-1.* already held/);
    expect(stdout).toMatch(/UNPROVEN: .*power-off.* did not hold within 1.0 s/);
  }, 120_000);

  it("is inconclusive when a check's selector matches nothing, unless it expects that", async () => {
    const probe = (cel: string) => runText(`probes: [{ name: a, objects: pods, selector: app=wbe, cel: "${cel}" }]`);
    expect(await probe("objects.all(pod, pod.status.phase == 'Running')")).toMatchObject({
      code: 2,
      stdout: expect.stringContaining("UNPROVEN: a check saw no pods with app=wbe in the namespace default"),
    });
    expect((await probe("size(objects) == 0")).code).toBe(0);
  }, 120_000);

  it("says why a probe's command cannot start, without waiting for the steady state", async () => {
    const { code, stdout, stderr } = await runText("probes: [{ name: p, run: no-such-command }]");
    expect([code, stderr]).toEqual([3, expect.stringMatching(/Probe p fails before any fault: .*no-such-command/)]);
    expect((stdout + stderr).match(/probe p fails: /g)?.length ?? 0).toBeLessThan(3);
  }, 180_000);

  it("does not charge its own suspension to the cluster", async () => {
    const steps = `steps: [{ at: 0, run: "kill -STOP $PPID; sleep 4; kill -CONT $PPID" }]`;
    const { code, stdout } = await runText(`load: { writes: {} }\n${steps}\nexpect: { writeGap: 2s }`);
    expect([code, stdout]).toEqual([2, expect.stringMatching(/UNPROVEN: no write was acknowledged .* Lenj itself did not run for/)]);
  }, 120_000);

  it("leaves no earlier verdict in its report when it is killed", async () => {
    const [file, report] = [`${files}/killed.yaml`, `${files}/killed.json`];
    writeFileSync(file, 'name: x\nduration: 1s\nsteps: [{ at: 0, run: "test ! -e killed.json || kill -KILL $PPID" }]');
    for (const expected of ["PASSED", "ERROR"]) {
      await runProgram(process.execPath, [lenjProgram, "experiment", "run", file, "--backend", "in-process", "--report", report]);
      expect(JSON.parse(readFileSync(report, "utf8")).result).toBe(expected);
    }
  }, 120_000);

  it("writes its report when the reader of its output has gone", async () => {
    writeFileSync(`${files}/piped.yaml`, "name: x\nduration: 10m\nrandom: { every: 1s, choose: [{ pause: scheduler-1, for: 100ms }] }");
    const script = '"$0" "$1" experiment run piped.yaml --backend in-process --report piped.json | head -n 1';
    await new Promise((resolve) => execFile("sh", ["-c", script, process.execPath, lenjProgram], { cwd: `${files}` }, resolve));
    expect(JSON.parse(readFileSync(`${files}/piped.json`, "utf8"))).toMatchObject({ result: "INCONCLUSIVE" });
  }, 120_000);

  it("checks a sparse probe at the end, and is inconclusive if it missed a fault", async () => {
    const probes = `probes: [{ name: a, object: node/node-1, cel: "true", every: 1m, expect: { recovery: 2m } }]\nexpect: { healedWithin: 30s }`;
    const killed = await runText(`${probes}\nfaults: [{ at: 500ms, kill: scheduler-1 }]`);
    expect(killed).toMatchObject({ code: 0 });
    const paused = await runText(`${probes}\nfaults: [{ at: 3s, pause: scheduler-1, for: 2s }]`, "7s");
    expect(paused).toMatchObject({ code: 2, stdout: expect.stringContaining("fell between two checks of probe a") });
  }, 120_000);

  it("is inconclusive if a release never runs, or a drain evicts nothing", async () => {
    const text = readFileSync(`${examples}/deployment.yaml`, "utf8").replace("      containers:", "      nodeSelector: { disk: none }\n$&");
    writeFileSync(`${files}/stuck.yaml`, text);
    writeFileSync(`${files}/new.yaml`, text.replace("name: web", "name: new").replaceAll("app: web", "app: new"));
    const steps = "steps: [{ at: 0, apply: stuck.yaml }, { at: 0, apply: new.yaml }]";
    const released = await runText(`namespace: a\nmanifests: [${examples}/deployment.yaml]\n${steps}\nexpect: { healedWithin: 5s }`);
    expect(released.stdout.match(/(UNPROVEN|BROKEN).*/g)).toEqual([
      expect.stringMatching(/deployment a\/new was created during the run, but its pod new-\S+ did not become/),
      expect.stringMatching(/deployment a\/web was changed during the run, but its pod web-\S+ did not become/),
    ]);
    expect(await runText("steps: [{ at: 0, drain: node-1 }]")).toMatchObject({
      code: 2,
      stdout: expect.stringContaining("no drain evicted"),
    });
    expect(
      (await runText(`manifests: [${examples}/deployment.yaml]\nsteps: [{ at: 0, drain: node-1 }, { at: 0, drain: node-2 }]`)).code,
    ).toBe(0);
  }, 180_000);

  it("is inconclusive if a release cannot create its pods, while the older ones serve", async () => {
    const text = readFileSync(`${examples}/deployment.yaml`, "utf8").replace("      containers:", "      serviceAccountName: none\n$&");
    writeFileSync(`${files}/refused.yaml`, text);
    const start = `namespace: a\nmanifests: [${examples}/deployment.yaml]\nexpect: { healedWithin: 5s }`;
    const { code, stdout } = await runText(`${start}\nsteps: [{ at: 0, apply: refused.yaml }]`);
    expect([code, stdout]).toEqual([
      2,
      expect.stringContaining("deployment a/web was changed during the run, but its rollout did not finish"),
    ]);
  }, 120_000);

  it("is inconclusive if a client tries nothing after the end", async () => {
    const lines = ["invoke", "ok"].map((type) => JSON.stringify({ process: 1, type, f: "read", value: 0 })).join("\n");
    writeFileSync(`${files}/once.jsonl`, `${lines}\n`);
    const { code, stdout } = await runText(
      `load: { clients: [{ name: c, model: counter, run: "cat once.jsonl -" }] }\nexpect: { healedWithin: 1s }`,
    );
    expect([code, stdout]).toEqual([2, expect.stringContaining("UNPROVEN: client c has tried no operation since the end")]);
  }, 120_000);

  it("does not abort for a percentage while a step may prolong the run", async () => {
    const probes = 'probes: [{ name: p, run: "test ! -e down", every: 200ms, expect: { availability: 30% } }]';
    const steps = 'steps: [{ at: 0, run: "touch down; sleep 2; rm down; sleep 6" }]';
    const { code, stdout } = await runText(`${probes}\n${steps}\nexpect: { abort: true }`);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/checks of probe p: \d+, [1-9]\d* failed/)]);
  }, 120_000);

  it("is inconclusive if a step changes nothing", async () => {
    const steps = `steps: [{ at: 0, apply: ${examples}/deployment.yaml }, { at: 0, scale: deployment/web, replicas: 3 }]`;
    const { stdout } = await runText(`namespace: a\nmanifests: [${examples}/deployment.yaml]\n${steps}`);
    expect(stdout.match(/(?<=UNPROVEN.* changed nothing: ).*/g)?.sort()).toEqual([
      "deployment/web already had that many replicas [step-ineffective]",
      "its objects were already as in the file [step-ineffective]",
    ]);
  }, 120_000);

  it("counts what its faults hit", async () => {
    const { code, stdout } = await runText(`load: { writes: { clients: 1 } }
faults:
  - { at: 0, delay: apiserver-1, latency: 1ms }
  - { at: 0, api-error: serviceaccount/default }
  - { at: 0, partition: controller-manager-1, for: 3s }`);
    expect(stdout).toMatch(/delay apiserver-1: .*hit [1-9]\d* packets/);
    expect(stdout).toMatch(/partition controller-manager-1: .*hit [1-9]\d* packet/);
    expect(stdout).toMatch(/UNPROVEN: the fault "api-error .* hit no request/);
    expect(code).toBe(2);
  }, 120_000);

  it.each([
    ["faults: [{ at: 0, loss: node-1, percent: 5% }]", "the in-process backend does not support the loss fault"],
    ["faults: [{ at: 0, power-off: node-1, graceful: true }]", "does not support a graceful power-off"],
    ["load: { requests: [{ service: web }] }", "the in-process backend does not support load.requests"],
  ])(
    "refuses %s before any load",
    async (text, message) => {
      expect(await runText(text)).toEqual({ code: 3, stdout: "", stderr: expect.stringContaining(message) });
    },
    60_000,
  );
});
