// Drives a lab as a user does: by the `lenj` command and kubectl, and waits for conditions instead of time.

import { type ChildProcess, spawn } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { outcomeOf } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { programOf } from "@lenj/base/programs";
import { describeNeeding, eventually, labNeeds, type Need, stop } from "@lenj/base/testing";

export { eventually, stop };

export const repository = lenjPath();
export const lenjProgram = programOf("cli");

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ProcessStatus {
  readonly name: string;
  readonly kind: string;
  readonly pid: number | null;
  readonly state: string;
  readonly role?: string;
  readonly restarts: number;
  readonly lastExit?: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly timeoutMs?: number;
  /** Default: the checkout. */
  readonly cwd?: string;
}

/** Runs a program to its end. Never throws for its exit code. */
export function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const { cwd = repository, env = process.env, input = "", timeoutMs = 120_000 } = options;
  // Also for a test that builds its own environment.
  const child = spawn(program, args, { cwd, env: { LENJ_EGRESS: "off", ...env }, timeout: timeoutMs, killSignal: "SIGKILL" });
  return outcomeOf(child, input).then(
    (outcome) => ({ ...outcome, code: outcome.code ?? -1 }),
    (error: Error) => ({ code: -1, stdout: "", stderr: error.message }),
  );
}

/** What most end-to-end tests need. */
export const e2eNeeds: readonly Need[] = ["root", ...labNeeds, "kubectl"];

/** The start of a command line that runs another as a user with subordinate IDs and delegated cgroups. The user becomes the owner of `home`. */
export const asOrdinaryUser = (home: string): string[] => ["sh", `${repository}packages/test/e2e/as-user.sh`, home];

/** Set when a file is run alone: then it takes the lab down itself. */
let sharedInThisFile: { readonly lab: Lab; readonly state: string } | undefined;

export class Lab {
  kubeconfig: string;
  /** Precedes each `lenj` command line. */
  prefix: readonly string[] = [];

  /** `directory`, where the lab has one of its own, goes with the lab. */
  constructor(
    readonly state: string,
    private readonly directory?: string,
  ) {
    this.kubeconfig = `${state}/kubeconfig`;
  }

  /** The lab that the files of one worker share, one after the other; brought up by its first user, taken down by the test command (or by the file itself when run alone). */
  static async shared(): Promise<Lab> {
    const state = process.env["LENJ_E2E_STATE"] ?? mkdtempSync(`${tmpdir()}/lenj-e2e-`);
    const lab = new Lab(`${state}/lab-${process.env["JEST_WORKER_ID"]}`).#rootlessIfRequested();
    // One that does not come up in time is taken down, too.
    if (process.env["LENJ_E2E_STATE"] === undefined) sharedInThisFile = { lab, state };
    await lab.up();
    // A test before this one may have ended with the api-server on its way back.
    await eventually("the api-server to answer", async () => (await lab.kubectl(["get", "--raw", "/readyz"])).code === 0);
    return lab;
  }

  /** A lab of the test's own. */
  static async own(...args: string[]): Promise<Lab> {
    const directory = mkdtempSync(`${tmpdir()}/lenj-e2e-own-`);
    const lab = new Lab(`${directory}/lab`, directory).#rootlessIfRequested();
    await lab.up(...args);
    return lab;
  }

  #rootlessIfRequested(): this {
    if (process.env["LENJ_E2E_ROOTLESS"] === "1") this.prefix = asOrdinaryUser(dirname(this.state));
    return this;
  }

  async up(...args: string[]): Promise<void> {
    const outcome = await this.lenj("up", ...args);
    if (outcome.code !== 0) throw new Error(`lenj up failed:\n${outcome.stdout}\n${outcome.stderr}`);
  }

  async down(): Promise<void> {
    const outcome = await this.lenj("down", "--purge");
    if (outcome.code !== 0) throw new Error(`lenj down failed: ${outcome.stderr}`);
    if (this.directory !== undefined) rmSync(this.directory, { recursive: true, force: true });
  }

  lenj(...args: string[]): Promise<Outcome> {
    const [program = "", ...rest] = [...this.prefix, process.execPath, lenjProgram, "--state", this.state, ...args];
    return run(program, rest, { timeoutMs: 180_000 });
  }

  async mustLenj(...args: string[]): Promise<string> {
    const outcome = await this.lenj(...args);
    if (outcome.code !== 0) throw new Error(`lenj ${args.join(" ")} failed: ${outcome.stderr}`);
    return outcome.stdout;
  }

  /** A shell command with what `lenj env` exports. */
  shell(command: string): Promise<Outcome> {
    return run("sh", ["-c", `eval "$(${process.execPath} ${lenjProgram} --state ${this.state} env)" && ${command}`]);
  }

  /** The output of `lenj status`, whether the lab is ready or not. */
  async status(...args: string[]): Promise<string> {
    const { stdout, stderr } = await this.lenj("status", ...args);
    if (stdout === "") throw new Error(`lenj status failed: ${stderr}`);
    return stdout;
  }

  async processes(): Promise<ProcessStatus[]> {
    return (JSON.parse(await this.status("-o", "json")) as { processes: ProcessStatus[] }).processes;
  }

  async process(name: string): Promise<ProcessStatus> {
    const found = (await this.processes()).find((candidate) => candidate.name === name);
    if (found === undefined) throw new Error(`No process ${name}`);
    return found;
  }

  kubectl(args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return run("kubectl", args, { ...options, env: { ...process.env, KUBECONFIG: this.kubeconfig, ...options.env } });
  }

  /** Standard output of a kubectl that must succeed; its words in the error otherwise. */
  async must(args: readonly string[], options: RunOptions = {}): Promise<string> {
    const outcome = await this.kubectl(args, options);
    if (outcome.code !== 0) throw new Error(`kubectl ${args.join(" ")} failed with ${outcome.code}:\n${outcome.stdout}\n${outcome.stderr}`);
    return outcome.stdout;
  }

  apply(yaml: string, ...args: string[]): Promise<string> {
    return this.must(["apply", ...args, "-f", "-"], { input: yaml });
  }

  async get<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.must(["get", ...args, "-o", "json"])) as T;
  }

  /** A kubectl that goes on running; the caller kills it. */
  spawnKubectl(args: readonly string[]): ChildProcess {
    return spawn("kubectl", args, { stdio: ["pipe", "pipe", "pipe"], env: { ...process.env, KUBECONFIG: this.kubeconfig } });
  }

  /**
   * A namespace of one test, deleted afterwards without waiting; pods may be made in it. Another test may have killed the controller-manager
   * that led: its lease has to run out first.
   */
  async namespace(name: string): Promise<string> {
    await this.must(["create", "namespace", name]);
    await this.must(["-n", name, "wait", "--for=create", "serviceaccount/default", "--timeout=60s"]);
    return name;
  }
}

/** A temporary directory that the lab's user can write to, also with LENJ_E2E_ROOTLESS=1. The caller removes it. */
export function directoryForLab(name: string): string {
  const directory = mkdtempSync(`${tmpdir()}/lenj-${name}-`);
  if (process.env["LENJ_E2E_ROOTLESS"] === "1") chmodSync(directory, 0o777);
  return directory;
}

/** `describe` for tests of a lab, skipped unless the host has `e2eNeeds` and `moreNeeds`. */
export function describeLab(name: string, body: () => void, moreNeeds: readonly Need[] = []): void {
  describeNeeding([...e2eNeeds, ...moreNeeds], name, () => {
    body();
    // Hooks run in the order of their registration: the file's own, which still need the lab, come first.
    afterAll(async () => {
      if (sharedInThisFile === undefined) return;
      const { lab, state } = sharedInThisFile;
      sharedInThisFile = undefined;
      await lab.down();
      rmSync(state, { recursive: true, force: true });
    }, 60_000);
  });
}
