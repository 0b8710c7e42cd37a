// YAML files of Lenj's own commands. Unlike manifests, they need not fail in upstream's words.
import { lineAt } from "./decode-text.js";
import { parseYAMLDocuments, type YAMLDocument, type YAMLOptions } from "./read.js";
import { YAMLError } from "./yaml-error.js";

/** What editors show as a space, where YAML needs a real one: in the indentation, and after a dash or a key. */
const falseSpace = /^[ -]*(?:["']?[\w./-]+["']?: *)?([\u00a0\u2000-\u200b\u202f\u3000])/m;

/** The scalars whose text differs from that of their value, by their mapping or list. */
const spellings = new WeakMap<object, Map<string, string>>();

/** Like parseYAMLDocuments(), but an error names what copying from a web page or an editor's setting has left in the text. */
export function parseUserFile(input: string, options: Pick<YAMLOptions, "asTyped"> = {}): YAMLDocument[] {
  const text = input.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
  const fence = /^```/m.exec(text);
  if (fence !== null) throw new YAMLError("found a Markdown code fence (```): remove the line", lineAt(text, fence.index));
  const space = falseSpace.exec(text);
  if (space !== null) {
    const code = space[1]?.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
    const name = code === "00A0" ? "no-break space" : "special space";
    throw new YAMLError(`found a ${name} (U+${code}): replace it with an ordinary space`, lineAt(text, space.index));
  }
  try {
    const typed = parseYAMLDocuments(text, { asTyped: true });
    if (options.asTyped) return typed;
    const documents = parseYAMLDocuments(text);
    for (const [index, { value }] of documents.entries()) recordSpellings(value, typed[index]?.value);
    return documents;
  } catch (error) {
    const { line = 0 } = error as YAMLError;
    if (!/^[ -]*\t/.test(text.split("\n")[line - 1] ?? "")) throw error;
    throw new YAMLError("found a tab in the indentation: indent with spaces", line, { cause: error });
  }
}

function recordSpellings(value: unknown, typed: unknown): void {
  if (typeof value !== "object" || value === null) return;
  for (const [key, item] of Object.entries(value)) {
    const text: unknown = Object(typed)[key];
    if (typeof text === "string" && text !== String(item)) spellings.set(value, (spellings.get(value) ?? new Map()).set(key, text));
    else recordSpellings(item, text);
  }
}

/** The text of a scalar in a mapping or list of parseUserFile(), as it was typed: "1.10" for the number 1.1. */
export const typedTextOf = (parent: object, key: string | number): string =>
  spellings.get(parent)?.get(String(key)) ?? String(Object(parent)[key]);
