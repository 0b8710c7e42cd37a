// The browser's storage, which all tabs share, and which may be denied or full.
//
// Owns: the work that localStorage has refused.
// B1. A tab writes a key only when the user has changed its value, and first reads what other tabs have added to it.
// B2. Refused work stays readable in this tab, and every later write tries it again. Until then, the page warns.
import { attempt, succeeds } from "@lenj/base";
import { computed, effect, type ReadonlySignal, type Signal, signal } from "@preact/signals";

export type Area = "localStorage" | "sessionStorage";
type Entries = Readonly<Record<string, unknown>>;

const prefix = "lenj-playground/";
/** By key: its value, after the entries that the value refers to. */
const refused = signal<Readonly<Record<string, Entries>>>({});

export const hasUnsavedWork: ReadonlySignal<boolean> = computed(() => Object.keys(refused.value).length > 0);

export function load(area: Area, key: string): unknown {
  return attempt(() => JSON.parse(window[area].getItem(prefix + key) ?? ""));
}

/** From localStorage, or what it has refused. */
export function loadWork(key: string): unknown {
  return Object.values(refused.peek()).find((entries) => key in entries)?.[key] ?? load("localStorage", key);
}

/** Returns whether it succeeded. */
export function store(area: Area, key: string, value: unknown): boolean {
  return succeeds(() => window[area].setItem(prefix + key, JSON.stringify(value)));
}

/** Writes to localStorage, but only after the entries that the value refers to. */
export function storeWork(key: string, value: unknown, referred: Entries = {}): void {
  refused.value = { ...refused.peek(), [key]: { ...referred, [key]: value } };
  retryWork();
}

export function retryWork(): void {
  const isRefused = (entries: Entries): boolean => Object.entries(entries).some(([key, value]) => !store("localStorage", key, value));
  refused.value = Object.fromEntries(Object.entries(refused.peek()).filter(([, entries]) => isRefused(entries)));
}

export function remove(key: string): void {
  const { [key]: _, ...others } = refused.peek();
  refused.value = others;
  attempt(() => localStorage.removeItem(prefix + key));
}

/** Those of localStorage that begin with `start`. */
export function listKeys(start: string): string[] {
  const stored = (attempt(() => Object.keys(localStorage)) ?? []).filter((key) => key.startsWith(prefix));
  return [...new Set([...stored.map((key) => key.slice(prefix.length)), ...Object.keys(refused.peek())])].filter((key) =>
    key.startsWith(start),
  );
}

/** Calls `listener` when another tab has written a key. */
export function onStored(listener: (key: string) => void): void {
  addEventListener("storage", ({ key, newValue }) => newValue !== null && key?.startsWith(prefix) && listener(key.slice(prefix.length)));
}

/** A tab keeps its own value across reloads. A new tab begins with the last value that was set while `isPassedOn`. */
export function storedSetting<T>(key: string, initial: T, isPassedOn = (): boolean => true): Signal<T> {
  const found = load("sessionStorage", key) ?? load("localStorage", key);
  const value = signal(found?.constructor === initial?.constructor ? (found as T) : initial);
  let last = value.peek();
  value.subscribe((next) => {
    store("sessionStorage", key, next);
    if (next !== last && isPassedOn()) store("localStorage", key, next);
    last = next;
  });
  return value;
}

const warn = (event: Event): void => event.preventDefault();
effect(() => (hasUnsavedWork.value ? addEventListener : removeEventListener)("beforeunload", warn));
