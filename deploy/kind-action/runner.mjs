// What the action gets from GitHub's runner, and how it runs commands there.
import { spawnSync } from "node:child_process";
import { appendFileSync } from "node:fs";

/** @type {(name: string) => string} */
export const input = (name) => process.env[`INPUT_${name.toUpperCase()}`]?.trim() ?? "";

/** @type {(file: "PATH" | "ENV" | "OUTPUT" | "STATE", line: string) => void} */
export const record = (file, line) => appendFileSync(process.env[`GITHUB_${file}`] ?? "", `${line}\n`);

/** @type {(level: "warning" | "error", text: string) => void} */
export const annotate = (level, text) => void process.stdout.write(`::${level}::${text.replace(/[%\r\n]/g, encodeURIComponent)}\n`);

/** Returns whether it succeeded. @type {(command: string[], stdin?: string) => boolean} */
export const run = ([program = "", ...args], stdin = "") => spawnSync(program, args, { input: stdin, stdio: ["pipe", 1, 2] }).status === 0;

/** Fails the step. @type {(text: string) => never} */
export function fail(text) {
  annotate("error", text);
  process.exit(1);
}

/** Fails the step unless it succeeds. @type {(command: string[], stdin?: string) => void} */
export function mustRun(command, stdin) {
  if (!run(command, stdin)) fail(`This command failed: ${command.join(" ")}`);
}

/** Empty if it cannot run. @type {(command: string[]) => string} */
export const outputOf = ([program = "", ...args]) => spawnSync(program, args, { encoding: "utf8" }).stdout ?? "";

/** The flags that name the cluster and its kubeconfig. */
export const clusterFlags = [`--name=${input("cluster_name") || "chart-testing"}`, `--kubeconfig=${input("kubeconfig")}`];
