// What all commands of `lenj` share: which lab is meant, and how to ask it for a change.

import { controlOf } from "@lenj/lab/api/drivers/control-of";
import { stateOfName } from "@lenj/lab/state/drivers/known-labs";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import type { Command } from "commander";

export class ProgramContext {
  constructor(readonly program: Command) {}

  /** State folder of the lab that the command is for. */
  state(): string {
    const { state, name } = this.program.opts<{ state?: string; name?: string }>();
    if (name !== undefined && state !== undefined) throw new Error("Give a lab by --name or by --state, not by both");
    return name === undefined ? (state ?? process.env["LENJ_STATE"] ?? ".lenj") : stateOfName(name);
  }

  /** Asks the supervisor for a change and says what was done. */
  async change(path: string, parameters: Readonly<Record<string, string | undefined>>): Promise<void> {
    const control = await controlOf(readLab(this.state()));
    process.stdout.write(`${await withPatience(control.post(path, parameters))}\n`);
  }
}

/** Tells who waits at a terminal that something is going on, once it takes longer than a second. */
export async function withPatience<T>(work: Promise<T>): Promise<T> {
  const timer = setTimeout(() => {
    if (process.stderr.isTTY) process.stderr.write("This takes some seconds ...\n");
  }, 1_000);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
  }
}
