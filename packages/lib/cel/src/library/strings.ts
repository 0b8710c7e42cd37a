// Functions of texts. Positions count characters.

import { trimSpace } from "@lenj/base";
import { CelError } from "../errors.js";
import { global, member, type Overload } from "../overload.js";
import { compilePattern } from "../pattern.js";
import { ArrayList, describeValue, type ListValue, textLength } from "../values.js";
import { formatText } from "./format-text.js";

const textList = (texts: readonly string[]): ListValue => new ArrayList(texts);

/** Texts without characters beyond 16 bits need no splitting. */
const isNarrow = (text: string): boolean => textLength(text) === text.length;

function slice(text: string, start: number, end?: number): string {
  return isNarrow(text) ? text.slice(start, end) : [...text].slice(start, end).join("");
}

function outOfRange(index: bigint | number): CelError {
  return new CelError(`index out of range: ${index}`);
}

function charAt(text: string, index: bigint): string {
  const length = textLength(text);
  if (index < 0n || index > length) throw outOfRange(index);
  return slice(text, Number(index), Number(index) + 1);
}

function indexOf(text: string, part: string, offset = 0n): bigint {
  if (part === "") return offset;
  if (offset < 0n) throw outOfRange(offset);
  if (isNarrow(text)) return BigInt(text.indexOf(part, Number(offset)));
  const found = slice(text, Number(offset)).indexOf(part);
  return found < 0 ? -1n : offset + BigInt(textLength(slice(text, Number(offset)).slice(0, found)));
}

function lastIndexOf(text: string, part: string, offset?: bigint): bigint {
  const length = textLength(text);
  if (part === "") return offset ?? BigInt(length);
  if (offset !== undefined && offset < 0n) throw outOfRange(offset);
  if (offset !== undefined && offset >= length) return -1n;
  const searched = offset === undefined ? text : slice(text, 0, Number(offset) + textLength(part));
  const found = searched.lastIndexOf(part);
  return found < 0 ? -1n : BigInt(textLength(searched.slice(0, found)));
}

function substring(text: string, start: bigint, end?: bigint): string {
  const length = textLength(text);
  if (end !== undefined && start > end) throw new CelError(`invalid substring range. start: ${start}, end: ${end}`);
  for (const index of end === undefined ? [start] : [start, end]) if (index < 0n || index > length) throw outOfRange(index);
  return slice(text, Number(start), end === undefined ? undefined : Number(end));
}

/** With a limit, at most so many; below zero stands for all. */
function replace(text: string, old: string, by: string, limit = -1n): string {
  if (limit < 0n && old !== "") return text.replaceAll(old, () => by);
  const pieces = old === "" ? ["", ...text] : text.split(old);
  const joints = limit < 0n ? Infinity : Number(limit);
  const start = old === "" && joints > 0 ? by : "";
  const rest = old === "" ? pieces.slice(1) : pieces;
  if (old !== "") return rest.reduce((out, piece, i) => out + (i <= joints ? by : old) + piece);
  return start + rest.map((piece, i) => piece + (i + 1 < joints ? by : "")).join("");
}

function split(text: string, separator: string, limit = -1n): ListValue {
  if (limit === 0n) return textList([]);
  const parts = separator === "" ? [...text] : text.split(separator);
  if (limit < 0n || parts.length <= limit) return textList(parts);
  const count = Number(limit) - 1;
  return textList([...parts.slice(0, count), parts.slice(count).join(separator)]);
}

function join(list: ListValue, separator = ""): string {
  const texts = [...list].map((item) => {
    if (typeof item !== "string") throw new CelError(`join: invalid input: ${describeValue(item)}`);
    return item;
  });
  return texts.join(separator);
}

const quoted: Readonly<Record<string, string>> = {
  "\x07": "\\a",
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\v": "\\v",
  "\\": "\\\\",
  '"': '\\"',
};

function matches(text: string, pattern: string): boolean {
  return compiled(pattern, "").test(text);
}

function compiled(pattern: string, head: string): ReturnType<typeof compilePattern> {
  try {
    return compilePattern(pattern);
  } catch (error) {
    throw new CelError(head + (error as Error).message);
  }
}

/** At most `limit` matches; below zero stands for all. */
function findAll(text: string, pattern: string, limit = -1n): ListValue {
  const matcher = compiled(pattern, "Illegal regex: ").matcher(text);
  const found: string[] = [];
  let end = -1;
  while ((limit < 0n || found.length < limit) && matcher.find()) {
    // Go skips an empty match that touches the previous match.
    if (matcher.end() > end) found.push(matcher.group() ?? "");
    end = matcher.end();
  }
  return textList(found);
}

export const textFunctions: readonly Overload[] = [
  member("contains", "contains_string", "string, string -> bool", (text: string, part: string) => text.includes(part)),
  member("endsWith", "ends_with_string", "string, string -> bool", (text: string, part: string) => text.endsWith(part)),
  member("startsWith", "starts_with_string", "string, string -> bool", (text: string, part: string) => text.startsWith(part)),
  global("matches", "matches", "string, string -> bool", matches),
  member("matches", "matches_string", "string, string -> bool", matches),
  member("find", "string_find_string", "string, string -> string", (text: string, pattern: string) => {
    const found = findAll(text, pattern, 1n);
    return found.size === 0 ? "" : found.at(0);
  }),
  member("findAll", "string_find_all_string", "string, string -> list(string)", findAll),
  member("findAll", "string_find_all_string_int", "string, string, int -> list(string)", findAll),
  member("charAt", "string_char_at_int", "string, int -> string", charAt),
  member("indexOf", "string_index_of_string", "string, string -> int", indexOf),
  member("indexOf", "string_index_of_string_int", "string, string, int -> int", indexOf),
  member("lastIndexOf", "string_last_index_of_string", "string, string -> int", lastIndexOf),
  member("lastIndexOf", "string_last_index_of_string_int", "string, string, int -> int", lastIndexOf),
  member("lowerAscii", "string_lower_ascii", "string -> string", (text: string) => text.replace(/[A-Z]+/g, (part) => part.toLowerCase())),
  member("upperAscii", "string_upper_ascii", "string -> string", (text: string) => text.replace(/[a-z]+/g, (part) => part.toUpperCase())),
  member("replace", "string_replace_string_string", "string, string, string -> string", replace),
  member("replace", "string_replace_string_string_int", "string, string, string, int -> string", replace),
  member("split", "string_split_string", "string, string -> list(string)", split),
  member("split", "string_split_string_int", "string, string, int -> list(string)", split),
  member("substring", "string_substring_int", "string, int -> string", substring),
  member("substring", "string_substring_int_int", "string, int, int -> string", substring),
  member("trim", "string_trim", "string -> string", trimSpace),
  member("format", "string_format", "string, list(dyn) -> string", (text: string, args: ListValue) => formatText(text, [...args])),
  global(
    "strings.quote",
    "strings_quote",
    "string -> string",
    (text: string) => `"${text.replace(/[\x07-\r\\"]/g, (char) => quoted[char] as string)}"`,
  ),
  member("join", "list_join", "list(string) -> string", (list: ListValue) => join(list)),
  member("join", "list_join_string", "list(string), string -> string", join),
];
