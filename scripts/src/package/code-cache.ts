// Runs a bundle as `require` would, with what V8 compiled of it in earlier runs. That is kept beside the bundle, where only those can
// write who can change the bundle itself; whoever cannot write there compiles anew.
import type { EventEmitter } from "node:events";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { cachedDataVersionTag, setFlagsFromString } from "node:v8";
import { runInThisContext, Script } from "node:vm";

/** By then a program has begun its work, and most of what it will ever run is compiled; on a slow or busy machine by the second. */
const warmAfterMs = [5_000, 20_000];
/** A run that ends sooner has compiled too little to be an example for others. */
const shortestRunMs = 100;

const head = "(function(exports,require,module,__filename,__dirname){";

/** A module as `require` runs it. A bundle that is like that already is not copied for it. */
export function wrapped(text: string): string {
  return text.startsWith(head) ? text : `${head}${text}\n})`;
}

/** As `runCached`, for a bundle that has its process to itself. */
export function runProgram(file: string, id: string): unknown {
  // Under any flag of V8's, Node.js compiles its own modules anew: a fifth of a start. This one has done its work, for the heap is made.
  if (process.execArgv.some((flag) => flag.startsWith("--max-semi-space-size="))) setFlagsFromString("--max-semi-space-size=0");
  return runCached(file, id);
}

/** `file`: in ASCII. `id`: changes with its text. */
export function runCached(file: string, id: string): unknown {
  const text = readFileSync(file, "latin1");
  // Another version of Node.js, another processor or other flags have a file of their own.
  const cache = `${file}.${id}-${cachedDataVersionTag().toString(16)}.cache`;
  const cachedData = readIfThere(cache);
  const script = new Script(wrapped(text), { filename: file, cachedData });
  const module = { exports: {} };
  const run = script.runInThisContext() as (...context: unknown[]) => void;
  run.call(module.exports, module.exports, createRequire(file), module, file, dirname(file));
  if (script.cachedDataRejected === true) removeIfAllowed(cache);
  if (cachedData === undefined || script.cachedDataRejected === true) keepLater(script, cache);
  return module.exports;
}

/** False in the separate world of a test framework: objects of this one have other constructors than those that its tests compare with. */
export function isMainWorld(world: unknown): boolean {
  return runInThisContext("globalThis") === world;
}

function readIfThere(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

function removeIfAllowed(file: string): void {
  try {
    rmSync(file, { force: true });
  } catch {
    // Another user's installation: the program runs without the cache.
  }
}

function keepLater(script: Script, cache: string): void {
  const startedMs = performance.now();
  let isMine = false;
  const keep = (): void => {
    process.off("exit", onExit);
    // A program that has changed V8's flags takes that back for a moment (@lenj/component-base, v8-flags.ts).
    if (!(process as EventEmitter).emit("lenj:usual-v8-flags", write)) write();
  };
  const write = (): void => {
    // Of several that began together, the first goes on with it.
    isMine ||= !existsSync(cache);
    if (!isMine) return;
    const mine = `${cache}.${process.pid}`;
    try {
      // Half a file after a loss of power would break every later start.
      writeFileSync(mine, script.createCachedData(), { flush: true });
      renameSync(mine, cache);
    } catch {
      rmSync(mine, { force: true });
    }
  };
  const onExit = (): void => {
    if (performance.now() - startedMs >= shortestRunMs) keep();
  };
  for (const afterMs of warmAfterMs) setTimeout(keep, afterMs).unref();
  process.on("exit", onExit);
}
