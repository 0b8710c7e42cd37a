// How Node.js is started for a lab's processes: eighteen of them start at once, and then share a laptop, mostly idle. Pure.
import type { ProcessSpec } from "./spec.js";

export type ProgramKind = ProcessSpec["kind"] | "ingress" | "supervisor" | "helper";

/** They may call servers outside the lab: webhooks, identity providers, registries. */
const meetStrangers: readonly ProgramKind[] = ["apiserver", "runtime", "helper"];

/**
 * The api-server, which all ask, would spend a tenth of its time on a small young generation. The runtime, which carries images and streams, needs
 * the smallest: it frees their buffers before these add up to a full collection, which would double the cost of a byte.
 */
const semiSpaceMB: Partial<Record<ProgramKind, number>> = { apiserver: 16, runtime: 1 };

/** `kinds`: the components of one process. `hasSourceMaps`: compiled files have them, bundles do not. */
export function nodeFlagsOf(kinds: readonly ProgramKind[], hasSourceMaps: boolean): string[] {
  return [
    `--max-semi-space-size=${Math.max(...kinds.map((kind) => semiSpaceMB[kind] ?? 2))}`,
    // Else the first connection has all public authorities of Node.js parsed, though it trusts only the lab's: a tenth of a start.
    ...(kinds.some((kind) => meetStrangers.includes(kind)) ? [] : ["--use-openssl-ca"]),
    ...(hasSourceMaps ? ["--enable-source-maps"] : []),
  ];
}

/**
 * Has glibc give back what is freed. Left alone it keeps a heap for each thread, and after one large buffer, such as a program's text, up
 * to twice that size unused in each: 10 MB in an idle store. Large answers take a quarter longer with the threshold, so the api-server has none.
 */
export function allocatorEnvironmentOf(kind: ProgramKind): Readonly<Record<string, string>> {
  return { MALLOC_ARENA_MAX: "1", ...(kind !== "apiserver" && { MALLOC_MMAP_THRESHOLD_: String(256 * 1024) }) };
}
