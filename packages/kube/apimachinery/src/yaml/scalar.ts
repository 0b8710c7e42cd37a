// What a plain scalar means in YAML 1.1 as go-yaml v2 reads it: `0400` is 256, `yes` is true, `1_000` is 1000, `1:30` is text.
// Source: resolve.go of go-yaml v2.

/** The tags that scalars can have, and what their text stands for. */
export interface Resolved {
  readonly tag: "!!str" | "!!bool" | "!!int" | "!!float" | "!!null" | "!!merge";
  readonly value: string | number | bigint | boolean | null;
}

const words: ReadonlyMap<string, Resolved> = new Map<string, Resolved>([
  ...entries(["y", "yes", "true", "on"], "!!bool", true),
  ...entries(["n", "no", "false", "off"], "!!bool", false),
  ...entries(["null"], "!!null", null),
  ["", { tag: "!!null", value: null }],
  ["~", { tag: "!!null", value: null }],
  ...entries([".inf", "+.inf"], "!!float", Number.POSITIVE_INFINITY),
  ...entries(["-.inf"], "!!float", Number.NEGATIVE_INFINITY),
  [".nan", { tag: "!!float", value: Number.NaN }],
  [".NaN", { tag: "!!float", value: Number.NaN }],
  [".NAN", { tag: "!!float", value: Number.NaN }],
  ["<<", { tag: "!!merge", value: "<<" }],
]);

/** A word counts in lower case, capitalized and in upper case, and in no other mixture. */
function entries(names: readonly string[], tag: Resolved["tag"], value: Resolved["value"]): [string, Resolved][] {
  const capital = (name: string): string => name.replace(/[a-z]/, (letter) => letter.toUpperCase());
  return names.flatMap((name) => [name, capital(name), name.toUpperCase()].map((text): [string, Resolved] => [text, { tag, value }]));
}

const integer = /^[-+]?(?:0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9][0-9]*)$/;
const float = /^[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?$/;

/** Dates stay text, as upstream hands them on. Integers beyond 2^53 become the nearest double, or with `exactIntegers` a bigint. */
export function resolvePlain(text: string, exactIntegers = false): Resolved {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (/^[-+.0-9]/.test(text)) {
    // A number that begins with a point has no underscores.
    const plain = text.startsWith(".") ? text : text.replaceAll("_", "");
    if (integer.test(plain)) {
      const value = parseInteger(plain, exactIntegers);
      if (value !== undefined) return { tag: "!!int", value };
    }
    if (float.test(plain) && Number.isFinite(Number(plain))) return { tag: "!!float", value: Number(plain) };
  }
  return { tag: "!!str", value: text };
}

function parseInteger(text: string, exact: boolean): number | bigint | undefined {
  const isNegative = text.startsWith("-");
  const digits = text.replace(/^[-+]/, "").replace(/^0[oO]?(?=[0-7])/, "0o");
  const magnitude = BigInt(digits);
  // Larger ones are floats to upstream, signed ones already from 64 bits on.
  if (magnitude > (isNegative ? 1n << 63n : (1n << 64n) - 1n)) return undefined;
  const value = isNegative ? -magnitude : magnitude;
  return exact && !Number.isSafeInteger(Number(value)) && value < 1n << 63n ? value : Number(value);
}
