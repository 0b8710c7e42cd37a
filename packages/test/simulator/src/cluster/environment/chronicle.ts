// What happened, in order and with reasons, for whoever reads a failing seed.
import type { LogFields, Logger } from "@lenj/base";
import type { EventLoop } from "@lenj/virtual-world";

interface Entry {
  readonly atMs: number;
  readonly who: string;
  readonly text: string;
  readonly fields: LogFields | undefined;
}

const entriesMax = 200_000;
/** What a fault is signed with: shown whatever a reader asks for. */
export const faultSource = "FAULT";

export class Chronicle {
  #entries: Entry[] = [];
  /** Is told of each line at once. */
  onLine: ((line: string) => void) | undefined;

  constructor(readonly loop: EventLoop) {}

  note(who: string, text: string, fields?: LogFields): void {
    const entry: Entry = { atMs: this.loop.nowMs, who, text, fields };
    this.onLine?.(format(entry));
    this.#entries.push(entry);
    if (this.#entries.length > entriesMax) this.#entries = this.#entries.slice(entriesMax / 2);
  }

  /** Faults, and what names one of `about`; the last `linesMax` of these. */
  tell(about: readonly string[], linesMax: number): string[] {
    const lines: string[] = [];
    for (let at = this.#entries.length - 1; at >= 0 && lines.length < linesMax; at -= 1) {
      const entry = this.#entries[at] as Entry;
      const line = format(entry);
      if (entry.who === faultSource || about.length === 0 || about.some((name) => line.includes(name))) lines.push(line);
    }
    return lines.reverse();
  }

  /** What a process logs; only reasons of what it does are taken from what it says in detail. */
  loggerOf(who: string): Logger {
    const note = (message: string, fields?: LogFields): void => this.note(who, message, fields);
    const logger: Logger = {
      error: note,
      warn: note,
      // A controller's summary repeats the reasons below.
      info: (message, fields) => {
        if (message !== "Decided") note(message, fields);
      },
      debug: (message, fields) => {
        if (fields?.["because"] !== undefined) note(message, fields);
      },
      isDebugEnabled: false,
      child: () => logger,
    };
    return logger;
  }
}

function format({ atMs, who, text, fields = {} }: Entry): string {
  const { verb, resource, object, because, ...rest } = fields;
  const isDecision = [verb, resource, object, because].every((field) => typeof field === "string");
  const words = isDecision ? `will ${String(verb)} ${String(resource)} ${String(object)}, because ${String(because)}` : text;
  const details = Object.entries(isDecision ? rest : fields)
    .filter(([, value]) => value !== undefined && value !== "")
    .map(([name, value]) => ` ${name}=${show(value)}`);
  return `${(atMs / 1_000).toFixed(3).padStart(9)} ${who}: ${words}${details.join("")}`;
}

function show(value: unknown): string {
  if (value instanceof Error) return JSON.stringify(value.message);
  return typeof value === "string" && !value.includes(" ") ? value : (JSON.stringify(value) ?? "undefined");
}
