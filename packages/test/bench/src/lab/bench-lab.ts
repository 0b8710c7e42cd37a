// A lab that a benchmark drives through the `lenj` command.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { familyOf, startedWith } from "./processes.js";

export class BenchLab {
  /** `program` is the file of the `lenj` command. */
  constructor(
    readonly program: string,
    readonly state: string,
  ) {}

  get kubeconfig(): string {
    return `${this.state}/kubeconfig`;
  }

  lenj(...args: string[]): string {
    return run(process.execPath, [this.program, "--state", this.state, ...args]);
  }

  pids(): number[] {
    return [...familyOf(Number(readFileSync(`${this.state}/world.pid`, "utf8"))), ...startedWith(`host-helper.js\0${this.state}\0`)];
  }

  /** Starts it, and purges it after `work`. */
  async use<T>(work: () => Promise<T>): Promise<T> {
    try {
      this.lenj("up");
      return await work();
    } finally {
      this.lenj("down", "--purge");
    }
  }
}

export function run(command: string, args: readonly string[], environment: NodeJS.ProcessEnv = {}): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    encoding: "utf8",
    env: { ...process.env, ...environment, LENJ_PULL_THROUGH: "off" },
  });
  if (status !== 0) throw new Error(`${command} ${args.join(" ")} failed: ${error?.message ?? stderr}`);
  return stdout;
}
