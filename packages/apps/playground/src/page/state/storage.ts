// The browser's storage, which may be denied or full.
import { attempt } from "@lenj/base";
import { effect, type Signal, signal } from "@preact/signals";

type Area = "localStorage" | "sessionStorage";

const prefix = "lenj-playground/";

export function load(area: Area, key: string): unknown {
  return attempt(() => JSON.parse(window[area].getItem(prefix + key) ?? ""));
}

/** Returns whether it succeeded. */
export function store(area: Area, key: string, value: unknown): boolean {
  try {
    window[area].setItem(prefix + key, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

/** A signal that keeps its value across page loads. */
export function storedSignal<T>(key: string, initial: T): Signal<T> {
  const found = load("localStorage", key);
  const value = signal(found?.constructor === initial?.constructor ? (found as T) : initial);
  effect(() => void store("localStorage", key, value.value));
  return value;
}
