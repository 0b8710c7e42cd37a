// The recent log of one process, as the JSON lines that it writes on a real lab. Errors have no stack, which differs between engines.
import type { LogFields, Logger } from "@lenj/base";

const linesMax = 1_000;

export class ProcessLog {
  readonly lines: string[] = [];

  /** `wallMs` returns undefined once the process has exited. */
  logger(wallMs: () => number | undefined, common: LogFields): Logger {
    const writer = (level: string) => (message: string, fields?: LogFields) => {
      const timeMs = wallMs();
      if (timeMs === undefined) return;
      const line = JSON.stringify({ time: new Date(timeMs).toISOString(), level, message, ...common, ...fields }, encodeField);
      if (this.lines.push(line) > linesMax) this.lines.shift();
    };
    return {
      error: writer("error"),
      warn: writer("warn"),
      info: writer("info"),
      debug: () => {},
      isDebugEnabled: false,
      child: (fields) => this.logger(wallMs, { ...common, ...fields }),
    };
  }
}

function encodeField(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return value.toString(16);
  return value instanceof Error ? value.message : value;
}
