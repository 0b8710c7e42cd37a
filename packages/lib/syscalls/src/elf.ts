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
const executableFileType = 2;
const segmentTypes = { load: 1, stack: 0x6474e551 } as const;
/** Without it, the stack would be executable. */
const plainStack: Segment = { type: segmentTypes.stack, flags: 6, address: 0, bytes: 0, align: 16 };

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
  const text = { type: segmentTypes.load, flags: 5, address: loadAddress, bytes: file.length, align: 0x10000 };
  writeHeaders(file, architecture, loadAddress + codeOffset, [text, plainStack]);
  file.set(code, codeOffset);
  return file;
}

function writeHeaders(file: Uint8Array, architecture: Architecture, entry: number, segments: readonly Segment[]): void {
  const view = new DataView(file.buffer);
  file.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]);
  view.setUint16(16, executableFileType, true);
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
  readonly address: number;
  readonly bytes: number;
  readonly align: number;
}

function writeSegment(view: DataView, offset: number, segment: Segment): void {
  view.setUint32(offset, segment.type, true);
  view.setUint32(offset + 4, segment.flags, true);
  view.setBigUint64(offset + 16, BigInt(segment.address), true);
  view.setBigUint64(offset + 24, BigInt(segment.address), true);
  view.setBigUint64(offset + 32, BigInt(segment.bytes), true);
  view.setBigUint64(offset + 40, BigInt(segment.bytes), true);
  view.setBigUint64(offset + 48, BigInt(segment.align), true);
}

function bytesFromHex(text: string): Uint8Array {
  return Buffer.from(text.replaceAll("\n", ""), "hex");
}
