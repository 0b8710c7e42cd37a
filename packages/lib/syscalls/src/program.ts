// Programs for the launcher: an assembler of system call records.
//
// Owns:  the layout of a program file and the symbols in it.
// Not:   what the calls do (container-program.ts, sandbox-program.ts, ...), the machine code that runs them (../asm).
// P1. A file is header, records, data; it is mapped at programBase, so every pointer is known here.
// P2. A record is 9 words: number, 6 arguments, error target, result destination. Words are 64 bit little endian.
// P3. A Variable as argument is copied into the record just before it runs: programs modify themselves, one process at a time.
// P4. A call that fails goes to the current failure label unless told otherwise; "ignore" carries on with the next record.
import { InvariantError, invariant } from "@lenj/base";
import { programBase, programBytesMax } from "./elf.js";
import { type Architecture, syscallNumber } from "./syscall-table.js";

const wordBytes = 8;
const recordWords = 9;
const recordBytes = recordWords * wordBytes;
const headerWords = 4;
const recordsStart = headerWords * wordBytes;

/** What the interpreter offers besides system calls; ../asm/launcher-*.s has the same values. */
const pseudo = {
  jump: 0x1000,
  jumpIfEqual: 0x1001,
  jumpIfEqual32: 0x1002,
  add: 0x1003,
  copy: 0x1004,
  set: 0x1005,
  subtract: 0x1006,
  check32: 0x1007,
} as const;

/** An address in the program's data, or one of its header words. */
export interface Pointer {
  readonly kind: "data" | "header";
  readonly offset: number;
}

/** An 8-byte cell of the running program. As an argument it stands for its value at that time. */
export interface Variable {
  readonly kind: "variable";
  readonly cell: Pointer;
}

/** A place in the program. */
export interface Label {
  readonly kind: "label";
  record: number | undefined;
}

export type Argument = number | bigint | Pointer | Variable;
type Word = number | bigint | Pointer | Label;

/** What lies at an offset of the data; the rest is zero. */
interface Placed {
  readonly offset: number;
  readonly content: string | Uint8Array | readonly Word[];
}

export interface CallOptions {
  /** Receives the result, also a negative one. */
  readonly into?: Variable;
  /** Default: the program's failure label at this place. */
  readonly onError?: Label | "ignore";
  /** What the call is about, for error messages: usually a path. */
  readonly note?: string;
}

export interface AssembledProgram {
  readonly image: Uint8Array;
  /** "mount /proc" for the record address that a failed program reported. */
  describe(recordAddress: bigint): string;
}

export class Program {
  /** Of all records, one after the other. */
  readonly #words: Word[] = [];
  /** Two for each record: what it does, and to what. */
  readonly #notes: (string | undefined)[] = [];
  readonly #data: Placed[] = [];
  readonly #texts = new Map<string, Pointer>();
  #dataBytes = 0;
  /** Where failing calls go from here on; undefined makes them carry on. */
  failure: Label | undefined;
  /** Header words that hold the last failure: record address, negative error number. */
  readonly lastFailure: Pointer = { kind: "header", offset: wordBytes };
  /** The second of them. */
  readonly lastError: Variable = { kind: "variable", cell: { kind: "header", offset: 2 * wordBytes } };

  constructor(readonly architecture: Architecture) {}

  /** Adds a system call. Throws InvariantError when this CPU's kernel does not have it. */
  call(name: string, args: readonly Argument[], options: CallOptions = {}): void {
    const number = syscallNumber(this.architecture, name);
    if (number === undefined || args.length > 6) refuseCall(name, args, this.architecture);
    const words = args.some(isVariable) ? this.#copyVariables(args) : (args as readonly Word[]);
    const onError = options.onError === "ignore" ? 0 : (options.onError ?? this.failure ?? 0);
    this.#words.push(number, words[0] ?? 0, words[1] ?? 0, words[2] ?? 0, words[3] ?? 0, words[4] ?? 0, words[5] ?? 0);
    this.#words.push(onError, options.into?.cell ?? 0);
    this.#notes.push(name, options.note);
  }

  /** P3. Returns the words of the call that follows. */
  #copyVariables(args: readonly Argument[]): Word[] {
    const target = this.#records + args.filter(isVariable).length;
    return args.map((argument, position) => {
      if (!isVariable(argument)) return argument;
      this.#push("argument", pseudo.copy, addressOf(target) + (1 + position) * wordBytes, argument.cell);
      return 0;
    });
  }

  label(): Label {
    return { kind: "label", record: undefined };
  }

  /** Makes `label` mean the next record. */
  place(label: Label): void {
    invariant(label.record === undefined, () => "A label is placed once");
    label.record = this.#records;
  }

  jump(label: Label): void {
    this.#push("jump", pseudo.jump, label);
  }

  jumpIfEqual(variable: Variable, value: number | bigint, label: Label): void {
    this.#push("compare", pseudo.jumpIfEqual, variable.cell, value, label);
  }

  /** Compares the 32-bit number at `at`. */
  jumpIfEqual32(at: Pointer, value: number, label: Label): void {
    this.#push("compare", pseudo.jumpIfEqual32, at, value, label);
  }

  add(variable: Variable, value: number): void {
    this.#push("add", pseudo.add, variable.cell, value);
  }

  copy(to: Variable, from: Variable): void {
    this.#push("copy", pseudo.copy, to.cell, from.cell);
  }

  subtract(from: Variable, value: Variable): void {
    this.#push("subtract", pseudo.subtract, from.cell, value.cell);
  }

  set(variable: Variable, value: number | bigint | Pointer): void {
    this.#push("set", pseudo.set, variable.cell, value);
  }

  addVariable(to: Variable, value: Variable): void {
    // a + b = a - (0 - b): the interpreter has one operation less that way.
    const negated = this.variable();
    this.set(negated, 0);
    this.subtract(negated, value);
    this.subtract(to, negated);
  }

  /** Treats the signed 32-bit number at `at` like a call's result: negative means failed with that error number. */
  check32(at: Pointer, note: string): void {
    this.#push(note, pseudo.check32, at, 0, 0, this.failure ?? 0);
  }

  variable(initial: number | bigint = 0): Variable {
    return { kind: "variable", cell: this.words([initial]) };
  }

  /** They must not change until the program is assembled. */
  bytes(bytes: Uint8Array): Pointer {
    return this.#place(bytes.length, bytes);
  }

  /** `bytes` zero bytes that the program may write to. */
  buffer(bytes: number): Pointer {
    return this.#place(bytes, undefined);
  }

  /** A text with its terminating zero byte. Equal texts share their place. */
  text(text: string): Pointer {
    const known = this.#texts.get(text);
    if (known !== undefined) return known;
    invariant(!text.includes("\0"), () => "A string for the kernel cannot contain a zero byte");
    const pointer = this.#place(Buffer.byteLength(text) + 1, text);
    this.#texts.set(text, pointer);
    return pointer;
  }

  /** Consecutive 64-bit words, which may be pointers. */
  words(words: readonly (number | bigint | Pointer)[]): Pointer {
    return this.#place(words.length * wordBytes, words);
  }

  /** A zero-terminated array of texts, as for execve. */
  textArray(texts: readonly string[]): Pointer {
    return this.words([...texts.map((text) => this.text(text)), 0]);
  }

  /** Lays the program out. Throws InvariantError when a label was never placed or the program is too large. */
  assemble(): AssembledProgram {
    const dataStart = recordsStart + this.#records * recordBytes;
    const total = dataStart + this.#dataBytes;
    invariant(total <= programBytesMax, () => `Program has ${total} bytes, must be at most ${programBytesMax}`);
    const image = Buffer.alloc(total);
    const halves = new Int32Array(image.buffer, image.byteOffset, total / 4);
    // The last is the third word of a failure report; see reports.ts.
    writeWords(halves, 0, [addressOf(0), 0, 0, 1], dataStart);
    writeWords(halves, recordsStart, this.#words, dataStart);
    for (const { offset, content } of this.#data) {
      if (typeof content === "string") image.write(content, dataStart + offset);
      else if (isWords(content)) writeWords(halves, dataStart + offset, content, dataStart);
      else image.set(content, dataStart + offset);
    }
    const notes = this.#notes;
    const describe = (address: bigint): string => {
      const record = Math.floor((Number(address) - addressOf(0)) / recordBytes);
      const [name = "unknown call", note] = [notes[2 * record], notes[2 * record + 1]];
      return note === undefined ? name : `${name} ${note}`;
    };
    return { image, describe };
  }

  get #records(): number {
    return this.#notes.length / 2;
  }

  #place(bytes: number, content: Placed["content"] | undefined): Pointer {
    const offset = this.#dataBytes;
    if (content !== undefined) this.#data.push({ offset, content });
    this.#dataBytes += Math.ceil(bytes / wordBytes) * wordBytes;
    return { kind: "data", offset };
  }

  #push(note: string, operation: number, first: Word, second: Word = 0, third: Word = 0, onError: Word = 0): void {
    this.#words.push(operation, first, second, third, 0, 0, 0, onError, 0);
    this.#notes.push(note, undefined);
  }
}

const addressOf = (record: number): number => programBase + recordsStart + record * recordBytes;

/** By halves, low one first: a container's program has thousands of words, and hardly one needs a bigint. */
function writeWords(halves: Int32Array, start: number, words: readonly Word[], dataStart: number): void {
  for (let position = 0, at = start / 4; position < words.length; position++, at += 2) {
    const word = words[position] as Word;
    if (word === 0) continue;
    if (typeof word === "number") {
      halves[at] = word;
      halves[at + 1] = Math.floor(word / 2 ** 32);
    } else if (typeof word === "bigint") {
      halves[at] = Number(BigInt.asIntN(32, word));
      halves[at + 1] = Number(BigInt.asIntN(32, word >> 32n));
    } else if (word.kind === "label") {
      invariant(word.record !== undefined, () => "A label was used and never placed");
      halves[at] = addressOf(word.record);
    } else halves[at] = programBase + (word.kind === "header" ? 0 : dataStart) + word.offset;
  }
}

function refuseCall(name: string, args: readonly Argument[], architecture: Architecture): never {
  throw new InvariantError(args.length > 6 ? `${name} has ${args.length} arguments` : `No system call ${name} on ${architecture}`);
}

const isWords = (content: Uint8Array | readonly Word[]): content is readonly Word[] => Array.isArray(content);

/** `pointer` moved by `bytes`. */
export function offsetPointer(pointer: Pointer, bytes: number): Pointer {
  return { kind: pointer.kind, offset: pointer.offset + bytes };
}

function isVariable(argument: Argument): argument is Variable {
  return typeof argument === "object" && argument.kind === "variable";
}
