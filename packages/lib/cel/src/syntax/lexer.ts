// Text -> tokens. Positions count characters, not code units.
import type { Mistake } from "./source.js";
import { unescapeText } from "./unescape.js";

export type TokenKind = "identifier" | "escaped" | "int" | "uint" | "float" | "string" | "bytes" | "operator" | "end";

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  readonly offset: number;
}

const quoted = [
  /[rR]""".*?"""/,
  /[rR]'''.*?'''/,
  /[rR]"[^"\n\r]*"/,
  /[rR]'[^'\n\r]*'/,
  /"""(?:\\.|[^\\])*?"""/,
  /'''(?:\\.|[^\\])*?'''/,
  /"(?:\\.|[^\\"\n\r])*"/,
  /'(?:\\.|[^\\'\n\r])*'/,
]
  .map(({ source }) => source)
  .join("|");

const patterns: readonly (readonly [TokenKind | "space", RegExp])[] = [
  ["space", /(?:[\t \r\n\f]+|\/\/[^\n]*)+/y],
  ["bytes", new RegExp(`[bB](?:${quoted})`, "ys")],
  ["string", new RegExp(quoted, "ys")],
  ["float", /(?:\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)/y],
  ["uint", /(?:0x[0-9a-fA-F]+|\d+)[uU]/y],
  ["int", /(?:0x[0-9a-fA-F]+|\d+)/y],
  ["identifier", /[a-zA-Z_][a-zA-Z0-9_]*/y],
  ["escaped", /`[a-zA-Z0-9_.\-/ ]+`/y],
  ["operator", /(?:==|!=|<=|>=|&&|\|\||[<>[\]{}().,\-!?:+*/%])/y],
];

export function tokenize(source: string, mistakes: Mistake[]): Token[] {
  const tokens: Token[] = [];
  let at = 0;
  let offset = 0;
  while (at < source.length) {
    let found: readonly [TokenKind | "space", string] | undefined;
    for (const [kind, pattern] of patterns) {
      pattern.lastIndex = at;
      const text = pattern.exec(source)?.[0];
      if (text === undefined) continue;
      found = [kind, text];
      break;
    }
    if (found === undefined) {
      // A quote without its end swallows the rest of the line, half an operator the character behind it.
      const character = String.fromCodePoint(source.codePointAt(at) as number);
      const bad = /^(?:["'][^\n]*|[=&|].?)/s.exec(source.slice(at))?.[0] ?? character;
      mistakes.push({ offset, message: `Syntax error: token recognition error at: '${bad}'` });
      found = ["space", bad];
    } else if (found[0] !== "space") tokens.push({ kind: found[0], text: found[1], offset });
    at += found[1].length;
    offset += characterCount(found[1]);
  }
  return [...tokens, { kind: "end", text: "<EOF>", offset }];
}

function characterCount(text: string): number {
  let count = 0;
  for (const _ of text) count++;
  return count;
}

/** The value of a string or bytes token. Throws Error with upstream's words. */
export function literalText(token: Token): string | Uint8Array {
  return token.kind === "bytes" ? unescapeText(token.text.slice(1), true) : unescapeText(token.text, false);
}
