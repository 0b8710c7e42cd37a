// ELF files of a few hundred bytes. The executables need no library, and their source is in ../asm.
//
// The launcher is an interpreter of system calls: `launcher FILE` maps FILE at a fixed address and executes its records (program.ts).
// All decisions are in the file, so the machine code never changes. A running launcher has 16 KB resident.
import { launcherCode, pauseCode } from "./machine-code.js";
import type { Architecture } from "./syscall-table.js";

/** Where a program is mapped, and its largest size. The launcher's assembly source has the same values. */
export const programBase = 0x10000000;
export const programBytesMax = 0x100000;

const elfMachine: Readonly<Record<Architecture, number>> = { x64: 62, arm64: 183 };
const loadAddress = 0x400000;
const headerBytes = 64;
const segmentHeaderBytes = 56;
const fileTypes = { executable: 2, library: 3 } as const;
const segmentTypes = { load: 1, dynamic: 2, stack: 0x6474e551 } as const;
/** Without it, the stack would be executable. */
const plainStack: Segment = { type: segmentTypes.stack, flags: 6, offset: 0, address: 0, bytes: 0, align: 16 };
/** R_X86_64_64 and R_AARCH64_ABS64. */
const absoluteRelocation: Readonly<Record<Architecture, number>> = { x64: 1, arm64: 257 };

/** The launcher's executable. */
export function encodeLauncher(architecture: Architecture): Uint8Array {
  return encodeStaticELF(architecture, bytesFromHex(launcherCode[architecture]));
}

/** The executable of the pause image: it sleeps until SIGINT or SIGTERM, and leaves no zombie children. */
export function encodePause(architecture: Architecture): Uint8Array {
  return encodeStaticELF(architecture, bytesFromHex(pauseCode[architecture]));
}

/** A static ELF file of position-dependent code: one read-and-execute segment, no data, no writable code, no stack execution. */
export function encodeStaticELF(architecture: Architecture, code: Uint8Array): Uint8Array {
  const codeOffset = headerBytes + 2 * segmentHeaderBytes;
  const file = new Uint8Array(codeOffset + code.length);
  const text = { type: segmentTypes.load, flags: 5, offset: 0, address: loadAddress, bytes: file.length, align: 0x10000 };
  writeHeaders(file, architecture, fileTypes.executable, loadAddress + codeOffset, [text, plainStack]);
  file.set(code, codeOffset);
  return file;
}

/** A shared library without code, whose only initializer is a function of the process that loads it. glibc passes `argc` to it. */
export function encodeCallingLibrary(architecture: Architecture, name: string): Uint8Array {
  const strings = Buffer.from(`\0${name}\0`);
  const initializers = headerBytes + 3 * segmentHeaderBytes;
  const [symbols, relocations, hash, dynamic] = [initializers + 8, initializers + 56, initializers + 80, initializers + 104];
  const stringsOffset = dynamic + 11 * 16;
  const words = [
    0, // The initializer, which the relocation fills in.
    ...[0, 0, 0, 0x12_0000_0001, 0, 0], // The null symbol, and an undefined global function whose name is at offset 1.
    ...[initializers, 2 ** 32 + absoluteRelocation[architecture], 0],
    ...[2 * 2 ** 32 + 1, 0, 0], // A hash table with one empty bucket, for two symbols.
    ...[4, hash, 5, stringsOffset, 6, symbols, 10, strings.length, 11, 24], // DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ, DT_SYMENT
    ...[7, relocations, 8, 24, 9, 24], // DT_RELA, DT_RELASZ, DT_RELAENT
    ...[25, initializers, 27, 8, 0, 0], // DT_INIT_ARRAY, DT_INIT_ARRAYSZ, DT_NULL
  ];
  const file = new Uint8Array(stringsOffset + strings.length);
  writeHeaders(file, architecture, fileTypes.library, 0, [
    { type: segmentTypes.load, flags: 6, offset: 0, address: 0, bytes: file.length, align: 0x10000 },
    { type: segmentTypes.dynamic, flags: 6, offset: dynamic, address: dynamic, bytes: stringsOffset - dynamic, align: 8 },
    plainStack,
  ]);
  new BigUint64Array(file.buffer, initializers, words.length).set(words.map(BigInt));
  file.set(strings, stringsOffset);
  return file;
}

function writeHeaders(file: Uint8Array, architecture: Architecture, type: number, entry: number, segments: readonly Segment[]): void {
  const view = new DataView(file.buffer);
  file.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]);
  view.setUint16(16, type, true);
  view.setUint16(18, elfMachine[architecture], true);
  view.setUint32(20, 1, true);
  view.setBigUint64(24, BigInt(entry), true);
  view.setBigUint64(32, BigInt(headerBytes), true);
  view.setUint16(52, headerBytes, true);
  view.setUint16(54, segmentHeaderBytes, true);
  view.setUint16(56, segments.length, true);
  for (const [place, segment] of segments.entries()) writeSegment(view, headerBytes + place * segmentHeaderBytes, segment);
}

interface Segment {
  readonly type: number;
  readonly flags: number;
  readonly offset: number;
  readonly address: number;
  readonly bytes: number;
  readonly align: number;
}

function writeSegment(view: DataView, offset: number, segment: Segment): void {
  view.setUint32(offset, segment.type, true);
  view.setUint32(offset + 4, segment.flags, true);
  view.setBigUint64(offset + 8, BigInt(segment.offset), true);
  view.setBigUint64(offset + 16, BigInt(segment.address), true);
  view.setBigUint64(offset + 24, BigInt(segment.address), true);
  view.setBigUint64(offset + 32, BigInt(segment.bytes), true);
  view.setBigUint64(offset + 40, BigInt(segment.bytes), true);
  view.setBigUint64(offset + 48, BigInt(segment.align), true);
}

function bytesFromHex(text: string): Uint8Array {
  return Buffer.from(text.replaceAll("\n", ""), "hex");
}
