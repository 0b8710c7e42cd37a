// Messages of D-Bus, as far as slices and shutdowns need them. Source: the D-Bus specification, "Marshaling" and "Message Format".

/** A value with its signature: "s" text, "b" switch, "t" 64 bits; "a…" an array; "(…)" a structure; "v" any of these. */
export type Value = string | boolean | bigint | readonly Value[] | { readonly type: string; readonly value: Value };

export interface Call {
  /** On a bus; absent: the other end itself. */
  readonly destination?: string;
  readonly path: string;
  readonly interface: string;
  readonly member: string;
  readonly signature: string;
  readonly body: readonly Value[];
}

export function encodeCall(call: Call, serial: number): Buffer {
  const body = new Writer();
  for (const [place, type] of typesOf(call.signature).entries()) body.write(type, call.body[place] as Value);
  const head = new Writer();
  // Little endian, a method call, version 1.
  head.bytes.push(0x6c, 1, 0, 1);
  head.number(body.bytes.length);
  head.number(serial);
  const field = (code: number, type: string, value: string): Value => [String(code), { type, value }];
  const fields = [field(1, "o", call.path), field(2, "s", call.interface), field(3, "s", call.member), field(8, "g", call.signature)];
  head.write("a(yv)", call.destination === undefined ? fields : [...fields, field(6, "s", call.destination)]);
  head.align(8);
  return Buffer.from([...head.bytes, ...body.bytes]);
}

export interface Reply {
  /** Bytes of it; more may follow. */
  readonly length: number;
  readonly isError: boolean;
  /** False for signals. */
  readonly isReply: boolean;
  /** Header and body as text, for names and messages in it. */
  readonly text: string;
}

/** Undefined: not all of it is there yet. */
export function decodeReply(bytes: Buffer): Reply | undefined {
  if (bytes.length < 16) return undefined;
  const length = 16 + Math.ceil(bytes.readUInt32LE(12) / 8) * 8 + bytes.readUInt32LE(4);
  if (bytes.length < length) return undefined;
  const kind = bytes[1];
  return { length, isError: kind === 3, isReply: kind === 2 || kind === 3, text: bytes.toString("latin1", 16, length) };
}

class Writer {
  readonly bytes: number[] = [];

  align(size: number): void {
    while (this.bytes.length % size !== 0) this.bytes.push(0);
  }

  number(value: number): void {
    this.align(4);
    this.bytes.push(value & 255, (value >>> 8) & 255, (value >>> 16) & 255, value >>> 24);
  }

  write(type: string, value: Value): void {
    if (type.startsWith("a")) this.#array(type.slice(1), value as readonly Value[]);
    else if (type.startsWith("(")) {
      this.align(8);
      for (const [place, part] of typesOf(type.slice(1, -1)).entries()) this.write(part, (value as readonly Value[])[place] as Value);
    } else if (type === "v") {
      const { type: inner, value: content } = value as { type: string; value: Value };
      this.write("g", inner);
      this.write(inner, content);
    } else if (type === "b") this.number(value === true ? 1 : 0);
    else if (type === "t") {
      this.align(8);
      for (let byte = 0n; byte < 8n; byte++) this.bytes.push(Number(((value as bigint) >> (byte * 8n)) & 255n));
    } else if (type === "y") this.bytes.push(Number(value));
    else this.#text(type, Buffer.from(value as string));
  }

  #text(type: string, text: Buffer): void {
    if (type === "g") this.bytes.push(text.length);
    else this.number(text.length);
    this.bytes.push(...text, 0);
  }

  #array(type: string, items: readonly Value[]): void {
    this.number(0);
    const lengthAt = this.bytes.length - 4;
    this.align(type.startsWith("(") || type === "t" ? 8 : type === "g" || type === "v" || type === "y" ? 1 : 4);
    const start = this.bytes.length;
    for (const item of items) this.write(type, item);
    const length = Buffer.alloc(4);
    length.writeUInt32LE(this.bytes.length - start);
    this.bytes.splice(lengthAt, 4, ...length);
  }
}

/** "ssa(sv)" → "s", "s", "a(sv)". */
function typesOf(signature: string): string[] {
  const types: string[] = [];
  for (let at = 0; at < signature.length;) {
    const start = at;
    while (signature[at] === "a") at++;
    for (let depth = 0; ;) {
      if (signature[at] === "(") depth++;
      if (signature[at] === ")") depth--;
      at++;
      if (depth === 0) break;
    }
    types.push(signature.slice(start, at));
  }
  return types;
}
