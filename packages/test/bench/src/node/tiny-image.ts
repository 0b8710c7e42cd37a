// An image of one program of 190 bytes that waits for SIGTERM: what a container costs beyond its own program.
//
// Source of layout: System V ABI, ELF-64 header and one PT_LOAD program header; Linux system calls of x86-64.
import type { TestImage } from "@lenj/runtime/testing";

const loadAddress = 0x400000;
const headerBytes = 64 + 56;
const sigterm = 15;

/** Blocks SIGTERM, so that it also reaches the first process of a pid namespace, waits for it, and ends. */
function waitingProgram(): Buffer {
  const code = (mask: number): Buffer =>
    Buffer.from([
      ...[0xb8, ...int32(14), 0x31, 0xff, 0xbe, ...int32(mask), 0x31, 0xd2, 0x41, 0xba, ...int32(8), 0x0f, 0x05], // rt_sigprocmask(SIG_BLOCK, mask, NULL, 8)
      ...[0xb8, ...int32(128), 0xbf, ...int32(mask), 0x31, 0xf6, 0x31, 0xd2, 0x41, 0xba, ...int32(8), 0x0f, 0x05], // rt_sigtimedwait(mask, NULL, NULL, 8)
      ...[0xb8, ...int32(231), 0x31, 0xff, 0x0f, 0x05], // exit_group(0)
    ]);
  const text = code(loadAddress + headerBytes + code(0).length);
  const mask = Buffer.alloc(8);
  mask.writeBigUInt64LE(1n << BigInt(sigterm - 1));
  const total = headerBytes + text.length + mask.length;
  const words = (...values: readonly number[]): Buffer => {
    const bytes = Buffer.alloc(values.length * 8);
    for (const [position, value] of values.entries()) bytes.writeBigUInt64LE(BigInt(value), position * 8);
    return bytes;
  };
  const header = Buffer.alloc(64);
  header.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1, 0]);
  header.writeUInt16LE(2, 16); // ET_EXEC
  header.writeUInt16LE(62, 18); // EM_X86_64
  header.writeUInt32LE(1, 20);
  words(loadAddress + headerBytes, 64).copy(header, 24);
  header.writeUInt16LE(64, 52);
  header.writeUInt16LE(56, 54);
  header.writeUInt16LE(1, 56);
  const loaded = Buffer.concat([Buffer.from([...int32(1), ...int32(5)]), words(0, loadAddress, loadAddress, total, total, 0x1000)]);
  return Buffer.concat([header, loaded, text, mask]);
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
