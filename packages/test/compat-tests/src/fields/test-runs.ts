// Runs one file of tests again and again in a process of its own, with one module of the product replaced there and in what it starts.
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { on, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath, pathToFileURL } from "node:url";
import { lenjPath } from "@lenj/base/installation";
import { inPackages } from "./field-table.js";

export interface Replacement {
  /** Of the source, beginning with its package. */
  readonly place: string;
  readonly code: string;
}

export interface Outcome {
  readonly passed: number;
  /** Names of tests, each with the first line of its error. */
  readonly failed: readonly string[];
}

interface Answer {
  /** Announces a test or a hook; the answer follows. */
  readonly step?: object;
  readonly error?: { readonly message: string };
  readonly result?: { readonly testResults: readonly { fullName: string; status: string; failureMessages: string[] }[] };
}

const root = lenjPath();
const stopAtFailure = fileURLToPath(new URL("./stop-at-failure.js", import.meta.url));
/** A loop without end, for want of a field. */
const runMsMax = 180_000;
let settings: { readonly configs: readonly object[]; readonly globalConfig: object } | undefined;

export class TestRuns {
  readonly #folder = mkdtempSync(`${tmpdir()}/lenj-fields-`);
  readonly #worker: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(
    readonly test: string,
    replacement: Replacement,
  ) {
    this.#worker = fork(`${root}scripts/jest-native/worker.mjs`, {
      env: { ...process.env, ...environmentFor(replacement, this.#folder) },
      cwd: root,
      execArgv: process.execArgv,
      serialization: "advanced",
      stdio: ["ignore", "ignore", "ignore", "ipc"],
    });
    this.#exited = once(this.#worker, "exit");
  }

  /** `words`: a part of the names of the tests to run. `hidden`: a field, or "". Rejects when the file cannot be loaded, or does not end. */
  async run(words: string, hidden: string): Promise<Outcome> {
    // Through Jest's command line, each run would take three times as long.
    settings ??= JSON.parse(
      execFileSync(process.execPath, ["node_modules/jest/bin/jest.js", "--showConfig"], { cwd: root, encoding: "utf8" }),
    );
    const globalConfig = { ...settings?.globalConfig, testNamePattern: words.replace(/\W/g, "\\$&") };
    const timer = setTimeout(() => this.#worker.kill("SIGKILL"), runMsMax);
    this.#worker.send({
      path: inPackages(this.test),
      config: { ...settings?.configs[0], setupFiles: [stopAtFailure] },
      globalConfig,
      env: { LENJ_HIDDEN: hidden },
    });
    const { error, result } = await Promise.race([this.#answer(), this.#exited.then((): Answer => ({}))]);
    clearTimeout(timer);
    if (result === undefined) throw new Error(`${this.test} did not run to its end: ${error?.message ?? "its process has ended"}`);
    const withStatus = (wanted: string) => result.testResults.filter(({ status }) => status === wanted);
    return {
      passed: withStatus("passed").length,
      failed: withStatus("failed").map(({ fullName, failureMessages }) => `${fullName}: ${failureMessages[0]?.split("\n")[0]}`),
    };
  }

  async #answer(): Promise<Answer> {
    for await (const [message] of on(this.#worker, "message") as AsyncIterable<[Answer]>) if (message.step === undefined) return message;
    return {};
  }

  async close(): Promise<void> {
    this.#worker.kill("SIGKILL");
    await this.#exited;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function environmentFor({ place, code }: Replacement, folder: string): Record<string, string> {
  writeFileSync(`${folder}/module.js`, code);
  return {
    NODE_OPTIONS: `--import ${new URL("./replace-module.js", import.meta.url).href}`,
    LENJ_REPLACED: pathToFileURL(inPackages(place.replace("/src/", "/dist/").replace(/\.ts$/, ".js"))).href,
    LENJ_REPLACEMENT: `${folder}/module.js`,
  };
}
