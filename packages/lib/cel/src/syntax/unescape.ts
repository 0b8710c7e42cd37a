// The value of a quoted text: '…', "…", three quotes over several lines, r'…' without escapes.

const simpleEscapes: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  "'": "'",
  '"': '"',
  "`": "`",
  "?": "?",
};

const hexLengths: Readonly<Record<string, number>> = { x: 2, X: 2, u: 4, U: 8 };

/** In bytes, \xff and \377 are single bytes; in texts they are characters. */
export function unescapeText(quoted: string, isBytes: true): Uint8Array;
export function unescapeText(quoted: string, isBytes: false): string;
export function unescapeText(quoted: string, isBytes: boolean): string | Uint8Array {
  const isRaw = /^[rR]/.test(quoted);
  let text = (isRaw ? quoted.slice(1) : quoted).replace(/\r\n?/g, "\n");
  const quotes = /^("""|''')/.test(text) && text.length >= 6 ? 3 : 1;
  text = text.slice(quotes, -quotes);
  const pieces: (string | number)[] = [];
  let at = 0;
  while (at < text.length) {
    const next = isRaw ? -1 : text.indexOf("\\", at);
    if (next !== at) {
      pieces.push(text.slice(at, next < 0 ? undefined : next));
      if (next < 0) break;
    }
    const { value, length } = readEscape(text, next + 1, isBytes);
    pieces.push(value);
    at = next + 1 + length;
  }
  if (!isBytes) return pieces.map((piece) => (typeof piece === "string" ? piece : String.fromCodePoint(piece))).join("");
  const encoder = new TextEncoder();
  return Uint8Array.from(pieces.flatMap((piece) => (typeof piece === "string" ? [...encoder.encode(piece)] : [piece])));
}

/** A number stands for a character, or for a byte. */
function readEscape(text: string, at: number, isBytes: boolean): { value: string | number; length: number } {
  const letter = text[at] ?? "";
  const simple = simpleEscapes[letter];
  if (simple !== undefined) return { value: simple, length: 1 };
  const hexLength = hexLengths[letter];
  if (hexLength !== undefined) {
    const digits = text.slice(at + 1, at + 1 + hexLength);
    if (!/^[0-9a-fA-F]+$/.test(digits) || digits.length < hexLength || (isBytes && hexLength > 2))
      throw new Error("unable to unescape string");
    return { value: validCharacter(Number.parseInt(digits, 16), isBytes), length: 1 + hexLength };
  }
  if (letter < "0" || letter > "3") throw new Error("unable to unescape string");
  const digits = text.slice(at, at + 3);
  if (!/^[0-7]{3}$/.test(digits)) throw new Error("unable to unescape octal sequence in string");
  return { value: validCharacter(Number.parseInt(digits, 8), isBytes), length: 3 };
}

function validCharacter(code: number, isBytes: boolean): number {
  if (!isBytes && (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))) throw new Error("invalid unicode code point");
  return code;
}
