// A Jest runner that builds what the tests import, and then runs the compiled tests as native ES modules in forked workers.
// Jest's own runner links every module again for each file, which takes fifteen times as long. jest-circus runs the tests.
import { fork, spawnSync } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, constants, setPriority } from "node:os";
import { delimiter, relative } from "node:path";
import { CPUMeter, watchIdleCPUs } from "../test/cpu-time.mjs";
import { kubectlDirectory } from "../test/kubectl.mjs";
import { needsQuiet, Queue } from "../test/queue.mjs";
import { stopSharedLab } from "../test/shared-labs.mjs";
import { root } from "../workspaces.mjs";

/**
 * Simulations allocate so much that a small young generation takes a fifth of their time. Other workers keep the CPUs busy, so helper
 * threads and early optimization only add work. Later versions of V8 have other flags for that.
 */
const workerFlags = [
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
  "--single-threaded-gc",
  ...(process.versions.v8.startsWith("11.") ? ["--interrupt-budget=270000"] : []),
];
/** From this many idle CPUs on, a short file fills the gap. */
const idleCPUsMin = 0.35;
/** A file in the background gets no CPU time while a lab wants all of it. */
const backgroundSlowdownMax = 10;
/** A test in virtual time blocks the event loop, and may pass long after its timeout. */
const overdueMsMax = Number(process.env.LENJ_TEST_OVERDUE_MS ?? 300_000);

const projectOf = (test) => test.context.config.displayName.name;

export default class NativeRunner {
  isSerial = false;
  #globalConfig;
  #coverageDirectory;
  #meter = new CPUMeter("LENJ_TEST_WORKER");
  #events = new EventEmitter().setMaxListeners(0);
  #hasIdleCPU = false;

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
    const queue = new Queue(tests.map(fileOf), availableParallelism());
    const lanes = Math.min(this.#globalConfig.maxWorkers, tests.length);
    const stopWatching = watchIdleCPUs((idle) => {
      this.#hasIdleCPU = idle >= idleCPUsMin;
      if (this.#hasIdleCPU) this.#events.emit("room");
    });
    await Promise.all(
      Array.from({ length: lanes }, (_, lane) => this.#runLane(lane + 1, queue, watcher, { onStart, onResult: report, onFailure })),
    );
    stopWatching();
    this.#meter.close();

    const v8Coverage = coverage?.collectCoverage(this.#coverageDirectory, this.#globalConfig, tests[0].context.config);
    if (held !== undefined) await onResult(held.test, { ...held.result, v8Coverage });
  }

  /** A worker is reused for files of one project, unless a file begins with "@jest-isolate" or fails to load. */
  async #runLane(id, queue, watcher, { onStart, onResult, onFailure }) {
    let worker;
    let reusableFor;
    while (queue.hasMoreFor(id) && !watcher.isInterrupted()) {
      const file = queue.take(id) ?? (this.#hasIdleCPU ? queue.takeFiller(id) : undefined);
      if (file === undefined) {
        await once(this.#events, "room");
        continue;
      }
      const { test } = file;
      const project = file.isIsolated || file.isBackground ? undefined : projectOf(test);
      const measure = this.#startMeasuring(id, file.path);
      if (project === undefined || project !== reusableFor) {
        await worker?.stop();
        // Mutation tests replace modules, whose coverage would not match the sources.
        worker = new Worker(id, projectOf(test) === "mutation" ? undefined : this.#coverageDirectory, file.isBackground);
      }
      reusableFor = project;
      await onStart(test);
      const testTimeout = this.#globalConfig.testTimeout * (file.isBackground ? backgroundSlowdownMax : 1);
      const globalConfig = { ...this.#globalConfig, testTimeout };
      try {
        await onResult(test, await worker.run({ path: test.path, config: test.context.config, globalConfig }));
      } catch ({ message, stack }) {
        reusableFor = undefined;
        await onFailure(test, { message, stack });
      }
      if (!queue.needsSharedLab) await stopSharedLab(process.env, id);
      measure();
      queue.finish(file);
      // This worker chooses first, because it is warm.
      queueMicrotask(() => this.#events.emit("room"));
    }
    await worker?.stop();
  }

  /** The result adds the file's times to the JSON lines of LENJ_TEST_TIMES. */
  #startMeasuring(id, path) {
    const { LENJ_TEST_TIMES: file } = process.env;
    if (file === undefined) return () => {};
    const [startedMs, cpuBefore] = [performance.now(), this.#meter.read(workerNameOf(id))];
    return () => {
      const cpu = cpuBefore === undefined ? undefined : this.#meter.read(workerNameOf(id)) - cpuBefore;
      appendFileSync(file, `${JSON.stringify({ path, wall: (performance.now() - startedMs) / 1000, cpu })}\n`);
    };
  }
}

const workerNameOf = (id) => `${process.pid}-${id}`;

function fileOf(test) {
  const text = readFileSync(test.path, "utf8");
  return {
    test,
    path: relative(root, test.path),
    isIsolated: text.slice(0, 400).includes("@jest-isolate"),
    needsQuiet: needsQuiet(text),
    usesSharedLab: text.includes("Lab.shared("),
  };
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

/** Linux may divide CPU time among sessions first, so a process needs a session of its own to yield to a lab. */
const hasAutogroups = existsSync("/proc/self/autogroup");

function lowerPriority(pid) {
  setPriority(pid, constants.priority.PRIORITY_LOW);
  try {
    if (hasAutogroups) writeFileSync(`/proc/${pid}/autogroup`, String(constants.priority.PRIORITY_LOW));
  } catch {
    // The kernel limits how often ordinary users may do that.
  }
}

class Worker {
  #child;
  #exited;
  #graceMs;
  #overdueMsMax;

  constructor(id, coverageDirectory, isBackground) {
    this.#graceMs = coverageDirectory === undefined ? 500 : 60_000;
    this.#overdueMsMax = overdueMsMax * (isBackground ? backgroundSlowdownMax : 1);
    this.#child = fork(new URL("./worker.mjs", import.meta.url), {
      execArgv: workerFlags,
      serialization: "advanced",
      detached: isBackground && hasAutogroups,
      env: {
        NODE_ENV: "test",
        ...process.env,
        PATH: `${kubectlDirectory}${delimiter}${process.env.PATH}`,
        JEST_WORKER_ID: String(id),
        LENJ_TEST_WORKER: workerNameOf(id),
        LENJ_TEST_TIMES: undefined,
        // The Go programs of tests run for seconds, and compile for minutes.
        GOFLAGS: `${process.env.GOFLAGS ?? ""} -ldflags=-w '-gcflags=all=-N -l -dwarf=false'`,
        // kubectl, and the compilers of Go and TypeScript, spend a third of a short run on collecting garbage.
        GOGC: "400",
        // Python compiles only the modules that a test imports, and each of them once.
        PIP_COMPILE: "false",
        PYTHONDONTWRITEBYTECODE: undefined,
        NODE_V8_COVERAGE: coverageDirectory,
        // Labs of tests never contact outside registries, and their pods reach nothing outside.
        LENJ_EGRESS: "off",
        LENJ_PULL_THROUGH: "off",
      },
    });
    this.#exited = once(this.#child, "exit");
    if (isBackground) lowerPriority(this.#child.pid);
  }

  /** Resolves with Jest's result for the file. A worker that is stuck in a test, in a hook or while it loads the file is killed. */
  async run(request) {
    const messages = on(this.#child, "message");
    const crashed = this.#exited.then(([code, signal]) => ({ error: new Error(`The test worker exited with ${signal ?? code}`) }));
    let message = { step: { name: "loading the file", timeoutMs: request.globalConfig.testTimeout } };
    this.#child.send(request);
    while (message.step !== undefined) {
      const { name, timeoutMs } = message.step;
      let timer;
      const stuck = new Promise((resolve) => {
        timer = setTimeout(() => {
          this.#child.kill("SIGKILL");
          resolve({ error: new Error(`The test worker was stuck in "${name}", and was killed`) });
        }, timeoutMs + this.#overdueMsMax);
      });
      message = await Promise.race([messages.next().then(({ value }) => value[0]), crashed, stuck]);
      clearTimeout(timer);
    }
    await messages.return();
    if (message.error !== undefined) throw message.error;
    return message.result;
  }

  async stop() {
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), this.#graceMs);
    await this.#exited;
    clearTimeout(timer);
  }
}
