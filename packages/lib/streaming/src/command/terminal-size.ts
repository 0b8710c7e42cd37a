import type { Readable } from "node:stream";

/** In character cells. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** A size message is short; a longer text without one is dropped. */
const heldCharactersMax = 4_096;

/** Calls `onSize` for each size in a resize stream: JSON objects one after another, cut into chunks anywhere. */
export function readTerminalSizes(stream: Readable, onSize: (size: TerminalSize) => void): void {
  let held = "";
  stream.on("data", (chunk: Buffer) => {
    held += chunk.toString("latin1");
    for (let end = held.indexOf("}"); end >= 0; end = held.indexOf("}")) {
      const size = parseSize(held.slice(0, end + 1));
      held = held.slice(end + 1);
      if (size !== undefined) onSize(size);
    }
    if (held.length > heldCharactersMax) held = "";
  });
}

function parseSize(text: string): TerminalSize | undefined {
  try {
    const size = JSON.parse(text) as Readonly<Record<string, unknown>>;
    const columns = size["Width"] ?? size["width"];
    const rows = size["Height"] ?? size["height"];
    return typeof columns === "number" && typeof rows === "number" && columns > 0 && rows > 0 ? { columns, rows } : undefined;
  } catch {
    return undefined;
  }
}
