// JSON text of requests: parsing with upstream's words for what is wrong, and the keys that an object names twice.
//
// The engine's own parser does the work; a scan of the text finds duplicate keys, which that parser silently drops.
import { SchemaError } from "./errors.js";
import { describeSyntaxError } from "./json-syntax.js";

/** Throws SchemaError MALFORMED_JSON. */
export function parseJSON(text: string): unknown {
  try {
    return JSON.parse(withoutLoneSurrogates(text));
  } catch (error) {
    throw new SchemaError("MALFORMED_JSON", describeSyntaxError(text), { cause: error });
  }
}

const surrogateEscape = /\\ud[89a-f]/i;
/** A pair, a lone half, or any other escape, so that an escaped backslash is never taken for the start of one. */
const escapes = /\\(?:ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|(ud[89a-f][0-9a-f]{2})|.)/gi;

/** Go reads half of a surrogate pair as U+FFFD. The engine would keep it, and the string would have no UTF-8 form. */
export function withoutLoneSurrogates(text: string): string {
  if (!surrogateEscape.test(text)) return text;
  return text.replace(escapes, (whole, half: string | undefined) => (half?.[0] === "u" ? "\\ufffd" : whole));
}

export type JSONPath = readonly (string | number)[];

/**
 * Paths of keys that their object held before, in text order. `text` must be valid JSON.
 * One pass without building values: about as fast as the engine's parser. Throws SchemaError TOO_DEEP.
 */
export function findDuplicateKeys(text: string): JSONPath[] {
  return new DuplicateScan(text, false).run().map(({ path }) => path);
}

export interface JSONKey {
  readonly path: JSONPath;
  readonly isDuplicate: boolean;
}

/** All keys in text order. It builds a path for each, so it is only for a request that has errors to report. */
export function findKeys(text: string): JSONKey[] {
  return new DuplicateScan(text, true).run();
}

interface Container {
  /** Keys met so far; undefined for arrays. */
  readonly keys: Set<string> | undefined;
  step: string | number;
}

/** Lower than upstream's 10,000: the code that walks objects is recursive, and has to fit on the stack. */
const depthMax = 1_000;

const quote = 0x22;
const backslash = 0x5c;

class DuplicateScan {
  readonly #text: string;
  readonly #stack: Container[] = [];
  readonly #found: JSONKey[] = [];
  readonly #wantsAll: boolean;

  constructor(text: string, wantsAll: boolean) {
    this.#text = text;
    this.#wantsAll = wantsAll;
  }

  run(): JSONKey[] {
    const text = this.#text;
    const stack = this.#stack;
    let expectKey = false;
    for (let i = 0; i < text.length; i++) {
      switch (text.charCodeAt(i)) {
        case quote: {
          const end = this.#stringEnd(i);
          if (expectKey) {
            this.#key(text.slice(i + 1, end));
            expectKey = false;
          }
          i = end;
          break;
        }
        case 0x7b: // {
          this.#enter({ keys: new Set(), step: "" });
          expectKey = true;
          break;
        case 0x5b: // [
          this.#enter({ keys: undefined, step: 0 });
          break;
        case 0x7d: // }
        case 0x5d: // ]
          stack.pop();
          expectKey = false;
          break;
        case 0x2c: {
          const top = stack.at(-1);
          if (top === undefined) break;
          if (top.keys === undefined) top.step = (top.step as number) + 1;
          else expectKey = true;
          break;
        }
      }
    }
    return this.#found;
  }

  #enter(container: Container): void {
    if (this.#stack.push(container) > depthMax) throw new SchemaError("TOO_DEEP", `exceeded max depth of ${depthMax}`);
  }

  #stringEnd(open: number): number {
    const text = this.#text;
    for (let end = text.indexOf('"', open + 1); end >= 0; end = text.indexOf('"', end + 1)) {
      let slashes = 0;
      while (text.charCodeAt(end - 1 - slashes) === backslash) slashes++;
      if (slashes % 2 === 0) return end;
    }
    return text.length;
  }

  #key(raw: string): void {
    const top = this.#stack.at(-1);
    if (top?.keys === undefined) return;
    const key = raw.includes("\\") ? (parseJSON(`"${raw}"`) as string) : raw;
    top.step = key;
    const isDuplicate = top.keys.has(key);
    if (isDuplicate || this.#wantsAll) this.#found.push({ path: this.#stack.map((container) => container.step), isDuplicate });
    top.keys.add(key);
  }
}
