// Sessions in the browser's storage: one key for each, and one for each distinct text of a file, because every new cluster inherits the files.
import { attempt } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { crc32 } from "@lenj/base/crc32";
import { readRecording } from "../../replay/recording.js";
import type { Work } from "../../replay/work.js";
import type { Texts } from "../../session/home.js";
import type { Start } from "../../worker/messages.js";
import { deleteCheckpoints } from "./checkpoint-store.js";
import { listKeys, load, loadWork, remove, retryWork, store, storeWork } from "./storage.js";

export interface Saved extends Start, Work {
  readonly id: string;
  /** Of its lesson or incident. */
  readonly title?: string | undefined;
  /** The user's files after the last action. */
  readonly files?: Texts | undefined;
  /** By the wall clock. */
  readonly changedAtMs?: number;
  /** The user has only looked at it, so only its tab keeps it. */
  readonly isUntouched?: boolean;
  readonly isShared: boolean;
  readonly isPaused: boolean;
  /** The user is following single events, so a reload must reach the same one. */
  readonly isStepping?: boolean;
}

/** Release 0.2.0 kept one session, under the ID 1, and its drafts apart. */
const tabKey = "session-1";
export const earlierDrafts = (): Texts => (load("localStorage", "drafts") ?? {}) as Texts;

export const keyOf = (id: string): string => `session-${id}`;
export const createId = (): string => crypto.getRandomValues(new Uint32Array(2)).join("-");

function mapFiles(saved: Saved, map: (text: string) => string): Saved {
  const mapAll = (texts?: Texts): Texts | undefined =>
    texts && Object.fromEntries(Object.entries(texts).map(([path, text]) => [path, map(text)]));
  return { ...saved, files: mapAll(saved.files), recording: { ...saved.recording, files: mapAll(saved.recording?.files) } };
}

function complete(saved: Saved, id: string): Saved {
  return { ...saved, id, drafts: saved.drafts ?? earlierDrafts(), recording: readRecording(saved.recording) };
}

/** Throws Error if it is damaged. */
export function readSession(id: string, read: (key: string) => unknown = loadWork): Saved | undefined {
  const found = read(keyOf(id)) as Saved | undefined;
  if (found === undefined) return undefined;
  const saved = mapFiles(found, (key) => read(key) as string);
  return complete(saved, id);
}

/** What the other tabs see. Undefined if it is missing or damaged. */
export const readStoredSession = (id: string): Saved | undefined => attempt(() => readSession(id, (key) => load("localStorage", key)));

/** Throws Error if it is damaged. */
export function readTabSession(): Saved | undefined {
  const found = load("sessionStorage", tabKey) as Saved | string | undefined;
  if (typeof found === "string") return readSession(found);
  return found && complete(found, found.id ?? (found.isShared ? createId() : "1"));
}

/** The latest first. Their files are not read. */
export function listSessions(): Saved[] {
  return listKeys(keyOf(""))
    .map((key) => ({ ...(loadWork(key) as Saved), id: key.slice(keyOf("").length) }))
    .sort((a, b) => (b.changedAtMs ?? 0) - (a.changedAtMs ?? 0));
}

export function writeTabSession(saved: Saved): void {
  // An older copy must not hide the one in localStorage.
  if (!store("sessionStorage", tabKey, saved)) store("sessionStorage", tabKey, saved.id);
}

export function writeSession(saved: Saved): void {
  const texts: Record<string, string> = {};
  const record = mapFiles(saved, (text) => {
    for (let hash = crc32(encodeUTF8(text)); ; hash++) {
      const key = `text-${hash}`;
      if (load("localStorage", key) === text) return key;
      if (load("localStorage", key) !== undefined || (texts[key] ?? text) !== text) continue;
      texts[key] = text;
      return key;
    }
  });
  storeWork(keyOf(saved.id), record, texts);
  if (Object.keys(texts).length > 0) deleteUnusedTexts();
}

export function deleteSession(id: string): void {
  const saved = attempt(() => readSession(id));
  if (saved !== undefined) deleteCheckpoints(saved);
  remove(keyOf(id));
  deleteUnusedTexts();
  retryWork();
}

function deleteUnusedTexts(): void {
  const unused = new Set(listKeys("text-"));
  for (const saved of listKeys(keyOf("")).flatMap((key) => [load("localStorage", key), loadWork(key)]))
    attempt(() => mapFiles(saved as Saved, (key) => String(unused.delete(key))));
  for (const key of unused) remove(key);
}
