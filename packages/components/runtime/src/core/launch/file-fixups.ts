// What an image layer needs from the file system and Node.js cannot do: device nodes and extended attributes.

import { type Architecture, type AssembledProgram, AT_FDCWD, type Pointer, Program, S_IFBLK, S_IFCHR, S_IFIFO } from "@lenj/syscalls";
import { encodeDevice } from "../mount-plan.js";

/** Paths and names are bytes, because they need not be UTF-8. */
export type FileFixup =
  | {
      readonly type: "node";
      readonly path: Uint8Array;
      readonly kind: "character" | "block" | "fifo";
      readonly major: number;
      readonly minor: number;
    }
  | { readonly type: "attribute"; readonly path: Uint8Array; readonly name: Uint8Array; readonly value: Uint8Array };

/** How many fixups one program takes. */
export const fixupsPerProgram = 1_000;

const kinds = { character: S_IFCHR, block: S_IFBLK, fifo: S_IFIFO } as const;

/** Compiles fixups. Those that this process is not permitted to perform (rootless) are skipped, as tar skips them. */
export function assembleFixups(architecture: Architecture, fixups: readonly FileFixup[]): AssembledProgram {
  const program = new Program(architecture);
  const terminated = (bytes: Uint8Array): Pointer => program.bytes(Uint8Array.from([...bytes, 0]));
  for (const fixup of fixups) {
    const path = terminated(fixup.path);
    if (fixup.type === "attribute")
      program.call("lsetxattr", [path, terminated(fixup.name), program.bytes(fixup.value), fixup.value.length, 0], { onError: "ignore" });
    else
      program.call("mknodat", [AT_FDCWD, path, kinds[fixup.kind] | 0o600, encodeDevice(fixup.major, fixup.minor)], { onError: "ignore" });
  }
  program.call("exit_group", [0]);
  return program.assemble();
}
