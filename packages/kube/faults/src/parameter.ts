// The parameters of faults: their units, and which values are valid.
import type { TargetScope } from "./targets.js";

/** The comments give the value in a `Fault`. `expectationOf` describes the text that a user writes. */
export type Unit =
  | "duration" // milliseconds, above 0
  | "offset" // milliseconds, positive or negative
  | "percent" // 0 to 100
  | "bitrate" // bits per second
  | "bytes"
  | "count"
  | "flag"
  | "host" // the name of a host
  | "text" // any text that is not empty
  | "choice"; // one of `choices`

export type ParameterValue = string | number | boolean;

export interface Parameter {
  /** The key in an experiment file. The CLI flag is the same in kebab case. */
  readonly name: string;
  readonly unit: Unit;
  readonly help: string;
  /** A valid value as a user writes it. Absent for flags, hosts, seeds, and parameters that only pods have. */
  readonly example?: string;
  readonly choices?: readonly string[];
  /** The text is a comma-separated list of these. */
  readonly items?: readonly string[];
  readonly isRequired?: true;
  /** The CLI takes it as an argument after the target, not as a flag. */
  readonly isPositional?: true;
  /** It applies only to this kind of target. */
  readonly scope?: TargetScope;
  /** It only narrows or tunes the fault, so it does not satisfy `needsParameter`. */
  readonly isModifier?: true;
}

/** A parameter with the name of the property that holds its value in a `Fault`. */
export interface FieldParameter extends Parameter {
  readonly field: string;
}

/** Longer timers overflow. */
export const durationMsMax = 24 * 86_400_000;

const isWhole = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) > 0;

const units: Readonly<Record<Exclude<Unit, "choice">, { readonly expected: string; readonly accepts: (value: unknown) => boolean }>> = {
  duration: {
    expected: "a duration above 0 and at most 576h",
    accepts: (value) => typeof value === "number" && value > 0 && value <= durationMsMax,
  },
  offset: { expected: "a positive or negative duration", accepts: (value) => Number.isSafeInteger(value) && value !== 0 },
  percent: { expected: "a percentage from 0 to 100", accepts: (value) => typeof value === "number" && value >= 0 && value <= 100 },
  bitrate: { expected: "a rate in bits per second", accepts: isWhole },
  bytes: { expected: "a positive quantity of bytes", accepts: isWhole },
  count: { expected: "a whole number of at least 1", accepts: isWhole },
  flag: { expected: "true or false", accepts: (value) => typeof value === "boolean" },
  text: { expected: "text that is not empty", accepts: (value) => typeof value === "string" && value !== "" },
  host: { expected: "the name of a host", accepts: (value) => typeof value === "string" && value !== "" },
};

export const itemsOf = (list: string | undefined): string[] | undefined => list?.split(",").map((item) => item.trim());

export function isValidValue({ unit, choices = [], items }: Parameter, value: unknown): value is ParameterValue {
  if (items !== undefined && itemsOf(String(value))?.some((item) => !items.includes(item))) return false;
  return unit === "choice" ? choices.some((choice) => choice === value) : units[unit].accepts(value);
}

/** Completes "must be ...". */
export function expectationOf({ unit, choices = [], example, items }: Parameter): string {
  if (items !== undefined) return `a comma-separated list of ${items.join(", ")}`;
  if (unit === "choice") return `one of ${choices.join(", ")}`;
  return example === undefined ? units[unit].expected : `${units[unit].expected}, such as ${example}`;
}
