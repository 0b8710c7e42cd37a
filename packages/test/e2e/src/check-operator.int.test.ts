// `lenj check-operator` finds every seeded bug of examples/operators, and nothing in the repaired operators.
import { spawn } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { describeNeeding } from "@lenj/base/testing";
import { asOrdinaryUser, eventually, lenjProgram, type Outcome, repository, run, stop } from "./lab.js";
import { Reader } from "./reader.js";

/** What these tests read of the JSON report. */
interface Report {
  readonly findings: readonly { readonly fingerprint: string; readonly symptoms: readonly { readonly oracle: string }[] }[];
  readonly plans: readonly { readonly kind: string; readonly outcome: string; readonly fingerprint?: string }[];
  readonly permissions?: { readonly missing: readonly string[]; readonly unused: readonly string[] };
}

const timeoutMs = 15 * 60_000;
const test = (name: string, body: () => Promise<void>): void => it(name, body, timeoutMs);

let reader: Reader;
let operators: string;

beforeAll(() => {
  // Only pip and Go download here, and each of the hundreds of starts of an operator would parse these certificates.
  delete process.env["NODE_EXTRA_CA_CERTS"];
  reader = new Reader();
  reader.timeoutMs = timeoutMs;
  operators = `${reader.folder}/examples/operators`;
  // Builds and the tutorial's fix change the examples, so a copy replaces the link.
  rmSync(`${reader.folder}/examples`);
  cpSync(`${repository}examples/operators`, operators, { recursive: true });
  chmodSync(reader.folder, 0o755);
});
afterAll(() => reader.close());

async function build(language: string, script: string): Promise<void> {
  const { code, stdout, stderr } = await run("sh", ["-ec", script], { cwd: `${operators}/${language}`, timeoutMs });
  if (code !== 0) throw new Error(`${script} exited with ${code}:\n${stdout}${stderr}`);
}

/** One worker takes the least CPU time, because each has to warm up. */
function check(file: string, flags: readonly string[] = [], bugs = "", prefix: readonly string[] = []): Promise<Outcome> {
  const [program = "", ...args] = [...prefix, process.execPath, lenjProgram, "check-operator", file, "--jobs=1", ...flags];
  return run(program, args, { cwd: operators, env: { ...process.env, BUGS: bugs }, timeoutMs });
}

async function campaign(file: string, bugs: string, ...flags: string[]): Promise<Report> {
  const { code, stdout, stderr } = await check(file, ["--report=report.json", ...flags], bugs);
  if (code !== (bugs === "" ? 0 : 1)) throw new Error(`The campaign exited with ${code}:\n${stdout}${stderr}`);
  return JSON.parse(readFileSync(`${operators}/report.json`, "utf8")) as Report;
}

/** "FAULT ORACLE" for each failed plan. */
const failuresOf = ({ plans, findings }: Report): string[] =>
  findings.flatMap(({ fingerprint, symptoms }) =>
    plans.filter((plan) => plan.fingerprint === fingerprint).map(({ kind }) => `${kind} ${symptoms[0]?.oracle}`),
  );

const passedKindsOf = ({ plans }: Report): Set<string> =>
  new Set(plans.flatMap(({ kind, outcome }) => (outcome === "passed" ? [kind] : [])));

function writeCheck(name: string, fields: object): string {
  writeFileSync(`${operators}/${name}.yaml`, JSON.stringify({ setup: ["crd.yaml"], steps: [{ apply: "database.yaml" }], ...fields }));
  return `${name}.yaml`;
}

test("an operator finds no kubeconfig in the home directory", async () => {
  const HOME = `${reader.folder}/home`;
  mkdirSync(`${HOME}/.kube`);
  for (const name of [".kube/config", ".netrc"]) writeFileSync(`${HOME}/${name}`, `content of ${name}\n`);
  const file = writeCheck("homely", { command: ["sh", "-c", "cat ~/.kube/config ~/.netrc"] });
  const { code, stderr } = await run(process.execPath, [lenjProgram, "check-operator", file], {
    cwd: operators,
    env: { ...process.env, HOME },
  });
  expect([code, stderr.match(/content of .*/g)]).toEqual([2, ["content of .netrc"]]);
});

describe("an operator in TypeScript", () => {
  const operator = { command: [process.execPath, "typescript/dist/operator.js"], quiet: "200ms" };

  // The checkout has the same dependencies as the example.
  beforeAll(() => build("typescript", "../../../node_modules/.bin/tsc"), timeoutMs);

  test("has bugs that interrupted writes show", async () => {
    const file = writeCheck("delete", { ...operator, steps: [{ apply: "database.yaml" }, { delete: "database.yaml" }] });
    const report = await campaign(file, "early-status,strict-cleanup,blind-retry", "--faults=crash-after,conflict");
    expect(failuresOf(report)).toEqual(
      expect.arrayContaining(["crash-after end-state", "crash-after stuck-finalizer", "conflict hot-loop"]),
    );
  });

  test("has bugs that stale caches show", async () => {
    const faults = "--faults=stale-restart,lagging-watch,missed-states";
    expect(failuresOf(await campaign("typescript/check.yaml", "stale-owner,stale-child,no-finalizer", faults))).toEqual(
      expect.arrayContaining(["stale-restart extra-deletion", "lagging-watch status", "missed-states orphan"]),
    );
  });

  describeNeeding(["root"], "checked by an ordinary user", () => {
    test("has bugs that errors show", async () => {
      const home = `${reader.folder}/nobody`;
      mkdirSync(home);
      const file = writeCheck("create", operator);
      const flags = ["--faults=crash-before,server-error,throttle,expired-watch", `--report=${home}/report.json`];
      const outcome = await check(file, flags, "early-status,ignored-error,fatal-throttle,no-relist,no-finalizer", asOrdinaryUser(home));
      expect(outcome).toEqual({ code: 1, stdout: expect.stringContaining("FAILED"), stderr: expect.any(String) });
      expect(failuresOf(JSON.parse(readFileSync(`${home}/report.json`, "utf8")) as Report)).toEqual(
        expect.arrayContaining(["crash-before end-state", "server-error status", "throttle crash", "expired-watch end-state"]),
      );
    });
  });

  test("passes when repaired", async () => {
    const kinds =
      "crash-after crash-before lost-response conflict throttle server-error stale-restart missed-states lagging-watch expired-watch";
    expect(passedKindsOf(await campaign("typescript/check.yaml", "", "--jobs=2"))).toEqual(new Set(kinds.split(" ")));
  });

  test("cannot be checked if it never settles", async () => {
    const script = `import { call } from "./typescript/dist/client.js";
      const path = "/api/v1/namespaces/default/configmaps";
      await call("POST", path, { metadata: { name: "count" } });
      for (let n = 0; ; n++) await call("PUT", path + "/count", { metadata: { name: "count" }, data: { n: String(n) } });`;
    const file = writeCheck("restless", { command: [process.execPath, "--input-type=module", "-e", script] });
    expect(await check(file)).toEqual({ code: 2, stdout: "", stderr: expect.stringMatching(/did not settle.*count/) });
  });
});

describeNeeding(["downloads", "python"], "the tutorial's kopf operator", () => {
  const given = { "lenj check-operator": "cd examples/operators/python; lenj check-operator --jobs=2" };
  const page = readFileSync(`${repository}docs/how-to/check-operator.md`, "utf8");
  const block = (language: string): string => page.split(`\`\`\`${language}\n`)[1]?.split("```")[0] ?? "missing";

  test("has a bug, which the tutorial finds, replays and fixes", async () => {
    await build("../..", block("sh"));
    expect(block("yaml")).toBe(readFileSync(`${operators}/python/check.yaml`, "utf8"));
    const found = await reader.type(
      "lenj check-operator check.yaml --faults crash-after,lost-response --report report.html || echo exit code $?",
      given,
    );
    for (const line of [...block("text").split("\n"), "exit code 1"].filter((text) => !text.includes("..."))) expect(found).toContain(line);
    expect(readFileSync(`${operators}/python/report.html`, "utf8")).toContain("lost-response:1:create:secrets:1");

    const known = await reader.type(
      "lenj check-operator check.yaml --replay crash-after:1:create:secrets:1 --baseline known.json --update-baseline",
      given,
    );
    expect(known).toMatch(/1 plan: 1 failed.*PASSED: 0 new findings, 1 in the baseline/s);

    const source = `${operators}/python/database_operator.py`;
    const [before = "", after = ""] = block("diff").replace(/^[-+]/gm, "").split("\n");
    writeFileSync(source, readFileSync(source, "utf8").replace(before, after));
    const fixed = await reader.type(
      "lenj check-operator check.yaml --faults crash-after,lost-response --baseline known.json --report junit.xml",
      given,
    );
    expect(fixed).toMatch(/no longer occurs.*PASSED: 0 findings/s);
    expect(readFileSync(`${operators}/python/junit.xml`, "utf8")).toMatch(/tests="[1-9]\d*" failures="0"/);
  });
});

describeNeeding(["downloads", "go"], "a controller-runtime operator", () => {
  // It has the module versions and flags of clients/go, to share the build cache.
  beforeAll(() => build("go", "go build"), timeoutMs);

  test("has a bug that two leaders show, and a mistake in its role", async () => {
    const report = await campaign("go/check.yaml", "check-then-create", "--faults=two-leaders");
    // The former leader continues in one plan, and exits in the other.
    expect(failuresOf(report)).toEqual(["two-leaders invariant", "two-leaders invariant"]);
    expect(report.permissions).toEqual({
      missing: [],
      unused: expect.arrayContaining([expect.stringMatching(/delete.* secrets/)]),
    });
  });

  test("fails for a missing permission, unless told not to", async () => {
    writeFileSync(`${operators}/narrow-role.yaml`, readFileSync(`${operators}/go/rbac.yaml`, "utf8").replace(/.*\[events\].*\n/, ""));
    const file = writeCheck("narrow", { command: ["go/database-operator"], setup: ["crd.yaml", "narrow-role.yaml"], quiet: "500ms" });
    expect(await check(file, ["--replay=none"])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("FAILED: 0 findings, 1 missing permission"),
    });
    expect(await check(file, ["--replay=none", "--no-fail-on-missing-permissions"])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("Missing RBAC permissions:\n  create events"),
    });
  });

  test("passes when repaired", async () => {
    expect(passedKindsOf(await campaign("go/check.yaml", ""))).toContain("two-leaders");
  });
});

describeNeeding(["kubectl"], "a kubebuilder project", () => {
  test("gets a first check file", async () => {
    cpSync(`${repository}packages/tools/operator-check/testdata/project`, `${reader.folder}/project`, { recursive: true });
    await reader.type("lenj check-operator init", { lenj: "cd project; lenj" });
    expect(readFileSync(`${reader.folder}/project/check.yaml`, "utf8")).toMatch(/command:.*steps:.*apply:.*delete:/s);
  });
});

test("a file with mistakes gives exit code 2", async () => {
  writeFileSync(`${operators}/bad.yaml`, "command: [node]\nsteps:\n  - apply: missing.yaml\nqiet: 1s\n");
  expect(await check("bad.yaml")).toEqual({
    code: 2,
    stdout: "",
    stderr: expect.stringMatching(/bad\.yaml:3.*missing\.yaml.*bad\.yaml:4.*qiet/s),
  });
});

test("an operator that never connects gives exit code 2", async () => {
  const file = writeCheck("silent", { command: ["sleep", "600"], timeout: "1s" });
  expect(await check(file)).toEqual({ code: 2, stdout: "", stderr: expect.stringContaining("did not connect") });
});

test("no process is left after SIGKILL", async () => {
  const isMarked = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/environ`, "utf8").includes(`CAMPAIGN=${operators}\0`);
    } catch {
      return false; // It has exited, or belongs to another user.
    }
  };
  const processes = (): string[] => readdirSync("/proc").filter((name) => /^\d+$/.test(name) && isMarked(name));
  const file = writeCheck("stubborn", { command: ["sh", "-c", "trap '' TERM HUP; sleep 600 & touch started; wait"] });
  const env = { ...process.env, CAMPAIGN: operators };
  const child = spawn(process.execPath, [lenjProgram, "check-operator", file, "--jobs=1"], { cwd: operators, env, stdio: "ignore" });
  try {
    await eventually(
      "the command, a worker, the operator and its child",
      () => existsSync(`${operators}/started`) && processes().length >= 4,
      180_000,
    );
  } finally {
    await stop(child, "SIGKILL");
  }
  await eventually("all of them to exit", () => processes().length === 0);
});
