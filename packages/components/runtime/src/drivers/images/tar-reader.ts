// Reads tar streams in the formats that Go's archive/tar, and so containerd, reads: V7, ustar, pax and GNU, with sparse files.
//
// The npm readers decode names and extended attributes as UTF-8 and do not expand sparse files, which silently changes images.
// T1. Names are byte strings: each character is one byte of the archive ("latin1").
// Source: POSIX pax interchange format; the GNU tar manual, "Tar Internals".

export type TarEntryType = "file" | "link" | "symlink" | "character" | "block" | "directory" | "fifo";

export interface TarEntry {
  readonly type: TarEntryType;
  readonly name: string;
  readonly linkName: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeSeconds: number;
  /** Includes the holes of a sparse file. */
  readonly size: number;
  readonly major: number;
  readonly minor: number;
  readonly attributes: ReadonlyMap<string, Buffer>;
  /** The data of a file and where it belongs. Valid until the next entry is requested. */
  readonly content: AsyncIterable<{ readonly position: number; readonly bytes: Buffer }>;
}

const blockBytes = 512;
/** Of a long name, the pax records of one entry, or a sparse map. Go has the same limit. */
const metadataBytesMax = 1024 * 1024;
const attributePrefix = "SCHILY.xattr.";
const types: Readonly<Record<string, TarEntryType>> = {
  "\0": "file",
  "0": "file",
  "7": "file",
  S: "file",
  "1": "link",
  "2": "symlink",
  "3": "character",
  "4": "block",
  "5": "directory",
  "6": "fifo",
};

/** Reads `source` to its end, including what follows the archive. Throws Error if the archive is malformed or truncated. */
export async function* readTar(source: AsyncIterable<Buffer>): AsyncGenerator<TarEntry> {
  const input = new ByteReader(source[Symbol.asyncIterator]());
  let records = new Map<string, string>();
  let longNames = new Map<string, string>();
  for (let header = await readHeader(input); header !== undefined; header = await readHeader(input)) {
    const flag = header.toString("latin1", 156, 157);
    if ("xgLK".includes(flag)) {
      const size = numberAt(header, 124, 12);
      if (size < 0 || size > metadataBytesMax) throw invalid(`${size} bytes of metadata`);
      const data = await input.exactly(size);
      if (flag === "x") records = parseRecords(data.toString("latin1"));
      else if (flag !== "g") longNames.set(flag === "L" ? "path" : "linkpath", textAt(data, 0, size));
    } else {
      const { entry, end } = await readEntry(input, header, new Map([...records, ...longNames]));
      yield entry;
      while (input.position < end) await input.some(end - input.position);
      records = new Map();
      longNames = new Map();
    }
    // Some writers omit the padding of the last file.
    await input.upTo((blockBytes - (input.position % blockBytes)) % blockBytes);
  }
  await input.drain();
}

/** Undefined at the end of the archive. */
async function readHeader(input: ByteReader): Promise<Buffer | undefined> {
  const header = await input.upTo(blockBytes);
  if (isZero(header)) {
    if (!isZero(await input.upTo(blockBytes))) throw invalid("data after an empty block");
    return undefined;
  }
  if (header.length < blockBytes) throw truncated();
  let [unsigned, signed] = [0, 0];
  for (let at = 0; at < blockBytes; at++) {
    const byte = at >= 148 && at < 156 ? 0x20 : (header[at] as number);
    unsigned += byte;
    signed += byte > 127 ? byte - 256 : byte;
  }
  if (![unsigned, signed].includes(numberAt(header, 148, 8))) throw invalid("wrong checksum");
  return header;
}

/** `end` is the position in the stream after the entry's data. */
async function readEntry(
  input: ByteReader,
  header: Buffer,
  records: ReadonlyMap<string, string>,
): Promise<{ entry: TarEntry; end: number }> {
  const field = (key: string, offset: number, length: number): number =>
    records.get(key) ? decimal(records.get(key)) : numberAt(header, offset, length);
  const flag = header.toString("latin1", 156, 157);
  const magic = header.toString("latin1", 257, 263);
  const prefix = magic === "ustar\0" ? textAt(header, 345, header.toString("latin1", 508) === "tar\0" ? 131 : 155) : "";
  const name = records.get("GNU.sparse.name") || records.get("path") || `${prefix === "" ? "" : `${prefix}/`}${textAt(header, 0, 100)}`;
  const type = flag === "\0" && name.endsWith("/") ? "directory" : types[flag];
  if (type === undefined) throw new Error(`unhandled tar header type ${header[156]} of ${JSON.stringify(name)}`);
  const storedBytes = type === "file" ? field("size", 124, 12) : 0;
  if (!Number.isSafeInteger(storedBytes) || storedBytes < 0) throw invalid(`size of ${JSON.stringify(name)}`);

  // The old GNU map precedes the data; the pax map is part of it.
  const oldMap = flag === "S" ? await readOldSparseMap(input, header) : undefined;
  const end = input.position + storedBytes;
  const map = oldMap ?? (await readPaxSparseMap(input, records));
  const realSize = records.get("GNU.sparse.size") ?? records.get("GNU.sparse.realsize");
  const size = map === undefined ? storedBytes : oldMap === undefined ? decimal(realSize) : numberAt(header, 483, 12);
  const extents = map ?? [0, storedBytes];
  if (!fitsExtents(extents, size, end - input.position)) throw invalid(`sparse map of ${JSON.stringify(name)}`);

  const isDevice = (type === "character" || type === "block") && magic.startsWith("ustar");
  const attributes = new Map<string, Buffer>();
  for (const [key, value] of records)
    if (key.startsWith(attributePrefix)) attributes.set(key.slice(attributePrefix.length), Buffer.from(value, "latin1"));
  const entry: TarEntry = {
    type,
    name,
    size,
    attributes,
    linkName: records.get("linkpath") || textAt(header, 157, 100),
    mode: numberAt(header, 100, 8) & 0o7777,
    uid: field("uid", 108, 8),
    gid: field("gid", 116, 8),
    mtimeSeconds: field("mtime", 136, 12),
    major: isDevice ? numberAt(header, 329, 8) : 0,
    minor: isDevice ? numberAt(header, 337, 8) : 0,
    content: readExtents(input, extents),
  };
  return { entry, end };
}

/** `extents` alternates offsets and lengths, like all sparse maps here. */
async function* readExtents(input: ByteReader, extents: readonly number[]): TarEntry["content"] {
  for (let at = 0; at < extents.length; at += 2) {
    let position = extents[at] as number;
    for (const end = position + (extents[at + 1] as number); position < end;) {
      const bytes = await input.some(end - position);
      yield { position, bytes };
      position += bytes.length;
    }
  }
}

function fitsExtents(extents: readonly number[], size: number, storedBytes: number): boolean {
  if (extents.length % 2 !== 0 || ![size, ...extents].every((value) => Number.isSafeInteger(value) && value >= 0)) return false;
  let [end, total] = [0, 0];
  for (let at = 0; at < extents.length; at += 2) {
    const [offset, length] = [extents[at] as number, extents[at + 1] as number];
    if (offset < end) return false;
    end = offset + length;
    total += length;
  }
  return end <= size && total === storedBytes;
}

/** Four extents in the header, and 21 in each extension block. */
async function readOldSparseMap(input: ByteReader, header: Buffer): Promise<number[]> {
  const map: number[] = [];
  for (let area = header.subarray(386, 483), bytes = 0; bytes < metadataBytesMax; bytes += blockBytes) {
    for (let at = 0; at + 24 < area.length && area[at] !== 0; at += 24) map.push(numberAt(area, at, 12), numberAt(area, at + 12, 12));
    if (area.at(-1) === 0) return map;
    area = (await input.exactly(blockBytes)).subarray(0, 505);
  }
  throw invalid("sparse map is too long");
}

/** Undefined if the file is not sparse. Versions 0.0 and 0.1 keep the map in records, 1.0 in lines before the data. */
async function readPaxSparseMap(input: ByteReader, records: ReadonlyMap<string, string>): Promise<number[] | undefined> {
  if (records.get("GNU.sparse.major") !== "1") return records.get("GNU.sparse.map")?.split(",").map(decimal);
  const numbers: number[] = [];
  for (let rest = "", bytes = 0; bytes < metadataBytesMax; bytes += blockBytes) {
    const lines = (rest + (await input.exactly(blockBytes)).toString("latin1")).split("\n");
    rest = lines.pop() as string;
    numbers.push(...lines.map(decimal));
    const count = 2 * (numbers[0] ?? Number.POSITIVE_INFINITY);
    if (numbers.length > count) return numbers.slice(1, count + 1);
  }
  throw invalid("sparse map is too long");
}

/** Each record is "<length> <key>=<value>\n", where the length counts the whole record. */
function parseRecords(text: string): Map<string, string> {
  const records = new Map<string, string>();
  const extents: string[] = [];
  for (let at = 0; at < text.length;) {
    const space = text.indexOf(" ", at);
    const end = at + decimal(text.slice(at, space));
    const equals = text.indexOf("=", space);
    if (space < 0 || equals < 0 || equals >= end || text[end - 1] !== "\n") throw invalid("pax record");
    const [key, value] = [text.slice(space + 1, equals), text.slice(equals + 1, end - 1)];
    if (key === "GNU.sparse.offset" || key === "GNU.sparse.numbytes") extents.push(value);
    else records.set(key, value);
    at = end;
  }
  if (extents.length > 0) records.set("GNU.sparse.map", extents.join(","));
  return records;
}

function textAt(block: Buffer, offset: number, length: number): string {
  const zero = block.indexOf(0, offset);
  return block.toString("latin1", offset, zero < 0 ? offset + length : Math.min(zero, offset + length));
}

/** Octal digits, or a big-endian two's complement number if the first byte has its highest bit set. */
function numberAt(block: Buffer, offset: number, length: number): number {
  if ((block[offset] as number) >= 0x80)
    return Number(BigInt.asIntN(length * 8 - 1, BigInt(`0x${block.toString("hex", offset, offset + length)}`)));
  const digits = /^ *([0-7]*)(?: |$)/.exec(block.toString("latin1", offset, offset + length).replaceAll("\0", " "))?.[1];
  if (digits === undefined) throw invalid("a field is not a number");
  return Number.parseInt(digits || "0", 8);
}

function decimal(text: string | undefined): number {
  if (text === undefined || !/^-?\d+(\.\d*)?$/.test(text)) throw invalid("a pax value is not a number");
  return Number(text);
}

const isZero = (block: Buffer): boolean => block.every((byte) => byte === 0);
const invalid = (what: string): Error => new Error(`invalid tar header: ${what}`);
const truncated = (): Error => new Error("unexpected EOF in tar archive");

class ByteReader {
  position = 0;
  #chunk: Buffer = Buffer.alloc(0);

  constructor(private readonly chunks: AsyncIterator<Buffer>) {}

  /** At least one byte and at most `bytes`, without copying. */
  async some(bytes: number): Promise<Buffer> {
    if (this.#chunk.length === 0 && !(await this.#fill())) throw truncated();
    return this.#take(bytes);
  }

  /** Fewer than `bytes` only at the end of the stream. */
  async upTo(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (const end = this.position + bytes; this.position < end && (this.#chunk.length > 0 || (await this.#fill()));)
      parts.push(this.#take(end - this.position));
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  async exactly(bytes: number): Promise<Buffer> {
    const data = await this.upTo(bytes);
    if (data.length < bytes) throw truncated();
    return data;
  }

  async drain(): Promise<void> {
    while (await this.#fill());
  }

  #take(bytes: number): Buffer {
    const part = this.#chunk.subarray(0, bytes);
    this.#chunk = this.#chunk.subarray(part.length);
    this.position += part.length;
    return part;
  }

  async #fill(): Promise<boolean> {
    for (let next = await this.chunks.next(); next.done !== true; next = await this.chunks.next()) {
      this.#chunk = next.value;
      if (next.value.length > 0) return true;
    }
    return false;
  }
}
