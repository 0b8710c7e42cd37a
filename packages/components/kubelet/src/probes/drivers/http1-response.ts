// An HTTP/1 response, read by the rules of Go's client. The parser of Node.js accepts and refuses other responses than Go does.
import { quote } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";

export interface HTTPResponse {
  readonly code: number;
  readonly location: string | undefined;
  readonly body: AsyncIterable<Buffer>;
}

type Fields = ReadonlyMap<string, readonly string[]>;

const headBytesMax = 10 << 20;

/** Reads lines and counted bytes from one stream. */
class Input {
  readonly #source: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);
  #lineBytes = 0;

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  async hasMore(): Promise<boolean> {
    if (this.#unread.length === 0) this.#unread = (await this.#source.next()).value ?? this.#unread;
    return this.#unread.length > 0;
  }

  #take(count: number): Buffer {
    const taken = this.#unread.subarray(0, count);
    this.#unread = this.#unread.subarray(taken.length);
    return taken;
  }

  /** The stream's end also ends a line. */
  async line(): Promise<string> {
    const parts: Buffer[] = [];
    while (parts.at(-1)?.at(-1) !== 0x0a && (await this.hasMore())) {
      const part = this.#take(this.#unread.indexOf(0x0a) + 1 || this.#unread.length);
      this.#lineBytes += part.length;
      if (this.#lineBytes > headBytesMax) throw new Error(`net/http: server response headers exceeded ${headBytesMax} bytes; aborted`);
      parts.push(part);
    }
    if (parts.length === 0) throw new Error("unexpected EOF");
    return String(Buffer.concat(parts)).replace(/\r?\n$/, "");
  }

  /** Infinity: up to the stream's end. */
  async *bytes(count: number): AsyncGenerator<Buffer> {
    let left = count;
    while (left > 0 && (await this.hasMore())) {
      const part = this.#take(left);
      left -= part.length;
      yield part;
    }
    if (left > 0 && left !== Infinity) throw new Error("unexpected EOF");
  }
}

/** Resolves after the head, and rejects in Go's words. */
export async function readResponse(source: AsyncIterable<Buffer>): Promise<HTTPResponse> {
  const input = new Input(source);
  if (!(await input.hasMore())) throw new Error("EOF");
  try {
    for (;;) {
      const { version, code } = parseStatus(await input.line());
      const fields = await readFields(input);
      if (code >= 100 && code < 200 && code !== 101) continue;
      const encodings = version < "HTTP/1.1" ? undefined : fields.get("transfer-encoding");
      const length = contentLength(fields);
      const body = isChunked(encodings) ? chunks(input) : input.bytes(length);
      return { code, location: fields.get("location")?.[0], body: [101, 204, 304].includes(code) ? input.bytes(0) : body };
    }
  } catch (error) {
    throw new Error(`net/http: HTTP/1.x transport connection broken: ${(error as Error).message}`, { cause: error });
  }
}

function parseStatus(line: string): { version: string; code: number } {
  const [version = "", code] = line.split(/ +/, 2);
  if (code === undefined) throw new Error(`malformed HTTP response ${quote(line)}`);
  if (!/^\d{3}$/.test(code)) throw new Error(`malformed HTTP status code ${quote(code)}`);
  if (!/^HTTP\/\d\.\d$/.test(version)) throw new Error(`malformed HTTP version ${quote(version)}`);
  return { version, code: Number(code) };
}

/** By their names in lower case. */
async function readFields(input: Input): Promise<Fields> {
  const lines: string[] = [];
  for (let line = await input.line(); line !== ""; line = await input.line()) {
    const isContinued = /^[ \t]/.test(line);
    if (isContinued && lines.length === 0) throw new Error(`malformed MIME header initial line: ${quote(line)}`);
    if (!isContinued && !line.includes(":")) throw new Error(`malformed MIME header: missing colon: ${quote(line)}`);
    lines.push(isContinued ? `${lines.pop()} ${line.trim()}` : line);
  }
  const fields = new Map<string, string[]>();
  for (const line of lines) {
    const [, name, value = ""] = /^([\w !#$%&'*+.^`|~-]+):([\t -~\x80-\uffff]*)$/.exec(line) ?? [];
    if (name === undefined) throw new Error(`malformed MIME header line: ${quote(line)}`);
    getOrInsert(fields, name.toLowerCase(), () => []).push(value.trim());
  }
  return fields;
}

const quoteAll = (values: readonly string[]): string => `[${values.map((value) => quote(value)).join(" ")}]`;

function isChunked(encodings: readonly string[] = []): boolean {
  const [encoding] = encodings;
  if (encoding === undefined) return false;
  if (encodings.length > 1) throw new Error(`too many transfer encodings: ${quoteAll(encodings)}`);
  if (encoding.toLowerCase() !== "chunked") throw new Error(`unsupported transfer encoding: ${quote(encoding)}`);
  return true;
}

function contentLength(fields: Fields): number {
  const lengths = fields.get("content-length") ?? [];
  const [length] = lengths;
  if (length === undefined) return Infinity;
  if (new Set(lengths).size > 1) throw new Error(`http: message cannot contain multiple Content-Length headers; got ${quoteAll(lengths)}`);
  if (!/^\d+$/.test(length)) throw new Error(`${length === "" ? "invalid empty" : "bad"} Content-Length ${quote(length)}`);
  return Number(length);
}

async function* chunks(input: Input): AsyncGenerator<Buffer> {
  for (;;) {
    const size = /^([0-9a-f]+)(;|\s*$)/i.exec(await input.line())?.[1];
    if (size === undefined) throw new Error("invalid byte in chunk length");
    const count = Number.parseInt(size, 16);
    if (count === 0) return;
    yield* input.bytes(count);
    if ((await input.line()) !== "") throw new Error("malformed chunked encoding");
  }
}
