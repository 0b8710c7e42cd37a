// Returns the free pages of the C heap to the kernel. By itself, glibc returns only those at the heap's end.
//
// Node.js has no API for malloc_trim. It does run the initializers of a library that it loads, and then unloads what is no addon.
import { attempt } from "@lenj/base";
import { encodeCallingLibrary } from "../elf.js";
import { architecture, openNameless } from "./spawn.js";

let library: number | undefined;

/** Does nothing without glibc, or if the temporary directory cannot be written. */
export function trimHeap(): void {
  if (process.platform !== "linux") return;
  attempt(() => {
    library ??= openNameless([encodeCallingLibrary(architecture(), "malloc_trim")])[0];
    process.dlopen({ exports: {} }, `/proc/self/fd/${library}`);
  });
}
