// What a part starts is in sessions of its own, and nobody else would end it, or remove its files, after Ctrl-C.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { closeAllSessions } from "./sessions.js";

const signals = ["SIGINT", "SIGTERM"] as const;

/** Calls `end` at an interruption, until the result is called. */
export function onInterrupt(end: () => void): () => void {
  for (const signal of signals) process.once(signal, end);
  return () => {
    for (const signal of signals) process.off(signal, end);
  };
}

/** Afterwards, and at an interruption, all sessions are closed and the folder is removed. An interruption then ends the process. */
export async function inScratchFolder(work: (folder: string, interrupted: AbortSignal) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const interrupted = new AbortController();
  const cleanUp = (): Promise<unknown> => closeAllSessions().finally(() => rmSync(folder, { recursive: true, force: true }));
  const stopListening = onInterrupt(() => {
    interrupted.abort();
    void cleanUp().finally(() => process.exit(1));
  });
  try {
    await work(folder, interrupted.signal);
  } catch (error) {
    // What was under way has lost its servers.
    if (!interrupted.signal.aborted) throw error;
  } finally {
    await cleanUp();
    stopListening();
  }
}
