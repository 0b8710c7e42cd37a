// A line of a lab's events.log, which is JSON, and the migration of one that an earlier release wrote as text. Pure.
import { attempt } from "@lenj/base";
import type { LabEvent } from "../api/lab-client.js";

export const encodeEventLine = (event: LabEvent): string => `${JSON.stringify(event)}\n`;

/** Undefined for a damaged line. */
export function decodeEventLine(stored: string): LabEvent | undefined {
  // A power cut leaves zero bytes in place of unwritten lines.
  const line = stored.replaceAll("\0", "");
  if (line.startsWith("{")) return attempt(() => JSON.parse(line) as LabEvent);
  const [, time = "", subject = "", text = ""] = /^(\S+Z) {2}(\S+) {2,}(.*)$/.exec(line) ?? [];
  const timeMs = Date.parse(time);
  return Number.isNaN(timeMs) ? undefined : { timeMs, subject, text };
}
