// Checkpoints in IndexedDB, which all tabs share. They are too large for localStorage.
//
// D1. It is a cache. If it is denied, full, slow or lacks an entry, the session is replayed.
import { type CheckpointKeys, findCheckpoint, keysOf, type Timeline } from "../../replay/checkpoints.js";
import type { Checkpoint } from "../../replay/player.js";
import type { Start } from "../../worker/messages.js";

const storeName = "checkpoints";
const ageIndex = "savedAtMs";
/** The oldest are deleted. */
const countMax = 12;
const readTimeoutMs = 5_000;
const build = document.getElementById("worker")?.dataset["build"] ?? "";

let database: Promise<IDBDatabase> | undefined;

const resultOf = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.addEventListener("success", () => resolve(request.result));
    request.addEventListener("error", () => reject(request.error));
  });

async function openDatabase(): Promise<IDBDatabase> {
  const request = indexedDB.open("lenj-playground");
  request.addEventListener("upgradeneeded", () => request.result.createObjectStore(storeName).createIndex(ageIndex, ageIndex));
  return await resultOf(request);
}

/** Resolves with undefined if it fails. */
function transact<T>(mode: IDBTransactionMode, use: (store: IDBObjectStore) => T | Promise<T>): Promise<T | undefined> {
  database ??= openDatabase();
  return database.then((opened) => use(opened.transaction(storeName, mode).objectStore(storeName))).catch(() => undefined);
}

function write(key: string, checkpoint: Checkpoint, obsolete: readonly string[]): void {
  void transact("readwrite", async (store) => {
    store.put({ checkpoint, [ageIndex]: Date.now() }, key);
    const keys = await resultOf(store.index(ageIndex).getAllKeys());
    const kept = keys.filter((one) => !obsolete.includes(one as string)).slice(-countMax);
    for (const one of keys) if (!kept.includes(one)) store.delete(one);
  });
}

const keysIn = (timeline: Timeline): CheckpointKeys => keysOf(build, timeline);

export function readCheckpoint(start: Start, mayRestart: boolean): Promise<Checkpoint | undefined> {
  const read = (key: string): Promise<Checkpoint | undefined> =>
    transact("readonly", async (store) => ((await resultOf(store.get(key))) as { checkpoint: Checkpoint } | undefined)?.checkpoint);
  const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, readTimeoutMs));
  return Promise.race([findCheckpoint({ ...start, keys: keysIn(start), mayRestart }, read), timeout]);
}

/** It replaces those from before the timeline's last action. */
export function writeLatestCheckpoint(timeline: Timeline, checkpoint: Checkpoint): void {
  const { latest } = keysIn(timeline);
  write(latest.at(-1) as string, checkpoint, latest.slice(0, -1));
}

export function writeRestartCheckpoint(timeline: Timeline, checkpoint: Checkpoint): void {
  const key = keysIn(timeline).restarts.get(checkpoint.applied);
  if (key !== undefined) write(key, checkpoint, []);
}

export function deleteCheckpoints(timeline: Timeline): void {
  const { latest, restarts } = keysIn(timeline);
  void transact("readwrite", (store) => [...latest, ...restarts.values()].map((key) => store.delete(key)));
}
