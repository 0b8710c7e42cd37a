// Runs shell lines in which `kubectl` is either the real binary or the built-in command.
import { execFileSync, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { type Clock, SystemClock } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import type { Need } from "@lenj/base/testing";
import { standardCommands } from "@lenj/shell/commands";
import { MemoryFiles } from "@lenj/shell/files";
import { type Command, readAll } from "@lenj/shell/process";
import { Shell, type Streams } from "@lenj/shell/shell";

export const testdata = fileURLToPath(new URL("../../src/kubectl/testdata/", import.meta.url));
const workingDirectory = join(testdata, "files");
/** The full suite downloads the first (scripts/test/kubectl.mjs). */
const binary = findProgram("kubectl-1.33") ?? findProgram("kubectl");

/** Output differs between releases, so the comparison needs this one. */
export const referenceKubectl: Need = {
  what: "kubectl 1.33",
  isMet: () => binary !== undefined && execFileSync(binary, ["version", "--client"], { encoding: "utf8" }).includes("v1.33."),
};

export interface Result {
  stdout: string;
  stderr: string;
  code: number;
}

export type Terminal = (line: string, streams?: Partial<Streams>) => Promise<Result>;

/** The lines of a script, without comments. */
export function readScript(name: string): string[] {
  return readFileSync(join(testdata, name), "utf8")
    .split("\n")
    .filter((line) => /^[^#]/.test(line));
}

/** Its working directory holds a copy of testdata/files. */
export function openTerminal(commands: Readonly<Record<string, Command>>, clock: Clock = new SystemClock()): Terminal {
  const paths = readdirSync(workingDirectory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const files = new MemoryFiles(
    Object.fromEntries(paths.map((path) => [`/${relative(workingDirectory, path)}`, readFileSync(path, "utf8")])),
  );
  const shell = new Shell({ files, clock, cwd: "/", commands: { ...standardCommands, ...commands } });
  return async (line, streams) => {
    const output = { stdout: "", stderr: "" };
    const code = await shell.run(line, {
      stdout: (text) => (output.stdout += text),
      stderr: (text) => (output.stderr += text),
      signal: new AbortController().signal,
      ...streams,
    });
    return { ...output, code };
  };
}

/** Its cache and temporary files are beside the kubeconfig. */
export function realKubectl(kubeconfig: string): Command {
  return async ({ args, env, stdin, stdout, stderr, signal }) => {
    const input = await readAll(stdin);
    const home = dirname(kubeconfig);
    const child = spawn(binary ?? "kubectl", args, {
      cwd: workingDirectory,
      env: {
        PATH: process.env["PATH"],
        HOME: home,
        TMPDIR: home,
        KUBECONFIG: kubeconfig,
        TZ: "UTC",
        GOGC: "400",
        GOMAXPROCS: "1",
        KUBE_EDITOR: `sed -i '${env["EDIT"]}'`,
      },
      argv0: "kubectl",
      signal,
    });
    child.stdout.setEncoding("utf8").on("data", stdout);
    child.stderr.setEncoding("utf8").on("data", stderr);
    child.stdin.on("error", () => undefined).end(input);
    return new Promise((resolve, reject) => {
      child.on("error", (error) => reject(signal.aborted ? signal.reason : error));
      child.on("close", (code) => resolve(code ?? -1));
    });
  };
}
