// Lessons and incidents on a lab, typed into the host's sh with the real kubectl. LENJ_COURSE=all selects every one.
// course.int.test.ts runs all of them in virtual time.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { listUnitFiles } from "@lenj/course/catalog";
import { readCourse } from "@lenj/course/drivers/course-files";
import { createLabHost } from "@lenj/course/drivers/lab-host";
import { resetUnit } from "@lenj/course/lifecycle";
import { patienceMs, type Terminal } from "@lenj/course/runner";
import { testUnit } from "@lenj/course/test-unit";
import type { UnitFile } from "@lenj/course/unit";
import { unitNameOf } from "@lenj/course/unit";
import { readOwnLab } from "@lenj/lab/drivers";
import { describeLab, Lab, repository, run } from "./lab.js";

/** These depend most on what the playground simulates: disks, the kernel's rules and processes. */
const sample = ["statefulsets", "raft", "proxy", "crash-loop"];
const seed = Number(process.env["LENJ_COURSE_SEED"] ?? 1);
const unitTimeoutMs = 900_000;
const lanes = 3;

const files = listUnitFiles(readCourse()).filter(
  ({ path, text }) => process.env["LENJ_COURSE"] === "all" || text.includes("(lab only)") || sample.includes(unitNameOf(path)),
);
const isConfined = ({ text }: UnitFile): boolean => !/^(lenj (?!why)|kubectl (label node|taint|cordon|drain))/m.test(text);

describeLab("the course", () => {
  let lab: Lab;
  let exports: string;

  beforeAll(async () => {
    lab = await Lab.own();
    exports = await lab.mustLenj("env");
  }, 180_000);

  afterAll(() => lab.down(), 120_000);

  /** Each student has a directory, and a context in front of the lab's kubeconfig. */
  async function walk(file: UnitFile): Promise<void> {
    const cwd = mkdtempSync(`${tmpdir()}/lenj-course-`);
    let state = "";
    const host = createLabHost(() => readOwnLab(lab.state), {
      state: { read: () => state, write: (text) => (state = text) },
      useNamespace(namespace): undefined {
        const contexts = [{ name: "lenj", context: { cluster: "lenj", user: "admin", namespace } }];
        writeFileSync(`${cwd}/context`, JSON.stringify({ apiVersion: "v1", kind: "Config", contexts }));
      },
    });
    const PATH = `${repository}node_modules/.bin:${process.env["PATH"]}:${repository}dist/envtest`;
    const options = { cwd, env: { ...process.env, PATH, LENJ_STATE: lab.state }, timeoutMs: patienceMs };
    const terminal: Terminal = {
      write: (name, text) => writeFileSync(`${cwd}/${name}`, text),
      async run(script) {
        const { code, stdout } = await run("sh", ["-ec", `exec 2>&1\n${exports}\nKUBECONFIG=$PWD/context:$KUBECONFIG\n${script}`], options);
        return { exitCode: code, output: stdout };
      },
    };
    const { signal } = new AbortController();
    try {
      await testUnit(host, file, { seed, signal, terminal, settleMs: file.path.startsWith("incidents/") ? 5_000 : 0 });
    } finally {
      await resetUnit(host, signal);
      rmSync(cwd, { recursive: true });
    }
  }

  it("lenj learn takes a student through an incident, across a restart of the lab", async () => {
    const namespace = () => lab.must(["config", "view", "--minify", "-o", "jsonpath={..namespace}"]);
    expect(await lab.mustLenj("learn", "list")).toMatch(/^desired-state +2\. Desired state$/m);
    await lab.must(["config", "set-context", "--current", "--namespace=kube-public"]);
    const symptom = await lab.mustLenj("learn", "start", "connection-refused", "--seed", "7");
    expect(symptom).toContain(await lab.mustLenj("learn", "show"));
    expect(await lab.lenj("learn", "check")).toMatchObject({ code: 1, stdout: expect.stringContaining("FAIL") });
    expect(await lab.mustLenj("learn", "hint")).toContain("Hint 1 of");
    await lab.mustLenj("down");
    await lab.up();
    exports = await lab.mustLenj("env");
    expect(await namespace()).toBe("learn-connection-refused");
    const solution = /^ {4}(kubectl .*)/m.exec(await lab.mustLenj("learn", "solution"))?.[1] ?? "false";
    expect(await lab.shell(solution)).toMatchObject({ code: 0 });
    expect(await lab.mustLenj("learn", "check", "--wait", "2m")).toContain("targetPort");
    // An experiment's objects stay out of the lesson's namespace.
    const experiment = `${lab.state}/../experiment.yaml`;
    const steps = [{ at: "0s", run: "kubectl get --namespace=default service/web" }];
    const manifests = [`${repository}examples/service.yaml`];
    writeFileSync(experiment, JSON.stringify({ name: "x", duration: "1s", manifests, load: { writes: {} }, steps }));
    expect(await lab.lenj("experiment", "run", experiment)).toMatchObject({ code: 0, stdout: expect.stringContaining("PASSED") });
    await lab.mustLenj("learn", "reset");
    expect(await namespace()).toBe("kube-public");
    expect(await lab.must(["get", "namespaces"])).not.toContain("learn-");
  }, 400_000);

  const confined = files.filter(isConfined);
  for (let first = 0; first < confined.length; first += lanes)
    describe(`side by side, group ${first / lanes + 1}`, () => {
      it.concurrent.each(confined.slice(first, first + lanes))("$path", walk, unitTimeoutMs);
    });

  it.each(files.filter((file) => !isConfined(file)))("$path", walk, unitTimeoutMs);
}, ["etcdctl"]);
