// Runs one file of tests in a process of its own, with one module of the product replaced there and in what it starts.
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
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
  readonly error?: { readonly message: string };
  readonly result?: { readonly testResults: readonly { fullName: string; status: string; failureMessages: string[] }[] };
}

const root = lenjPath();
const stopAtFailure = fileURLToPath(new URL("./stop-at-failure.js", import.meta.url));
/** A loop without end, for want of a field. */
const runMsMax = 180_000;
let settings: { readonly configs: readonly object[]; readonly globalConfig: object } | undefined;

/** `words`: a part of the names of the tests to run. Rejects when the file cannot be loaded, or does not end. */
export async function runTests(test: string, words: string, replacement: Replacement): Promise<Outcome> {
  // Through Jest's command line, each run would take three times as long.
  settings ??= JSON.parse(
    execFileSync(process.execPath, ["node_modules/jest/bin/jest.js", "--showConfig"], { cwd: root, encoding: "utf8" }),
  );
  const folder = mkdtempSync(`${tmpdir()}/lenj-fields-`);
  const worker = fork(`${root}scripts/jest-native/worker.mjs`, {
    env: { ...process.env, ...environmentFor(replacement, folder) },
    cwd: root,
    execArgv: [],
    serialization: "advanced",
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    timeout: runMsMax,
  });
  const exited = once(worker, "exit");
  try {
    const globalConfig = { ...settings?.globalConfig, testNamePattern: words.replace(/\W/g, "\\$&"), updateSnapshot: "none" };
    worker.send({ path: inPackages(test), config: { ...settings?.configs[0], setupFiles: [stopAtFailure] }, globalConfig });
    const [{ error, result }] = (await Promise.race([once(worker, "message"), exited.then(() => [{}])])) as [Answer];
    if (result === undefined) throw new Error(`${test} did not run to its end: ${error?.message ?? "its process has ended"}`);
    const withStatus = (wanted: string) => result.testResults.filter(({ status }) => status === wanted);
    return {
      passed: withStatus("passed").length,
      failed: withStatus("failed").map(({ fullName, failureMessages }) => `${fullName}: ${failureMessages[0]?.split("\n")[0]}`),
    };
  } finally {
    worker.kill("SIGKILL");
    await exited;
    rmSync(folder, { recursive: true, force: true });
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
