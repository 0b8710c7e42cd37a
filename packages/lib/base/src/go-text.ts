// Strings and numbers as Go prints them, where JavaScript's own functions differ.

/** A string in double quotes with the escapes of Go's %q. */
export function quote(text: string): string {
  // Printable for Go are letters, marks, numbers, punctuation, symbols and the ASCII space.
  return `"${text.replace(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S}\p{Cs} ]/gu, (character) => escapes[character] ?? escapeCode(character))}"`;
}

function escapeCode(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  const [letter, digits] = code < 0x80 ? ["x", 2] : code < 0x10000 ? ["u", 4] : ["U", 8];
  return `\\${letter}${code.toString(16).padStart(digits, "0")}`;
}

const escapes: Readonly<Record<string, string>> = {
  '"': '\\"',
  "\\": "\\\\",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\b": "\\b",
  "\f": "\\f",
  "\v": "\\v",
  "\x07": "\\a",
};

/** Go's %g and %v. */
export function formatGoFloat(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  if (Object.is(value, -0)) return "-0";
  const [digits = "", exponent = "0"] = value.toExponential().split("e");
  const power = Number(exponent);
  if (power >= -4 && power < 6) return value.toString();
  return `${digits}e${power < 0 ? "-" : "+"}${String(Math.abs(power)).padStart(2, "0")}`;
}

/** Go's %f for a finite number: every digit is exact, and a tie rounds to the even digit. */
export function formatFixed(value: number, precision: number): string {
  let [scaled, divisor] = [Math.abs(value), 1n];
  for (; scaled % 1 > 0; scaled *= 2) divisor *= 2n;
  const exact = BigInt(scaled) * 10n ** BigInt(precision);
  const whole = exact / divisor;
  const digits = String(2n * (exact % divisor) + (whole % 2n) > divisor ? whole + 1n : whole).padStart(precision + 1, "0");
  const sign = value < 0 || Object.is(value, -0) ? "-" : "";
  return sign + (precision === 0 ? digits : `${digits.slice(0, -precision)}.${digits.slice(-precision)}`);
}

/** Unlike trim(), it removes U+0085 and keeps U+FEFF. */
export const trimSpace = (text: string): string => /\P{White_Space}(?:.*\P{White_Space})?/su.exec(text)?.[0] ?? "";

/** As Go's URL.EscapedPath: a path that is escaped correctly stays as it is, and any other is decoded and escaped anew. */
export function escapePath(path: string): string {
  if (/^[\w\-.~!$&'()*+,;=:@/%[\]]*$/.test(path)) return path;
  return path.replace(/%([0-9a-fA-F]{2})|./gsu, (text, hex?: string) =>
    [...(hex === undefined ? new TextEncoder().encode(text) : [Number.parseInt(hex, 16)])].map(escapeByte).join(""),
  );
}

function escapeByte(byte: number): string {
  const character = String.fromCharCode(byte);
  return /[\w\-.~$&+,/:;=@]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
}
