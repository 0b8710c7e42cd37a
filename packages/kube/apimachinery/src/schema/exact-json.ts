// JSON whose integers stay exact: those that a double cannot hold, up to 64 bits, are bigints in memory. The api-server carries such
// numbers through untouched. The engine's own parser and printer do the work whenever no number is that long.

import { markFloat } from "@lenj/base";
import { SchemaError } from "./errors.js";
import { describeSyntaxError } from "./json-syntax.js";
import { withoutLoneSurrogates } from "./json-text.js";
import { setKey } from "./values.js";

/** The shortest integer beyond 2^53 has 16 digits. Digits inside names, uids and digests rarely match. */
const longNumber = /(?:^|[\s:,[])-?\d{16,}(?:$|[\s,}\]])/;
/** A fraction of zeros, or an exponent. */
const wholeFloat = /[:,[]\s*-?\d+(?:\.0+|(?:\.\d+)?e[-+]?\d+)\s*[,}\]]/i;
const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;

/** As JSON.parse, with bigints for integers beyond 2^53. Throws SchemaError MALFORMED_JSON, TOO_DEEP. */
export function parseExactJSON(text: string): unknown {
  return parse(text, false);
}

/** As parseExactJSON, and marks the numbers that are written as floats for floatTextOf. */
export function parseRequestJSON(text: string): unknown {
  return parse(text, wholeFloat.test(text));
}

function parse(given: string, marksFloats: boolean): unknown {
  const text = withoutLoneSurrogates(given);
  try {
    const plain: unknown = JSON.parse(text);
    return marksFloats || longNumber.test(text) ? new ExactReader(text, marksFloats).value() : plain;
  } catch (error) {
    if (error instanceof RangeError) throw new SchemaError("TOO_DEEP", "exceeded max depth", { cause: error });
    throw new SchemaError("MALFORMED_JSON", describeSyntaxError(text), { cause: error });
  }
}

/** As JSON.stringify, for values that may hold bigints. */
export function stringifyExactJSON(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch (error) {
    // The engine's printer refuses bigints, and cycles, which API objects do not have.
    if (!(error instanceof TypeError)) throw error;
    return print(value);
  }
}

function print(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((item) => print(item ?? null)).join(",")}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}:${print(member)}`).join(",")}}`;
}

const token = /[\s,:]*([{}[\]]|"[^"\\]*(?:\\.[^"\\]*)*"|[^\s,:{}[\]"]+)/y;

/** Reads text that is known to be valid. */
class ExactReader {
  constructor(
    private readonly text: string,
    private readonly marksFloats: boolean,
  ) {
    token.lastIndex = 0;
  }

  value(): unknown {
    return this.#from(this.#next());
  }

  #next(): string {
    return token.exec(this.text)?.[1] as string;
  }

  #member(owner: object, key: string | number, first: string): unknown {
    if (this.marksFloats) markFloat(owner, key, /^-?\d+[.e]/i.test(first) ? first : undefined);
    return this.#from(first);
  }

  #from(first: string): unknown {
    if (first === "[") {
      const items: unknown[] = [];
      for (let next = this.#next(); next !== "]"; next = this.#next()) items.push(this.#member(items, items.length, next));
      return items;
    }
    if (first === "{") {
      const object: Record<string, unknown> = {};
      for (let next = this.#next(); next !== "}"; next = this.#next()) {
        const key = JSON.parse(next) as string;
        setKey(object, key, this.#member(object, key, this.#next()));
      }
      return object;
    }
    return /^-?\d+$/.test(first) ? exactInteger(first) : JSON.parse(first);
  }
}

/** `value` with each bigint replaced by the nearest double; `value` itself if it has none. */
export function withoutBigints<T>(value: T): T {
  return hasBigint(value) ? (JSON.parse(stringifyExactJSON(value)) as T) : value;
}

function hasBigint(value: unknown): boolean {
  return typeof value === "object" && value !== null ? Object.values(value).some(hasBigint) : typeof value === "bigint";
}

function exactInteger(text: string): number | bigint {
  const near = Number(text);
  if (Number.isSafeInteger(near)) return near;
  const exact = BigInt(text);
  // Beyond 64 bits upstream goes on with a double, too.
  return exact >= int64Min && exact <= int64Max ? exact : near;
}
