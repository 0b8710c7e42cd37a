// Changes of V8's flags in a running process. Make them when the start is over: under any flag, Node.js compiles its own modules again.
import { setFlagsFromString } from "node:v8";

export const v8Major: number = Number.parseInt(process.versions.v8, 10);

/** Emitted by a bundle that writes its code cache, which is valid only under the flags that the process started with. */
const usualFlagsWanted: string = "lenj:usual-v8-flags";
const changed = new Map<string, { readonly value: number; readonly usual: number }>();

/** `usual` is V8's default. */
export function setV8Flag(name: string, value: number, usual: number): void {
  if (value === (changed.get(name)?.value ?? usual)) return;
  if (process.listenerCount(usualFlagsWanted) === 0) process.on(usualFlagsWanted, withUsualFlags);
  changed.set(name, { value, usual });
  setFlagsFromString(`--${name}=${value}`);
}

function withUsualFlags(work: () => void): void {
  for (const [name, { usual }] of changed) setFlagsFromString(`--${name}=${usual}`);
  work();
  for (const [name, { value }] of changed) setFlagsFromString(`--${name}=${value}`);
}
