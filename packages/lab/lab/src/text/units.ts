// Durations, sizes and rates on the command line and in Lenj's own files, read by the parsers of the Kubernetes API. Pure.
// Each function returns undefined for text that is not of its kind; the caller says what was expected, and where.

import { parseDurationNs, Quantity } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";

const bitsPerUnit: Readonly<Record<string, number>> = { "": 1, k: 1e3, m: 1e6, g: 1e9 };

/** A Go duration such as `500ms`, `1m30s`, `1.5h`, `-5m` or `0`, in milliseconds. */
export function readDurationMs(text: string): number | undefined {
  return attempt(() => Number(parseDurationNs(text)) / 1e6);
}

/** A non-negative quantity such as `1.5Gi`, `500M` or `1e9`, in bytes. Fractions of a byte are refused: `512m` is a typo for `512Mi`. */
export function readBytes(text: string): number | undefined {
  const quantity = attempt(() => Quantity.parse(text));
  if (quantity === undefined || quantity.sign() < 0 || /[num]$/.test(text)) return undefined;
  return Number.isSafeInteger(quantity.value()) ? quantity.value() : undefined;
}

/** A positive quantity such as `2`, `0.5` or `500m`, in CPUs. */
export function readCPUs(text: string): number | undefined {
  const quantity = attempt(() => Quantity.parse(text));
  return quantity !== undefined && quantity.sign() > 0 ? quantity.milliValue() / 1_000 : undefined;
}

/** A positive rate in the units of tc(8), such as `500kbit` or `1.5mbit`, in bits per second. */
export function readBitsPerSecond(text: string): number | undefined {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?)([kmg]?)bit$/i.exec(text) ?? [];
  const bits = Math.round(Number(number) * (bitsPerUnit[unit.toLowerCase()] ?? 0));
  return bits > 0 && Number.isSafeInteger(bits) ? bits : undefined;
}
