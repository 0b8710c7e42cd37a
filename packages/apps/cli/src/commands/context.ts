// What all commands of `lenj` share: which lab is meant, and how to ask it for a change.

import type { Change, LabClient } from "@lenj/lab";
import { readLab, stateOfName, withLab, withLabLock } from "@lenj/lab/drivers";
import { changeLab, type LabContext } from "@lenj/lab-commands/context";
import type { Command } from "commander";
import { defaultState, findParentState } from "../drivers/nearest-lab.js";

/** Kubernetes' default toleration for a node that is unreachable. */
const evictionAfterSecondsDefault = 300;

export class ProgramContext implements LabContext {
  readonly isTerminal = process.stdout.isTTY;

  #hasNamedLab = false;

  constructor(readonly program: Command) {}

  /** The state directory of the lab that the command is for. Tells the user if it was found in a parent directory. */
  state(): string {
    const parent = this.parentState();
    if (parent !== undefined && !this.#hasNamedLab)
      this.stderr(`Using the lab in ${parent}. For one in this directory, use --state .lenj.\n`);
    this.#hasNamedLab = true;
    return parent ?? this.stateHere();
  }

  /** The same without the search of parent directories. */
  stateHere(): string {
    return this.#selectedState() ?? defaultState;
  }

  parentState(): string | undefined {
    return this.#selectedState() === undefined ? findParentState(process.cwd()) : undefined;
  }

  #selectedState(): string | undefined {
    const { state, name } = this.program.opts<{ state?: string; name?: string }>();
    if (name !== undefined && state !== undefined) throw new Error("Specify the lab with --name or --state, not both");
    return name === undefined ? (state ?? (process.env["LENJ_STATE"] || undefined)) : stateOfName(name);
  }

  async namespace(): Promise<string> {
    return (await import("../drivers/current-namespace.js")).readCurrentNamespace(this.parentState() ?? this.stateHere());
  }

  /** Runs `work` on the lab's state directory while no other command changes that lab. */
  async exclusively<T>(work: (state: string) => Promise<T> | T): Promise<T> {
    const state = this.state();
    return withLabLock(state, () => work(state));
  }

  /** Changes the lab and prints what was done. */
  change(operate: (lab: LabClient) => Promise<Change | readonly Change[]>): Promise<void> {
    return changeLab(this, operate);
  }

  async withLab<T>(use: (lab: LabClient) => Promise<T>): Promise<T> {
    return withPatience(withLab(readLab(this.state()), use));
  }

  async describeEviction(): Promise<string> {
    const { formatDistance } = await import("@lenj/dashboard/model/story");
    const { evictionAfterSeconds = evictionAfterSecondsDefault } = readLab(this.state()).config;
    return (
      `Its pods are evicted after ${formatDistance(evictionAfterSeconds * 1_000)}, unless their tolerations differ or no node is Ready. ` +
      "`lenj up --eviction-after` sets the tolerations of new pods."
    );
  }

  stdout(text: string): void {
    process.stdout.write(text);
  }

  stderr(text: string): void {
    process.stderr.write(text);
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, durationMs));
  }

  fail(): void {
    process.exitCode = 1;
  }
}

/** Tells who waits at a terminal that something is going on, once it takes longer than a second. */
export async function withPatience<T>(work: Promise<T>): Promise<T> {
  const timer = setTimeout(() => {
    if (process.stderr.isTTY) process.stderr.write("This takes a few seconds ...\n");
  }, 1_000);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
  }
}
