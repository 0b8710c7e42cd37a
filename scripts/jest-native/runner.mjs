// A Jest runner that builds what the tests import, and then runs the compiled tests as native ES modules in forked workers.
// Jest's own runner links every module again for each file, which takes fifteen times as long. jest-circus runs the tests.
import { fork, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { delimiter, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { kubectlDirectory } from "../test/kubectl.mjs";
import { startOrderOf } from "../test/plan.mjs";

const root = fileURLToPath(new URL("../../", import.meta.url));
const projectOf = (test) => test.context.config.displayName.name;

export default class NativeRunner {
  isSerial = false;
  #globalConfig;
  #coverageDirectory;

  constructor(globalConfig) {
    this.#globalConfig = globalConfig;
  }

  async runTests(tests, watcher, onStart, onResult, onFailure) {
    if (process.env.LENJ_TEST_BUILT !== "1") build(tests);
    const coverage = this.#globalConfig.collectCoverage ? await import("./coverage.mjs") : undefined;
    this.#coverageDirectory = coverage?.startCoverage();

    // Coverage is known when the workers have exited, so one result waits to carry it.
    let held;
    const report = async (test, result) => {
      const due = coverage === undefined ? { test, result } : held;
      if (coverage !== undefined) held = { test, result };
      if (due !== undefined) await onResult(due.test, due.result);
    };
    const queue = tests.toSorted((left, right) => startOrderOf(left.path) - startOrderOf(right.path));
    const next = () => (watcher.isInterrupted() ? undefined : queue.shift());
    const lanes = Math.min(this.#globalConfig.maxWorkers, queue.length);
    await Promise.all(Array.from({ length: lanes }, (_, lane) => this.#runLane(lane + 1, next, onStart, report, onFailure)));

    const v8Coverage = coverage?.collectCoverage(this.#coverageDirectory, this.#globalConfig, tests[0].context.config);
    if (held !== undefined) await onResult(held.test, { ...held.result, v8Coverage });
  }

  /** A worker is reused for files of one project, unless a file begins with "@jest-isolate" or fails to load. */
  async #runLane(id, next, onStart, onResult, onFailure) {
    let worker;
    let reusableFor;
    for (let test = next(); test !== undefined; test = next()) {
      const project = readFileSync(test.path, "utf8").slice(0, 400).includes("@jest-isolate") ? undefined : projectOf(test);
      if (project === undefined || project !== reusableFor) {
        await worker?.stop();
        // Mutation tests replace modules, whose coverage would not match the sources.
        worker = new Worker(id, projectOf(test) === "mutation" ? undefined : this.#coverageDirectory);
      }
      reusableFor = project;
      await onStart(test);
      try {
        await onResult(test, await worker.run({ path: test.path, config: test.context.config, globalConfig: this.#globalConfig }));
      } catch ({ message, stack }) {
        reusableFor = undefined;
        await onFailure(test, { message, stack });
      }
    }
    await worker?.stop();
  }
}

/** Unit tests need their packages and what those import. Other tests may start any program. */
function build(tests) {
  const isUnitOnly = tests.every((test) => projectOf(test) === "unit");
  const packages = isUnitOnly ? new Set(tests.map(({ path }) => relative(root, path).replace(/\/src\/.*/, ""))) : [];
  const { status, stdout } = spawnSync(process.execPath, [`${root}scripts/setup.mjs`, ...packages], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (status !== 0) throw Object.assign(new Error(), { stack: `The build failed, so no test ran:\n${stdout}` });
}

class Worker {
  #child;
  #exited;
  #graceMs;

  constructor(id, coverageDirectory) {
    this.#graceMs = coverageDirectory === undefined ? 500 : 60_000;
    this.#child = fork(new URL("./worker.mjs", import.meta.url), {
      execArgv: ["--enable-source-maps"],
      serialization: "advanced",
      env: {
        NODE_ENV: "test",
        ...process.env,
        PATH: `${kubectlDirectory}${delimiter}${process.env.PATH}`,
        JEST_WORKER_ID: String(id),
        NODE_V8_COVERAGE: coverageDirectory,
        // Labs of tests never contact outside registries, and their pods reach nothing outside.
        LENJ_EGRESS: "off",
        LENJ_PULL_THROUGH: "off",
      },
    });
    this.#exited = once(this.#child, "exit");
  }

  /** Resolves with Jest's result for the file. */
  async run(request) {
    this.#child.send(request);
    const crashed = this.#exited.then(([code, signal]) => [{ error: new Error(`The test worker exited with ${signal ?? code}`) }]);
    const [{ error, result }] = await Promise.race([once(this.#child, "message"), crashed]);
    if (error !== undefined) throw error;
    return result;
  }

  async stop() {
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), this.#graceMs);
    await this.#exited;
    clearTimeout(timer);
  }
}
