// Commands that change a lab take turns. The lock is not in the state directory, which the holder may create or delete.
import { AsyncLocalStorage } from "node:async_hooks";
import { closeSync, openSync } from "node:fs";
import { attempt, withLock } from "@lenj/base";
import { makeDirectory } from "@lenj/base/durable";
import { userStateDirectory } from "./known-labs.js";
import { labIdentity, labPaths } from "./lab-state.js";

const noticeMs = 1_000;

const held = new AsyncLocalStorage<readonly string[]>();

/** Waits for other commands, and says so after a second. `work` may call this again for the same lab. */
export async function withLabLock<T>(state: string, work: () => Promise<T> | T): Promise<T> {
  const [id, outer, paths] = [labIdentity(state), held.getStore() ?? [], labPaths(state)];
  if (outer.includes(id)) return work();
  const text = `Waiting for another lenj command that is changing the lab in ${paths.state}\n`;
  const notice = setTimeout(() => process.stderr.write(text), noticeMs);
  // A home directory may be read-only or full.
  return withLock(attempt(() => createInHome(`${id}.lock`)) ?? `${paths.sockets}.lock`, () => {
    clearTimeout(notice);
    return held.run([...outer, id], work);
  }).finally(() => clearTimeout(notice));
}

/** No other user can create the file there first. */
function createInHome(name: string): string {
  const path = `${userStateDirectory()}/${name}`;
  makeDirectory(userStateDirectory());
  // biome-ignore lint/plugin: a lock, which Windows cannot open while it is held
  if (process.platform !== "win32") closeSync(openSync(path, "a", 0o600));
  return path;
}
