// The line of a process's log that tells of a decision. Pure.
import { attempt } from "@lenj/base";

/** A process, and what its lines about one object have: for each field the values that count. */
export interface Decider {
  readonly process: string;
  readonly fields: Readonly<Record<string, readonly string[]>>;
  /** When the object was created. Earlier lines are about another object of the same name. */
  readonly since?: string | undefined;
}

/** Every line has them, or they say what the reader knows already. */
const unsaid: readonly string[] = ["time", "level", "message", "component", "stack"];

/** The last such line of a log of JSON lines, with its number and its time; undefined: there is none. */
export function findLine(log: string, { fields, since }: Decider): string | undefined {
  const wanted = Object.entries(fields);
  const lines = log.split("\n");
  for (let at = lines.length - 1; at >= 0; at--) {
    const line = lines[at] as string;
    const entry = wanted.every(([, values]) => values.some((value) => line.includes(value))) ? parseLine(line) : undefined;
    if (entry === undefined || !wanted.every(([name, values]) => values.some((value) => entry[name] === value))) continue;
    if (since !== undefined && Date.parse(String(entry["time"])) < Date.parse(since)) return undefined;
    const details = Object.entries(entry)
      .filter(([name]) => !unsaid.includes(name) && !(name in fields))
      .map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
    return `line ${at + 1}, ${String(entry["time"])}: ${String(entry["message"])}${details.join("")}`;
  }
  return undefined;
}

/** A process that was killed leaves half a line. */
function parseLine(line: string): Readonly<Record<string, unknown>> | undefined {
  return attempt(() => JSON.parse(line) as Record<string, unknown>);
}
