// Runs a bundle as `require` would, with what V8 compiled of it in earlier runs. That is kept beside the bundle, where only those can
// write who can change the bundle itself; whoever cannot write there compiles anew.
import { isAscii } from "node:buffer";
import { accessSync, constants, existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { runInThisContext, Script } from "node:vm";

/** By then a program has begun its work, and most of what it will ever run is compiled; on a slow or busy machine by the second. */
const warmAfterMs = [5_000, 20_000];
/** A run that ends sooner has compiled little. Its cache serves only until a longer run has written one. */
const briefRunMs = 1_000;

export const moduleStart = "(function(exports,require,module,__filename,__dirname){";
export const moduleEnd = "\n})";

/** `id` changes with the text of `file`. */
export function runCached(file: string, id: string): unknown {
  const bytes = readFileSync(file);
  // Node.js keeps a large Latin-1 string outside the heap.
  const text = bytes.toString(isAscii(bytes) ? "latin1" : "utf8");
  const stem = `${file}.${id}-${engineID()}`;
  const [cache, briefCache] = [`${stem}.cache`, `${stem}-brief.cache`];
  const warm = readIfThere(cache);
  const cachedData = warm ?? readIfThere(briefCache);
  const script = new Script(text.startsWith(moduleStart) ? text : moduleStart + text + moduleEnd, { filename: file, cachedData });
  // Before it runs, because a program may exit at once.
  if (script.cachedDataRejected === true) removeIfAllowed(warm === undefined ? briefCache : cache);
  if (warm === undefined || script.cachedDataRejected === true) keepLater(script, cache, briefCache);
  const module = { exports: {} };
  const run = script.runInThisContext() as (...context: unknown[]) => void;
  run.call(module.exports, module.exports, createRequire(file), module, file, dirname(file));
  return module.exports;
}

/** V8's tag covers its version, the CPU and the flags. Two builds with the same tag can still crash on each other's cache. */
function engineID(): string {
  const executable = statSync(process.execPath, { throwIfNoEntry: false });
  const build = JSON.stringify([process.execPath, executable?.size, executable?.mtimeMs, process.versions]);
  // Loading node:crypto would slow the start of small programs.
  const hash = Buffer.from(build).reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193) >>> 0, 0x811c9dc5);
  return `${cachedDataVersionTag().toString(16)}-${hash.toString(16)}`;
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

function keepLater(script: Script, cache: string, briefCache: string): void {
  const startedMs = performance.now();
  const writtenBytes = new Map<string, number>();
  const keep = (file: string): void => {
    process.off("exit", onExit);
    // Of several processes that started together, the first keeps writing it.
    if (existsSync(file) && !writtenBytes.has(file)) return;
    const draft = `${file}.${process.pid}`;
    try {
      accessSync(dirname(file), constants.W_OK);
      const data = script.createCachedData();
      // The garbage collector may have dropped code that only the start runs.
      if (data.length <= (writtenBytes.get(file) ?? 0)) return;
      writtenBytes.set(file, data.length);
      // Half a file after a power cut would break every later start.
      writeFileSync(draft, data, { flush: true });
      renameSync(draft, file);
    } catch {
      removeIfAllowed(draft);
    }
  };
  const onExit = (): void => keep(performance.now() - startedMs < briefRunMs ? briefCache : cache);
  for (const afterMs of warmAfterMs) setTimeout(keep, afterMs, cache).unref();
  process.on("exit", onExit);
}
