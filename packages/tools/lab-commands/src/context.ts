// What a command needs from the program that runs it.
import type { Change, LabClient } from "@lenj/lab";

export interface Output {
  stdout(text: string): void;
  stderr(text: string): void;
}

export interface LabContext extends Output {
  readonly isTerminal: boolean;
  withLab<T>(use: (lab: LabClient) => Promise<T>): Promise<T>;
  /** The namespace of kubectl's current context. */
  namespace(): Promise<string>;
  sleep(durationMs: number): Promise<void>;
  /** The command continues, and later exits with 1. */
  fail(): void;
  /** A sentence on when the pods of a lost node are evicted. */
  describeEviction(): Promise<string>;
}

/** Changes the lab and prints what was done. */
export async function changeLab(context: LabContext, operate: (lab: LabClient) => Promise<Change | readonly Change[]>): Promise<void> {
  for (const { subject, text } of [await context.withLab(operate)].flat()) context.stdout(`${subject} ${text}\n`);
}
