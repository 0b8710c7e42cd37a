// `lenj learn` in the playground's session: what it accepts, what it rejects, and what a reset leaves alone.
import { listUnits } from "@lenj/course/catalog";
import { readContent } from "@lenj/playground/drivers/content";
import { type Session, startSession } from "@lenj/playground/session/session";

jest.setTimeout(120_000);

const content = readContent();
const guide = content.course["teaching.md"] ?? "";
const example = /^````markdown\n(.*?)^````$/ms.exec(guide)?.[1] ?? "";
let session: Session;

const section = (summary: string, language: string, text: string): string =>
  `<details><summary>${summary}</summary>\n\`\`\`${language}\n${text}\n\`\`\`\n</details>\n`;

function saveLesson({ setup = "true", check = "- { get: configmap/done, message: Done }", solution = "true", more = "" }): void {
  const sections = section("Setup", "sh", setup) + section("Check", "yaml", check) + section("Solution", "sh", solution);
  session.files.write(`${session.cwd}/own.md`, `# Own\n## Exercise\n${sections}${more}`);
}

async function type(script: string, exitCode = 0): Promise<string> {
  const result = await session.run(script);
  if (result.exitCode !== exitCode) throw new Error(`${script} exited with ${result.exitCode}:\n${result.output}`);
  return result.output;
}

beforeAll(async () => {
  session = await startSession({ seed: 1, content });
});
afterEach(() => type("lenj learn reset"));
afterAll(() => session.close());

it("lists every unit in the syllabus, and starts each lesson by the name that it gives", () => {
  for (const { kind, name, path, title } of listUnits(content.course)) {
    expect(content.course["README.md"]).toContain(kind === "lesson" ? `[${title}](${path})` : `\`${name}\``);
    if (kind === "lesson") expect(content.course[path]).toContain(`\`lenj learn start ${name}\``);
  }
});

it("runs the example of the teachers' guide", async () => {
  session.files.write(`${session.cwd}/stalled.md`, example);
  const output = await type((guide.match(/^ {4}lenj .*/gm) ?? []).join(" &&"));
  expect(output).toMatch(/before the solution.*after the solution.*scaled down.*deleted.*wrong repair.*stalled passed.*with seed 7/s);
  expect(await type("lenj learn check", 1)).not.toContain("A paused Deployment");
  await type("kubectl rollout resume $(kubectl get deployments -o name)");
  expect(await type("lenj learn check --wait 1m")).toContain("A paused Deployment");
});

it("gives hints one at a time, for the first unsolved exercise", async () => {
  await type("lenj learn start 2");
  expect(await type("lenj learn hint")).toContain("Exercise 1");
  await type("lenj learn solution | sed -n '/^apiVersion/,/image:/p' | kubectl apply -f - && lenj learn check 1 --wait=1m");
  expect(await type("lenj learn hint")).toMatch(/^Exercise 2.*\nHint 1 of 2.*\n$/);
  expect(await type("lenj learn hint")).toContain("Hint 2 of 2");
  expect(await type("lenj learn check 3", 1)).toContain("must be a number from 1 to 2");
});

it("passes no check that found nothing to look at", async () => {
  const failing = [
    'get: pods, expect: "true"',
    "get: serviceaccount/default, expect: object.missing != 1",
    "get: serviceaccount/default, expect: object.metadata.name",
    "absent: podz/web",
    "absent: serviceaccount/default",
    "cannot: list secretz, as: visitor",
    "can: list secrets, as: visitor",
    "workload: deployment/none",
    "exec: nobody, command: echo a, output: a",
    "logs: -l app=none, output: a",
    "lab: size(lab.faults) > 0",
    "never: get secrets, as: system:kube-controller-manager",
    "never: get secretz, as: visitor",
    "never: get deployments, as: visitor",
    "only: get pods, as: system:kube-scheduler",
  ];
  const passing = ["absent: pod/web", "cannot: list secrets, as: visitor", "lab: size(lab.faults) == 0"];
  saveLesson({
    setup: "kubectl create deployment none --image=lenj.local/web:1 --replicas=0",
    check: [...failing, ...passing].map((keys) => `- { ${keys}, message: '${keys}' }`).join("\n"),
  });
  const output = await type("lenj learn start own.md && lenj learn check", 1);
  expect(output.match(/(?<=FAIL {2}).*/g)).toEqual(failing);
  expect(output.match(/(?<=PASS {2}).*/g)).toEqual(passing);
});

it("waits for the rollout of a right answer, and says what a wrong one lacks", async () => {
  await type("lenj learn start desired-state; kubectl create deployment api --image=lenj.local/web:2");
  expect(await type("lenj learn check 1", 1)).toMatch(/is scaled to 1. Expected at least 2.*Found no pods -l.*SKIP {2}New pods/s);
  const template =
    '{"metadata":{"labels":{"tier":"backend"}},"spec":{"initContainers":[{"name":"a","image":"busybox","args":["sleep","5"]}]}}';
  await type(`kubectl patch deployment api -p '{"spec":{"replicas":2,"template":${template}}}'`);
  expect(await type("lenj learn check 1")).toMatch(/^Waiting for pod\/api-.*Testing: New pods.*: solved/s);
});

it("waits while a Ready pod is not available yet", async () => {
  const setup = `kubectl create deployment web --image=lenj.local/web:1; kubectl patch deployment web -p '{"spec":{"minReadySeconds":20}}'`;
  saveLesson({ setup, check: "- { workload: deployment/web, message: Up }" });
  expect(await type("lenj learn start own.md && lenj learn check")).toContain(": solved");
});

it.each(["controller-manager-1", "scheduler-1"])("waits until a restarted %s is at work", async (name) => {
  const setup = `lenj kill ${name} --hold; kubectl create deployment web --image=lenj.local/web:1; sleep 60`;
  saveLesson({ setup, check: "- { workload: deployment/web, message: Up }" });
  expect(await type("lenj learn start own.md && lenj learn check", 1)).not.toContain("Waiting");
  expect(await type(`lenj start ${name} && lenj learn check`)).toContain(": solved");
});

it("waits for the end of a rollout, whenever its last pod becomes Ready", async () => {
  const setup = "kubectl create deployment web --image=lenj.local/web:1 --replicas=2; kubectl rollout status deployment/web";
  saveLesson({ setup, check: "- { workload: deployment/web, message: Up }" });
  await type("lenj learn start own.md");
  for (let tenths = 0; tenths < 20; tenths++)
    await type(`kubectl set env deployment/web N=${tenths}; sleep ${tenths / 10}; lenj learn check`);
});

it("runs a test once, also with --wait", async () => {
  saveLesson({ check: "- { run: kubectl create configmap once && fail First, message: Test }" });
  expect(await type("lenj learn start own.md && lenj learn check --wait 1m", 1)).toContain("FAIL  Test\n        First\n");
});

it("passes a right answer however often its test restarts a server", async () => {
  await type("lenj learn start endless-restarts; lenj learn solution | grep 'kubectl patch' | sh; kubectl rollout status deployment");
  for (let round = 0; round < 7; round++) expect(await type("lenj learn check")).toMatch(/Solved.\n$/);
});

it("undoes a test that fails or is interrupted", async () => {
  const run = "kubectl create configmap trace; within 5s false || fail Saw  nothing";
  saveLesson({ check: `- { run: ${run}, undo: kubectl delete configmap trace, message: Test }` });
  expect(await type("lenj learn start own.md && lenj learn check", 1)).toContain("FAIL  Test\n        Saw nothing\n");
  await type("timeout 2 lenj learn check; sleep 1");
  expect(await type("kubectl get configmap trace", 1)).toContain("NotFound");
});

it.each([
  [{ setup: "kubectl create configmap done" }, "own.md:2: the check passes right after the start"],
  [{ more: "```sh\nkubectl create configmap done\n```" }, "own.md:2: the check passes before the solution"],
  [{}, "own.md:2: the check fails after the solution"],
  [
    { solution: "kubectl create configmap done", more: section("Wrong repair", "sh", "kubectl create configmap done") },
    "own.md:18: the check passes after the wrong repair",
  ],
  [
    { solution: "kubectl create configmap done", more: section("Alternative solution", "sh", "true") },
    "own.md:18: the check fails after the alternative solution",
  ],
  [{ more: "```sh\necho a\n```\n```text\nb\n```" }, 'own.md:18: the output lacks the line "b"'],
  [{ more: "```sh fails\ntrue\n```" }, "own.md:18: the commands should fail"],
  [{ setup: "false\ntrue" }, "own.md:4: the commands failed with exit code 1"],
  [{ setup: "lenj shell node-1 true" }, "lenj shell: a lesson or incident can run only"],
  [{ setup: "node --version" }, "exit code 127"],
])("the test of a faulty file fails (%#)", async (parts, message) => {
  saveLesson(parts);
  expect(await type("lenj learn test own.md", 1)).toContain(message);
});

it("resets what a failed setup did, even without an API server, and nothing else", async () => {
  await type(`kubectl label node node-1 mine=yes && kubectl taint node node-1 mine=yes:PreferNoSchedule &&
    kubectl create clusterrole mine --verb=get --resource=pods && lenj delay node-3 1ms`);
  const describeCluster = `lenj faults; kubectl get namespaces,clusterroles -o name
    kubectl get nodes -o jsonpath='{.items[*].metadata.labels} {.items[*].spec}'`;
  const before = await type(describeCluster);
  saveLesson({
    setup: `kubectl label node node-1 mine- lesson=yes
      kubectl taint node node-1 lesson=yes:NoSchedule
      kubectl cordon node-2
      kubectl create clusterrole lesson --verb=get --resource=pods
      kubectl label clusterrole lesson lenj.dev/learn=own
      lenj kill apiserver-1 --hold
      exit 3`,
  });
  expect(await type("lenj learn start own.md", 1)).toContain("exit code 3");
  expect(await type("lenj learn check", 1)).toContain("The setup of own did not finish");
  await type("rm own.md; lenj learn reset");
  expect(await type(describeCluster)).toBe(before);
});

it("does not take over a namespace that it did not create", async () => {
  await type("kubectl create namespace learn-jobs");
  expect(await type("lenj learn start jobs", 1)).toContain("did not create it");
  expect(await type("lenj learn reset; kubectl get namespace learn-jobs")).toContain("Active");
});

it.each([
  ["stat", 'Did you mean "start"?'],
  ["start", "Missing argument"],
  ["start rafts", 'Did you mean "raft"?'],
  ["start missing.md", "Cannot read missing.md"],
  ["start raft --seed x", 'Invalid --seed "x"'],
  ["reset --all", 'Unexpected argument "--all"'],
  ["check --wait soon", 'Invalid --wait "soon"'],
  ["check", "No lesson or incident is started"],
])("lenj learn %s says %s", async (args, message) => {
  expect(await type(`lenj learn ${args}`, 1)).toContain(message);
});
