// docs/how-to/scheduler.md as typed, in each language. Docker is an engine of the test's own, with base images made of the host's programs.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import type { corev1 } from "@lenj/proto/k8s";
import { describeLab, directoryForLab, eventually, Lab, type Outcome, repository, run } from "./lab.js";
import { readPage } from "./page.js";
import { importPythonImage } from "./python-image.js";

const timeoutMs = 600_000;
jest.setTimeout(timeoutMs);

const page = readPage("docs/how-to/scheduler.md");
const sources = {
  TypeScript: "examples/scheduler/typescript/scheduler.ts",
  Go: "examples/scheduler/go/main.go",
  Python: "examples/scheduler/python/scheduler.py",
};
const experiment = "examples/scheduler/experiment.yaml";
const manifest = "examples/scheduler/scheduler.yaml";
const read = (path: string): string => readFileSync(`${repository}${path}`, "utf8");
const baseOf = (language: string): string => /^FROM (\S+)/.exec(read(`examples/scheduler/${language}/Dockerfile`))?.[1] ?? "";

function blockWith(text: string): string {
  const block = page.commands.find((commands) => commands.includes(text));
  if (block === undefined) throw new Error(`The tutorial has no commands with "${text}"`);
  return block;
}

it("shows the whole TypeScript scheduler, and each is under 80 lines", () => {
  expect(page.files.get("scheduler.ts")).toBe(read(sources.TypeScript));
  for (const path of Object.values(sources)) expect(read(path).trimEnd().split("\n").length).toBeLessThan(80);
});

describeLab("the scheduler tutorial", () => {
  let lab: Lab;
  let directory: string;
  let engine: ChildProcess | undefined;
  let env: NodeJS.ProcessEnv;

  function shell(commands: string, prefix: readonly string[] = []): Promise<Outcome> {
    const [program = "", ...args] = [...prefix, "bash", "-ec", commands];
    return run(program, args, { cwd: directory, env, timeoutMs });
  }

  async function type(commands: string, prefix?: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await shell(commands, prefix);
    if (code !== 0) throw new Error(`${commands}exited with ${code}:\n${stdout}\n${stderr}`);
    return stdout;
  }

  const deploy = (): Promise<string> => type(blockWith("kubectl apply"), lab.prefix);
  const trial = (): string => `eval "$(npx lenj env)"\n${blockWith("experiment run")}`;
  const log = (): Promise<string> => lab.must(["-n", "kube-system", "logs", "deployment/example-scheduler"]);

  beforeAll(async () => {
    directory = directoryForLab("scheduler");
    cpSync(`${repository}examples/scheduler`, `${directory}/examples/scheduler`, { recursive: true });
    symlinkSync(`${repository}node_modules`, `${directory}/node_modules`);
    writeFileSync(`${directory}/package.json`, JSON.stringify({ scripts: { package: `node ${repository}scripts/dist/package.js` } }));

    const report = 'echo "$DOCKER_HOST $LENJ_BASE_IMAGE $PATH" && exec sleep infinity';
    const started = spawn("sh", [`${repository}deploy/test-engine.sh`, "sh", "-c", report], { stdio: ["ignore", "pipe", "inherit"] });
    engine = started;
    const { value: line = "" } = await createInterface(started.stdout)[Symbol.asyncIterator]().next();
    const [, socket, nodeImage, PATH] = /^unix:\/\/(\S+) (\S+) (.+)/.exec(line) ?? [];
    if (socket === undefined) throw new Error(`The Docker engine did not start: ${line}`);

    lab = await Lab.shared();
    if (lab.prefix.length > 0) execFileSync("chown", ["-Rh", "nobody:", directory, socket]);
    const docker = { DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: `${directory}/docker`, DOCKER_BUILDKIT: "0" };
    env = { ...process.env, ...docker, PATH, LENJ_STATE: lab.state };
    await type(`docker tag ${nodeImage} ${baseOf("typescript")}`);
    await importPythonImage(directory, baseOf("python"), ["grpcio", "protobuf", "PyYAML"], env);
  });

  afterAll(async () => {
    if (engine?.kill() === true) await once(engine, "exit");
    rmSync(directory, { recursive: true, force: true });
    await lab?.must(["delete", "--ignore-not-found", "-f", manifest]);
  });

  describe.each(Object.keys(sources))("in %s", (language) => {
    it("builds the scheduler, and deploys it", async () => {
      await type(blockWith(`# ${language}\n`));
      await deploy();
    });

    it("passes the experiment without a restart", async () => {
      const output = await type(trial(), lab.prefix);
      expect(output).toContain("PASSED: Every pod is bound exactly once");
      expect(output).toMatch(/apiserver-1 killed.*store-\d killed/s);
      expect(output).toMatch(/bound example-scheduler\/work-\S+ to node-1$/m);
      expect(output).toMatch(/bound example-scheduler\/work-\S+ to node-2$/m);
      // The other SDKs have no REST to fall back to.
      if (language === "TypeScript") expect(output).toMatch(/cannot bind .* 14 UNAVAILABLE/);
      const { items } = await lab.get<{ items: corev1.Pod[] }>("pods", "-n", "kube-system", "-l", "app=example-scheduler");
      expect(items).toMatchObject([{ status: { containerStatuses: [{ restartCount: 0 }] } }]);
    });

    it("retries a conflict, and skips deleted pods, gated pods and an unready node", async () => {
      const namespace = await lab.namespace(`scheduler-${language.toLowerCase()}`);
      const pod = (name: string, more = ""): string =>
        `{ apiVersion: v1, kind: Pod, metadata: { name: ${name}, namespace: ${namespace} },
           spec: { schedulerName: example, containers: [{ name: web, image: "lenj.local/web:1" }], ${more} } }`;
      // Its name comes first, and it has no pods.
      const node = "{ apiVersion: v1, kind: Node, metadata: { name: a-node-without-kubelet } }";
      try {
        await lab.mustLenj("api-error", "serviceaccount/kube-system/example-scheduler", "--code=409", "--resources=pods/binding");
        await lab.apply(["", node, pod("gated", "schedulingGates: [{ name: wait }]"), pod("deleted"), pod("kept")].join("\n---\n"));
        await eventually("the conflicts", async () => /cannot bind deleted.*cannot bind kept/s.test(await log()));
        await lab.must(["-n", namespace, "delete", "pod", "deleted"]);
        await lab.mustLenj("clear", "--all");
        await eventually("the retry", async () => (await log()).includes(`bound ${namespace}/kept to node-`));
        await lab.must(["-n", namespace, "patch", "pod", "gated", "--type=merge", '--patch={"spec": {"schedulingGates": null}}']);
        await eventually("the gated pod", async () => (await log()).includes(`bound ${namespace}/gated to node-`));
        expect(await log()).not.toContain("cannot bind gated");
      } finally {
        await lab.mustLenj("clear", "--all");
        await lab.must(["delete", "node/a-node-without-kubelet", `namespace/${namespace}`, "--ignore-not-found", "--wait=false"]);
      }
    });
  });

  /** Plants a fault in the Python scheduler, and returns the report. Such a fault never heals, so the run need not wait long for that. */
  async function failWith(sound: RegExp, faulty: string, experimentText: string): Promise<string> {
    expect(read(sources.Python)).toMatch(sound);
    writeFileSync(`${directory}/${sources.Python}`, read(sources.Python).replace(sound, faulty));
    writeFileSync(`${directory}/${experiment}`, `${experimentText}expect: { healedWithin: 10s }\n`);
    await type(/^docker build.*/m.exec(blockWith("# Python\n"))?.[0] ?? "false");
    await deploy();
    const { code, stdout } = await shell(trial(), lab.prefix);
    expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringContaining("FAILED: Every pod is bound exactly once") });
    return stdout;
  }

  it("fails a scheduler that drops a pod after an error", async () => {
    // The Job gets stuck, so each wait for its progress takes its whole time.
    const report = await failWith(/succeeded = False/, "pod.spec.nodeName = node", read(experiment).replaceAll(": 2m", ": 20s"));
    expect(report).toMatch(/BROKEN: .*probe every pod is bound fails/);
  });

  it("fails a scheduler that binds twice, because it trusts its cache", async () => {
    const report = await failWith(/if is_pending\(client.*/, "if True:", read(experiment));
    expect(report).toMatch(/BROKEN: .*probe no pod is bound twice fails.*code="409"} is [1-9]\d*, above 0/);
  });
}, ["docker", "compose", "strace", "downloads", "go", "python"]);
