// What all commands of `lenj` share: which lab is meant, and how to ask it for a change.

import type { Change, LabClient } from "@lenj/lab/api/lab-client";
import { stateOfName } from "@lenj/lab/state/drivers/known-labs";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import type { Command } from "commander";

export class ProgramContext {
  constructor(readonly program: Command) {}

  /** State folder of the lab that the command is for. */
  state(): string {
    const { state, name } = this.program.opts<{ state?: string; name?: string }>();
    if (name !== undefined && state !== undefined) throw new Error("Specify the lab with --name or --state, not both");
    return name === undefined ? (state ?? process.env["LENJ_STATE"] ?? ".lenj") : stateOfName(name);
  }

  /** Changes the lab and prints what was done. */
  async change(operate: (lab: LabClient) => Promise<Change | readonly Change[]>): Promise<void> {
    const { withLab } = await import("@lenj/lab/api/drivers/connect");
    const changes = await withPatience(withLab(readLab(this.state()), operate));
    for (const { subject, text } of [changes].flat()) process.stdout.write(`${subject} ${text}\n`);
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
