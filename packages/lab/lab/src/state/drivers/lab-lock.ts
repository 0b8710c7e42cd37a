// Commands that change a lab take turns.
//
// L1. The kernel releases the lock of a command that is killed, so no lock is ever stale.
// L2. The lock is not in the state directory, which the holder may create or delete.
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { constants, open } from "node:fs/promises";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { labIdentity, labPaths } from "./lab-state.js";

const pollMs = 50;
const noticeMs = 1_000;
/** open(2) of macOS and the BSDs. */
const O_EXLOCK = 0x20;

const held = new AsyncLocalStorage<readonly string[]>();

/** Waits for other commands, and says so after a second. `work` may call this again for the same lab. */
export async function withLabLock<T>(state: string, work: () => Promise<T> | T): Promise<T> {
  const [id, outer] = [labIdentity(state), held.getStore() ?? []];
  if (outer.includes(id)) return work();
  const text = `Waiting for another lenj command that is changing the lab in ${labPaths(state).state}\n`;
  const notice = setTimeout(() => process.stderr.write(text), noticeMs);
  const lock = await takeLock(`lenj-lock-${id}`).finally(() => clearTimeout(notice));
  try {
    return await held.run([...outer, id], work);
  } finally {
    await lock.close();
  }
}

async function takeLock(name: string): Promise<{ close(): unknown }> {
  for (; ; await sleep(pollMs))
    try {
      if (process.platform !== "linux" && process.platform !== "win32")
        return await open(`/tmp/${name}`, constants.O_CREAT | constants.O_NONBLOCK | O_EXLOCK, 0o644);
      const server = createServer((socket) => socket.destroy());
      await once(server.listen(process.platform === "linux" ? `\0${name}` : `\\\\.\\pipe\\${name}`).unref(), "listening");
      return server;
    } catch (error) {
      if (!["EADDRINUSE", "EAGAIN"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
}
