// Plans the changes to a process's copy of the vDSO that shift its clocks. Only x86-64. Pure.
// Source: vdso(7), elf(5). The C libraries and the Go runtime all read the time through the vDSO.
import { clockCode } from "../machine-code.js";

export interface Patch {
  /** From the start of the vDSO. */
  readonly offset: number;
  readonly bytes: Buffer;
}

export interface ClockPatches {
  /** Goes into unused space, and may stay there: a thread may be running it when the jumps are removed. */
  readonly code: Patch;
  readonly jumps: readonly Patch[];
}

/** As in ../../asm/clock-x64.s. */
const entries = { __vdso_clock_gettime: 160, __vdso_gettimeofday: 240, __vdso_time: 288 } as const;
const [SHT_DYNSYM, SHF_ALLOC, JMP_REL32] = [11, 2, 0xe9];
const [sectionBytes, symbolBytes, jumpBytes] = [64, 24, 5];

/** `vdso` is the whole, unchanged mapping. `offsetMs` applies to all the clocks, or gives each its own. Throws if it cannot be patched. */
export function planClockPatches(
  vdso: Buffer,
  clockIDs: readonly number[],
  offsetMs: number | ((clockID: number) => number),
): ClockPatches {
  const bytes = Buffer.from(clockCode.x64.replaceAll("\n", ""), "hex");
  for (const id of clockIDs) {
    const ms = typeof offsetMs === "number" ? offsetMs : offsetMs(id);
    const seconds = Math.floor(ms / 1_000);
    bytes.writeBigInt64LE(BigInt(seconds), 16 * id);
    bytes.writeUInt32LE((ms - seconds * 1_000) * 1e6, 16 * id + 8);
  }
  const start = vdso.length - bytes.length;
  const { symbols, usedBytes } = readELF(vdso);
  if (start < usedBytes) throw new Error("this kernel's vDSO has no free space");
  const jumps = Object.entries(entries).map(([name, entry]) => {
    const offset = symbols.get(name);
    if (offset === undefined) throw new Error(`this kernel's vDSO lacks ${name}`);
    const jump = Buffer.alloc(jumpBytes, JMP_REL32);
    jump.writeInt32LE(start + entry - offset - jumpBytes, 1);
    return { offset, bytes: jump };
  });
  return { code: { offset: start, bytes }, jumps };
}

function readELF(file: Buffer): { symbols: Map<string, number>; usedBytes: number } {
  const sections = Array.from({ length: file.readUInt16LE(60) }, (_, index) => {
    const field = (offset: number): number => file.readUInt32LE(file.readUInt32LE(40) + index * sectionBytes + offset);
    return { type: field(4), flags: field(8), start: field(24), end: field(24) + field(32), link: field(40) };
  });
  const { start = 0, end = 0, link = 0 } = sections.find(({ type }) => type === SHT_DYNSYM) ?? {};
  const symbols = new Map<string, number>();
  for (let at = start; at < end; at += symbolBytes) {
    const name = (sections[link]?.start ?? 0) + file.readUInt32LE(at);
    symbols.set(file.toString("latin1", name, file.indexOf(0, name)), file.readUInt32LE(at + 8));
  }
  return { symbols, usedBytes: Math.max(...sections.map((section) => (section.flags & SHF_ALLOC ? section.end : 0))) };
}
