// YAML in kubectl's layout, whose key order, quoting and line folding apimachinery's formatYAML does not reproduce.
import { isJSONObject } from "@lenj/apimachinery";
import { resolvePlain } from "@lenj/apimachinery/yaml";
import { naturalKey, sortBy, sortedEntries } from "./order.js";

const foldColumn = 80;
const unprintable = /[^\n\x20-\x7e\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/u;
const indicators = /^(?:[ #,[\]{}&*!|>'"%@`]|[-?](?: |$)|---|\.\.\.)|:(?: |$)| #| $/;
const timeLike =
  /^(?:\d{4}-\d\d?-\d\d?(?:[Tt]\d\d?:\d\d?:[\d.]+(?:Z|[-+]\d\d:\d\d)| \d\d?:\d\d?:[\d.]+)?|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$/;
const escapes: Readonly<Record<string, string>> = {
  "\0": "0",
  "\b": "b",
  "\t": "t",
  "\n": "n",
  "\r": "r",
  "\x1b": "e",
  '"': '"',
  "\\": "\\",
};

export function formatYAML(value: unknown): string {
  return formatNode(value, "", "");
}

/** `lead` is the text before the node on its first line, and `indent` starts its other lines. */
function formatNode(value: unknown, lead: string, indent: string): string {
  if (typeof value === "string") return `${formatString(value, lead, indent, foldColumn)}\n`;
  if (!hasChildren(value)) return `${lead}${JSON.stringify(value)}\n`;
  const inner = `${indent}  `;
  if (Array.isArray(value)) return value.map((item, index) => formatNode(item, `${index === 0 ? lead : indent}- `, inner)).join("");
  // Punctuation sorts before digits, and digits before letters.
  const entries = sortBy(sortedEntries(value as Record<string, unknown>), ([key]) => naturalKey(key).replace(/[^\p{L}\d]/gu, " $&"));
  const parts = entries.map(([key, child], index) => {
    const start = index === 0 ? lead : indent;
    const label = `${key.includes("\n") ? start + JSON.stringify(key) : formatString(key, start, inner, Number.POSITIVE_INFINITY)}:`;
    if (!hasChildren(child)) return formatNode(child, `${label} `, inner);
    return `${label}\n${Array.isArray(child) ? formatNode(child, indent, indent) : formatNode(child, inner, inner)}`;
  });
  return parts.join("");
}

function hasChildren(value: unknown): boolean {
  return (Array.isArray(value) || isJSONObject(value)) && Object.values(value).some((child) => child !== undefined);
}

function formatString(text: string, lead: string, indent: string, width: number): string {
  const isMultiline = text.includes("\n");
  if (unprintable.test(text) || (isMultiline ? / $/m.test(text) : timeLike.test(text) || resolvePlain(text).tag !== "!!str"))
    return `${fold(
      `${lead}"`,
      Array.from(text, escapeCharacter)
        .join("")
        .split(/(?<=[^ ]) (?=.)/),
      indent,
      width,
    )}"`;
  if (isMultiline) {
    const chomping = /(^|\n)\n$/.test(text) ? "+" : text.endsWith("\n") ? "" : "-";
    return `${lead}|${/^[ \n]/.test(text) ? "2" : ""}${chomping}\n${text.replace(/\n$/, "").replace(/^(?=.)/gm, indent)}`;
  }
  const mark = indicators.test(text) ? "'" : "";
  return fold(lead + mark, text.replaceAll("'", `'${mark}`).split(/(?<=[^ ]) (?=[^ ])/), indent, width) + mark;
}

/** Breaks the line at the first space after `width`. */
function fold(lead: string, [first = "", ...words]: string[], indent: string, width: number): string {
  let done = "";
  let line = lead + first;
  for (const word of words) {
    if (line.length <= width) line += ` ${word}`;
    else {
      done += `${line}\n`;
      line = `${indent}${word.startsWith(" ") ? "\\" : ""}${word}`;
    }
  }
  return done + line;
}

function escapeCharacter(char: string): string {
  if (char in escapes) return `\\${escapes[char]}`;
  if (!unprintable.test(char)) return char;
  const hex = (char.codePointAt(0) ?? 0).toString(16).toUpperCase();
  return hex.length <= 2 ? `\\x${hex.padStart(2, "0")}` : hex.length <= 4 ? `\\u${hex.padStart(4, "0")}` : `\\U${hex.padStart(8, "0")}`;
}
