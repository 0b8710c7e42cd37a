// The log format of the Container Runtime Interface: "<RFC3339 time> <stream> <P|F> <text>".
//
// F1. A line of more than lineBytesMax bytes is split: all parts but the last are tagged P.
// F2. Text without newline is held until its newline, or until flush() at the stream's end, which writes it tagged P: no newline
//     ever came, and readers must not show one.
// F3. A carriage return before a newline, as a terminal writes it, is dropped.
// Source: kubernetes cri-api log format; containerd's sizes and trimmed nanoseconds.

export type LogStream = "stdout" | "stderr";

/** Longest text in one log line. Upstream: containerd max_container_log_line_size. */
export const lineBytesMax = 16 * 1024;

/** One character for each byte. Strings are much cheaper to cut and join than buffers. */
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
const bytesOf = (text: string): Buffer => Buffer.from(text, "latin1");

/** Turns one stream's chunks into log lines. */
export class LogFormatter {
  #held: string;

  /** `held`: text that an earlier formatter held. */
  constructor(
    readonly stream: LogStream,
    held: Uint8Array = new Uint8Array(0),
  ) {
    this.#held = textOf(held);
  }

  /** Text that waits for its newline. */
  get held(): Uint8Array {
    return bytesOf(this.#held);
  }

  /** Complete log lines for `chunk`; `timestamp` is formatTimestamp's text for its arrival. */
  push(chunk: Uint8Array, timestamp: string): Buffer {
    const [full, partial] = [`${timestamp} ${this.stream} F `, `${timestamp} ${this.stream} P `];
    const lines: string[] = [];
    const withoutLongStart = (text: string): string => {
      let start = 0;
      for (; text.length - start > lineBytesMax; start += lineBytesMax)
        lines.push(`${partial}${text.slice(start, start + lineBytesMax)}\n`);
      return text.slice(start);
    };
    const texts = (this.#held + textOf(chunk)).split("\n");
    const unfinished = texts.pop() ?? "";
    for (const text of texts) {
      const rest = withoutLongStart(text);
      lines.push(`${full}${rest.endsWith("\r") ? rest.slice(0, -1) : rest}\n`);
    }
    this.#held = withoutLongStart(unfinished);
    return bytesOf(lines.join(""));
  }

  /** What is left at the stream's end. */
  flush(timestamp: string): Buffer {
    const held = this.#held;
    this.#held = "";
    return bytesOf(held === "" ? "" : `${timestamp} ${this.stream} P ${held}\n`);
  }
}

/** RFC 3339 with nanoseconds whose trailing zeros are trimmed, as Go's RFC3339Nano prints. */
export function formatTimestamp(nanoseconds: bigint): string {
  const seconds = nanoseconds / 1_000_000_000n;
  const fraction = String(nanoseconds % 1_000_000_000n)
    .padStart(9, "0")
    .replace(/0+$/, "");
  // Uses only Date's calendar arithmetic, not the clock.
  const text = new Date(Number(seconds) * 1000).toISOString().slice(0, 19);
  return `${text}${fraction === "" ? "" : `.${fraction}`}Z`;
}
