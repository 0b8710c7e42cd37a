// The V8 flags of Lenj's programs, besides the size of the young generation. A bundle sets its own.

const v8Major = Number.parseInt(process.versions.v8, 10);
const isBuiltWith = (option: string): boolean => Boolean((process.config.variables as Record<string, unknown>)[option]);
/** From Node.js 23 on, a quick compiler comes first, and V8 optimizes late by itself. */
const hasMaglev = isBuiltWith("v8_enable_maglev");

/** Each pod passes through thousands of functions, none of them for long. Optimizing them took a quarter of the node agents' CPU time. */
const optimizeLate = hasMaglev ? [] : [v8Major >= 12 ? "--invocation-count-for-turbofan=48000" : "--interrupt-budget=1081344"];
/** undici parses HTTP in WebAssembly. Optimizing that takes a quarter of a second and 35 MB, for a few headers. */
const plainWebAssembly = ["--no-wasm-dynamic-tiering", "--no-wasm-tier-up"];

const flagsOfComponent: Readonly<Record<string, readonly string[]>> = {
  // On a large host, V8 lets a busy process grow to four times its live heap.
  store: ["--heap-growing-percent=50"],
  kubelet: optimizeLate,
  proxy: optimizeLate,
  runtime: [...optimizeLate, ...plainWebAssembly],
  "lab-supervise": optimizeLate,
  helper: plainWebAssembly,
  "lab-host-helper": plainWebAssembly,
  "lab-remote-hosts": plainWebAssembly,
};

/** `components` share one process. Node.js does not start with an unknown flag, so a V8 newer than that of Node.js 24 gets none. */
export const v8FlagsOf = (components: readonly string[]): string[] =>
  v8Major > 13 ? [] : [...new Set(components.flatMap((component) => flagsOfComponent[component] ?? []))];

/** Read at the start only. V8 maps its built-in code next to its heap; below a node's overlay mounts it cannot, and makes a copy of 1.6 MB. */
export const startFlagsOf = (components: readonly string[]): string[] =>
  v8Major <= 13 &&
  isBuiltWith("v8_enable_short_builtin_calls") &&
  components.every((name) => ["kubelet", "proxy", "runtime"].includes(name))
    ? ["--no-short-builtin-calls"]
    : [];

/**
 * Around a collection that also discards compiled code. V8 does that by itself for code that has not run during several collections, but an idle
 * process has none, and requested ones do not count. Baseline code stays flushable afterwards, because V8 reads that flag outside collections too.
 */
export const codeFlushFlags =
  v8Major > 13 ? undefined : { before: "--flush-baseline-code --stress-flush-code", after: "--no-stress-flush-code" };

/** For a store outside a lab, as its README recommends. */
export const standaloneStoreFlags: readonly string[] = ["--max-semi-space-size=4", ...v8FlagsOf(["store"])];
