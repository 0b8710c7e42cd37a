// The log of one container. Reading needs no timer, so it works while virtual time stands still.
import type { Clock } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import type { LogOptions } from "@lenj/kubelet/containers";
import { untilAborted } from "@lenj/shell/cancellation";

type Stream = "stdout" | "stderr";

interface Line {
  readonly atMs: number;
  readonly stream: Stream;
  readonly text: string;
}

export interface SavedLog {
  readonly lines: readonly Line[];
  readonly unfinished: Readonly<Record<Stream, string>>;
  readonly isClosed: boolean;
}

/** Above this many characters, the older half of the lines is dropped. */
const sizeMax = 500_000;
/** A longer line is logged before its end, as CRI runtimes do. */
const lineLengthMax = 16_384;

const timestamp = (atMs: number): string => new Date(atMs).toISOString().replace("Z", "000000Z");

export class ContainerLog {
  readonly #lines: Line[] = [];
  readonly #unfinished = { stdout: "", stderr: "" };
  readonly #followers: (() => void)[] = [];
  #dropped = 0;
  #size = 0;
  #isClosed = false;

  constructor(readonly clock: Clock) {}

  save(): SavedLog {
    return { lines: [...this.#lines], unfinished: { ...this.#unfinished }, isClosed: this.#isClosed };
  }

  restore({ lines, unfinished, isClosed }: SavedLog): void {
    for (const line of lines) {
      this.#lines.push(line);
      this.#size += line.text.length;
    }
    Object.assign(this.#unfinished, unfinished);
    this.#isClosed = isClosed;
  }

  write(stream: Stream, text: string): void {
    if (this.#isClosed) return;
    const lines = (this.#unfinished[stream] + text).split("\n");
    this.#unfinished[stream] = lines.pop() ?? "";
    for (const line of lines) this.#append(stream, `${line}\n`);
    if (this.#unfinished[stream].length > lineLengthMax) this.#flush(stream);
  }

  close(): void {
    this.#flush("stdout");
    this.#flush("stderr");
    this.#isClosed = true;
    this.#wake();
  }

  tail(count: number): string {
    return this.#lines
      .slice(-count)
      .map(({ text }) => text)
      .join("");
  }

  /** In the CRI format, for log collectors. */
  formatFile(): string {
    return this.#lines
      .map(({ atMs, stream, text }) => `${timestamp(atMs)} ${stream} ${text.endsWith("\n") ? `F ${text}` : `P ${text}\n`}`)
      .join("");
  }

  async *read(options: LogOptions, signal: AbortSignal): AsyncIterable<string> {
    const { tailLines = Infinity, sinceMs = 0, timestamps, follow } = options;
    const end = (): number => this.#dropped + this.#lines.length;
    let bytesLeft = options.limitBytes ?? Infinity;
    for (let next = end() - tailLines; ;) {
      const lines = this.#lines
        .slice(Math.max(next - this.#dropped, 0))
        .filter(({ atMs, stream }) => atMs >= sinceMs && ["all", stream].includes(options.stream.toLowerCase()))
        .map(({ atMs, text }) => (timestamps ? `${timestamp(atMs)} ${text}` : text));
      next = end();
      const bytes = encodeUTF8(lines.join("")).subarray(0, bytesLeft);
      bytesLeft -= bytes.length;
      if (bytes.length > 0) yield decodeUTF8(bytes);
      if (!follow || bytesLeft <= 0) return;
      if (next < end()) continue;
      if (this.#isClosed) return;
      await untilAborted(signal, new Promise<void>((resolve) => this.#followers.push(resolve)));
    }
  }

  #flush(stream: Stream): void {
    if (this.#unfinished[stream] !== "") this.#append(stream, this.#unfinished[stream]);
    this.#unfinished[stream] = "";
  }

  #append(stream: Stream, text: string): void {
    this.#lines.push({ atMs: this.clock.wallMs(), stream, text });
    this.#size += text.length;
    if (this.#size > sizeMax)
      for (const line of this.#lines.splice(0, this.#lines.length >> 1)) {
        this.#dropped++;
        this.#size -= line.text.length;
      }
    this.#wake();
  }

  #wake(): void {
    for (const wake of this.#followers.splice(0)) wake();
  }
}
