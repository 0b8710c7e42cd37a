// An image of one program of 230 bytes that waits for SIGTERM: what a container costs beyond its own program.

import type { TestImage } from "@lenj/runtime/testing";
import { encodeStaticELF } from "@lenj/syscalls";

/**
 * In x86-64 code. It blocks SIGTERM, so that the signal also reaches the first process of a PID namespace, waits for it, and ends.
 * The mask is on the stack.
 */
function waitingProgram(): Buffer {
  const code = [
    ...[0x68, ...int32(1 << (15 - 1))], // push the mask of SIGTERM
    ...[0xb8, ...int32(14), 0x31, 0xff, 0x48, 0x89, 0xe6, 0x31, 0xd2, 0x41, 0xba, ...int32(8), 0x0f, 0x05], // rt_sigprocmask(SIG_BLOCK, mask, NULL, 8)
    ...[0xb8, ...int32(128), 0x48, 0x89, 0xe7, 0x31, 0xf6, 0x31, 0xd2, 0x0f, 0x05], // rt_sigtimedwait(mask, NULL, NULL, 8)
    ...[0xb8, ...int32(231), 0x31, 0xff, 0x0f, 0x05], // exit_group(0)
  ];
  return Buffer.from(encodeStaticELF("x64", Uint8Array.from(code)));
}

const int32 = (value: number): number[] => [0, 8, 16, 24].map((shift) => (value >> shift) & 0xff);

export function tinyImage(name: string): TestImage {
  // Mount points are there: some runtimes refuse to make them.
  const folders = ["dev/", "proc/", "sys/", "etc/"].map((folder) => ({
    header: { name: folder, type: "directory" as const, mode: 0o755 },
  }));
  return {
    name,
    layers: [[...folders, { header: { name: "wait", mode: 0o755 }, content: waitingProgram() }]],
    config: { Entrypoint: ["/wait"] },
  };
}
