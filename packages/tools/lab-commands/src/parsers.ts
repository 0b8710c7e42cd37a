// Parsers for arguments and options. Each throws an Error that says what it expects.
import { readDurationMs } from "@lenj/lab";

/** Longer timers overflow. */
const durationMsMax = 24 * 86_400_000;

/** In milliseconds. */
export function parseLifetime(text: string): number {
  const durationMs = readDurationMs(text) ?? -1;
  if (durationMs < 0) throw new Error("Must be a duration, such as 500ms, 10s or 1m30s.");
  return durationMs;
}

/** A duration that a timer waits for. */
export function parseMilliseconds(text: string): number {
  const durationMs = parseLifetime(text);
  if (durationMs > durationMsMax) throw new Error("Must be at most 576h.");
  return durationMs;
}

/** The two forms of a Dockerfile's CMD. */
export function parseCommand(text: string): string[] {
  try {
    const words: unknown = JSON.parse(text);
    if (Array.isArray(words) && words.length > 0) return words.map(String);
  } catch {
    // Shell text.
  }
  return ["sh", "-c", text];
}

export function parseWholeNumber(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new Error("Must be a whole number.");
  return Number(text);
}

export function parseTail(tail: string): number {
  if (!/^(-1|\d+)$/.test(tail)) throw new Error(`--tail must be a number of lines, or -1 for all, not ${JSON.stringify(tail)}`);
  return Number(tail);
}

/** The arguments of `lenj why` as KIND/NAME. */
export const aboutOf = (object: string, name: string | undefined): string => (name === undefined ? object : `${object}/${name}`);
