// Reads a container's log for a client: from where it was asked to, as far as it was asked to, or as it grows.
//
// Owns:  the open files and the watch on their directory (log-successors.ts), until the reader is done with.
// R1. Following ends when the container has ended and everything was read, or with the signal.
// R2. A rotated file is read to its end once more after its successor was seen: it may have grown until then.
// R3. Without following, reading ends where the log ended when it was opened: the last line is one line however fast it grows.
// Source: k8s.io/cri-client pkg/logs.
import { type FileHandle, open } from "node:fs/promises";
import { parseTime } from "../../pods/core/parse-time.js";
import { componentLineParser, type LogOptions, parseLogLine } from "../core/log-line.js";
import { LogSuccessors } from "./log-successors.js";

const chunkBytes = 64 * 1024;
/** One character for each byte. Strings are much cheaper to cut and join than buffers. */
const encoding = "latin1";
const newline = 10;

export interface LogSource {
  readonly path: string;
  readonly isRunning: () => boolean;
  /** If it returns a range, the file is a component's own log, which is truncated instead of rotated, and only that range is read. */
  readonly part?: () => { readonly start: number; readonly end?: number } | undefined;
}

/** Text of the log, piece by piece. Rejects with the file system's error when there is no such log. */
export async function* readLog(source: LogSource, options: LogOptions, signal: AbortSignal): AsyncGenerator<Buffer, void> {
  let file = await open(source.path, "r");
  const successors = options.follow ? new LogSuccessors(source.path, file) : undefined;
  let next: FileHandle | undefined;
  const part = source.part?.();
  const select = new LineSelection(options, part === undefined ? parseLogLine : componentLineParser());
  try {
    const size = Math.min((await file.stat()).size, part?.end ?? Number.POSITIVE_INFINITY);
    let position = Math.max(part?.start ?? 0, options.tailLines === undefined ? 0 : await findTail(file, size, options.tailLines));
    const buffer = Buffer.allocUnsafe(chunkBytes);
    let rest = "";
    while (!signal.aborted && !select.isDone) {
      // Asked before reading: what it wrote before it ended is then in the file.
      const isRunning = source.isRunning();
      const end = options.follow ? (source.part?.()?.end ?? Number.POSITIVE_INFINITY) : size;
      const length = Math.max(0, Math.min(chunkBytes, end - position));
      const { bytesRead } = await file.read(buffer, 0, length, position);
      position += bytesRead;
      if (bytesRead > 0) {
        const lines = (rest + buffer.toString(encoding, 0, bytesRead)).split("\n");
        rest = lines.pop() ?? "";
        const text = select.take(lines);
        if (text.length > 0) yield text;
        continue;
      }
      if (successors === undefined) break;
      if (next !== undefined) {
        await file.close();
        [file, position, rest, next] = [next, 0, "", undefined];
        continue;
      }
      next = await successors.take();
      if (next !== undefined) continue;
      if (!isRunning) break;
      await successors.change(signal);
      if (part !== undefined && (await file.stat()).size < position) position = 0;
    }
    if (rest.length > 0 && !signal.aborted) {
      const text = select.take([rest]);
      if (text.length > 0) yield text;
    }
  } finally {
    await successors?.close();
    await next?.close();
    await file.close();
  }
}

class LineSelection {
  #leftBytes: number;
  #isNewLine = true;

  constructor(
    readonly options: LogOptions,
    readonly parse: typeof parseLogLine,
  ) {
    this.#leftBytes = options.limitBytes ?? Number.POSITIVE_INFINITY;
  }

  get isDone(): boolean {
    return this.#leftBytes <= 0;
  }

  take(lines: readonly string[]): Buffer {
    const { sinceMs, stream, timestamps } = this.options;
    const pieces: string[] = [];
    for (const line of lines) {
      const parsed = this.parse(line);
      if (parsed === undefined) continue;
      if (stream !== "All" && parsed.stream !== stream.toLowerCase()) continue;
      if (sinceMs !== undefined && (parseTime(parsed.time) ?? sinceMs) < sinceMs) continue;
      if (timestamps && this.#isNewLine) pieces.push(`${withNineDigits(parsed.time)} `);
      pieces.push(parsed.text);
      if (!parsed.partial) pieces.push("\n");
      this.#isNewLine = !parsed.partial;
    }
    const text = Buffer.from(pieces.join(""), encoding);
    const kept = text.length > this.#leftBytes ? text.subarray(0, this.#leftBytes) : text;
    this.#leftBytes -= kept.length;
    return kept;
  }
}

/** Clients cut the timestamp off by its fixed width, whatever precision the runtime wrote. */
function withNineDigits(time: string): string {
  return time.replace(/(T\d\d:\d\d:\d\d)\.?(\d*)/, (_, whole: string, fraction: string) => `${whole}.${fraction.padEnd(9, "0")}`);
}

/** Where the last `count` lines of the first `size` bytes begin. */
async function findTail(file: FileHandle, size: number, count: number): Promise<number> {
  if (count <= 0) return size;
  let wanted = count;
  let isLast = true;
  for (let end = size; end > 0;) {
    const start = Math.max(0, end - chunkBytes);
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(end - start), 0, end - start, start);
    for (let at = bytesRead - 1; at >= 0; at -= 1) {
      // The newline that ends the file ends its last line and begins none.
      if (buffer[at] === newline && !isLast && --wanted === 0) return start + at + 1;
      isLast = false;
    }
    end = start;
  }
  return 0;
}
