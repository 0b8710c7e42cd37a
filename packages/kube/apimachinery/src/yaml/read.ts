// YAML as Kubernetes reads it: the one way from text that people wrote to JSON data.
//
// The `yaml` package finds the structure; what scalars, keys, merges and aliases mean is decided here, by YAML 1.1 as go-yaml v2 has it.
// R1. The result is JSON data: own objects and arrays, no shared nodes, no dates.
// R2. Aliases may not make a small text large (see aliasedShareMax); nesting ends at depthMax.
// Source: go-yaml v2 (decode.go), sigs.k8s.io/yaml.

import { formatGoFloat } from "@lenj/base";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { Alias, Document, Node, Pair, Scalar, YAMLMap } from "yaml";
import { isSchemaError } from "../schema/errors.js";
import { parseExactJSON } from "../schema/exact-json.js";
import { findDuplicateKeys } from "../schema/json-text.js";
import { setKey } from "../schema/values.js";
import { decodeText, lineAt } from "./decode-text.js";
import loadYAMLLibrary from "./library.cjs";
import { resolvePlain } from "./scalar.js";
import { syntaxError } from "./syntax-error.js";
import { depthMax, tokensOf } from "./tokens.js";
import { lexUnindented } from "./unindented.js";
import { YAMLError } from "./yaml-error.js";

export interface YAMLDocument {
  readonly value: unknown;
  /** `line 5: key "image" already set in map`: what a strict reader refuses; the later value counts. */
  readonly duplicates: readonly string[];
  /** Where the document's content begins, counted from 1. */
  readonly line: number;
}

export interface YAMLOptions {
  /** Integers beyond 2^53 that fit 64 bits become bigints. Default false: they become the nearest double. */
  readonly exactIntegers?: boolean;
  /**
   * Reads as go-yaml v3 does into fields of type string: every scalar and key but null stays the text that was typed, and a mapping's
   * own keys override merged ones wherever they stand. Default false.
   */
  readonly asTyped?: boolean;
}

/** Duplicate keys that are told of each document. */
const duplicatesMax = 100;

type Library = typeof import("yaml");

/**
 * The one document of a file or request; null for a text without any. Throws YAMLError for what is no YAML, and for a second document:
 * a reader of one object would lose the rest silently.
 */
export function parseYAML(input: Uint8Array | string, options: YAMLOptions = {}): YAMLDocument {
  return onlyDocument(parseYAMLDocuments(input, options));
}

/** What parseYAML() makes of a text with these documents. */
export function onlyDocument([first, second]: readonly YAMLDocument[]): YAMLDocument {
  if (second !== undefined)
    throw new YAMLError("a second document begins here, but only one is allowed: send or save each separately", second.line);
  return first ?? { value: null, duplicates: [], line: 1 };
}

/** Unlike the library, go-yaml needs no space between a closing quote or bracket and a comment. */
function compose(
  library: Library,
  text: string,
  lexemes: Iterable<string>,
  composer = new library.Composer(syntaxOnly),
): Document.Parsed[] {
  const documents = [...composer.compose(tokensOf(text, lexemes, new library.Parser()))];
  for (const document of documents)
    document.errors = document.errors.filter(({ code, pos }) => code !== "MISSING_CHAR" || text[pos[0]] !== "#");
  return documents;
}

/** Undefined if the text has another error. */
function parseUnindented(library: Library, text: string): Document.Parsed[] | undefined {
  const documents = compose(library, text, lexUnindented(library, text));
  return documents.some(({ errors }) => errors.length > 0) ? undefined : documents;
}

/** All documents of the text that hold something, in order. Throws YAMLError. */
export function parseYAMLDocuments(
  input: Uint8Array | string,
  { exactIntegers = false, asTyped = false }: YAMLOptions = {},
): YAMLDocument[] {
  const decoded = typeof input === "string" ? input.replace(/^\ufeff/, "") : decodeText(input);
  // All three ends of lines are one to YAML 1.1; the library knows two.
  const text = decoded.includes("\r") ? decoded.replace(/\r\n?/g, "\n") : decoded;
  // JSON is YAML; its own parser is quicker and spares a process the YAML library.
  const json = asTyped ? undefined : readJSON(text, exactIntegers);
  if (json !== undefined) return [json];
  const library = loadYAMLLibrary();
  try {
    const composer = new library.Composer(syntaxOnly);
    const documents = compose(library, text, new library.Lexer().lex(text), composer);
    // Directives alone make no document, and their problems lie with the stream.
    const stream = documents.length === 0 ? composer.streamInfo() : undefined;
    const stray = stream?.errors[0] ?? stream?.warnings[0];
    if (stray !== undefined) throw syntaxError(stray, text);
    const mayBeUnindented = documents.some(({ errors }) => errors.some(({ code }) => code === "MISSING_CHAR" || code === "BAD_INDENT"));
    return ((mayBeUnindented && parseUnindented(library, text)) || documents).flatMap((document) => {
      const [problem] = document.errors;
      if (problem !== undefined) throw syntaxError(problem, text);
      if (document.directives.yaml.explicit === true && document.directives.yaml.version !== "1.1") {
        throw new YAMLError("found incompatible YAML document");
      }
      const read = new DocumentReader(text, library, exactIntegers, asTyped).read(document.contents);
      return read === undefined || read.value === null ? [] : [read];
    });
  } catch (error) {
    if (error instanceof RangeError) throw new YAMLError(`exceeded max depth of ${depthMax}`, undefined, { cause: error });
    throw error;
  }
}

/** Only structure: every scalar stays the text it is, and no tag means anything yet. */
const syntaxOnly = {
  version: "1.1",
  schema: "failsafe",
  uniqueKeys: false,
  resolveKnownTags: false,
  prettyErrors: false,
  logLevel: "silent",
} as const;

/** Undefined unless the text is a JSON object or array without duplicate keys. Throws YAMLError if it is too deep. */
export function readJSON(text: string, exactIntegers: boolean): YAMLDocument | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined;
  try {
    const value: unknown = exactIntegers ? parseExactJSON(text) : JSON.parse(text);
    return findDuplicateKeys(text).length > 0 ? undefined : { value, duplicates: [], line: 1 };
  } catch (error) {
    if (isSchemaError(error, "TOO_DEEP")) throw new YAMLError(error.message, undefined, { cause: error });
    // A flow mapping, or broken: the YAML parser says which.
    return undefined;
  }
}

class DocumentReader {
  readonly #text: string;
  readonly #library: Library;
  readonly #targets = new Map<Alias, Node>();
  readonly #duplicates: string[] = [];
  readonly #open = new Set<Alias>();
  #nodes = 0;
  #aliased = 0;
  #depth = 0;

  constructor(
    text: string,
    library: Library,
    private readonly exactIntegers: boolean,
    private readonly asTyped: boolean,
  ) {
    this.#text = text;
    this.#library = library;
  }

  read(root: Node | null): YAMLDocument | undefined {
    if (root === null) return undefined;
    this.#bindAliases(root, new Map());
    const value = this.#value(root);
    return { value, duplicates: this.#duplicates, line: this.#lineOf(root) };
  }

  /** An alias means the last node so named before it, wherever it is read from. */
  #bindAliases(node: unknown, anchors: Map<string, Node>): void {
    const { isAlias, isCollection, isNode, isPair } = this.#library;
    if (isPair(node)) {
      this.#bindAliases(node.key, anchors);
      this.#bindAliases(node.value, anchors);
    } else if (isAlias(node)) {
      const target = anchors.get(node.source);
      if (target === undefined) throw new YAMLError(`unknown anchor '${node.source}' referenced`, this.#lineOf(node));
      this.#targets.set(node, target);
    } else if (isNode(node)) {
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      if (isCollection(node)) for (const item of node.items) this.#bindAliases(item, anchors);
    }
  }

  #value(node: Node | null): unknown {
    this.#nodes++;
    if (this.#open.size > 0) this.#aliased++;
    if (this.#aliased > 100 && this.#nodes > 1000 && this.#aliased / this.#nodes > aliasedShareMax(this.#nodes)) {
      throw new YAMLError("document contains excessive aliasing");
    }
    if (node === null) return null;
    const { isAlias, isScalar, isSeq } = this.#library;
    if (isAlias(node)) return this.#alias(node, () => this.#value(this.#targets.get(node) as Node));
    if (isScalar(node)) return this.#scalar(node);
    if (++this.#depth > depthMax) throw new YAMLError(`exceeded max depth of ${depthMax}`, this.#lineOf(node));
    const value = isSeq(node) ? node.items.map((item) => this.#value(item as Node)) : this.#mapping(node as YAMLMap, new Map());
    this.#depth--;
    return value;
  }

  #alias<T>(alias: Alias, read: () => T): T {
    if (this.#open.has(alias)) throw new YAMLError(`anchor '${alias.source}' value contains itself`, this.#lineOf(alias));
    this.#open.add(alias);
    const value = read();
    this.#open.delete(alias);
    return value;
  }

  /** `seen` holds the keys as a strict reader compares them: 1 and "1" are two keys there, and one in the result. */
  #mapping(node: YAMLMap, seen: Map<unknown, true>, out: Record<string, unknown> = {}): Record<string, unknown> {
    const pairs = node.items as Pair<Node | null, Node | null>[];
    if (this.asTyped) for (const { key, value } of pairs) if (isMergeKey(key)) this.#merge(value, seen, out);
    for (const pair of pairs) {
      if (isMergeKey(pair.key)) {
        if (!this.asTyped) this.#merge(pair.value, seen, out);
        continue;
      }
      const key = this.#value(pair.key);
      const name = this.#keyName(key, pair.key);
      const value = this.#value(pair.value);
      if (seen.has(key) && this.#duplicates.length < duplicatesMax) {
        this.#duplicates.push(`line ${this.#lineOf(pair.value ?? pair.key)}: key ${JSON.stringify(key)} already set in map`);
      }
      seen.set(key, true);
      setKey(out, name, value);
    }
    return out;
  }

  #merge(source: Node | null, seen: Map<unknown, true>, out: Record<string, unknown>): void {
    const { isAlias, isMap, isSeq } = this.#library;
    // Of several mappings the earlier wins, so it is read last.
    const parts = isSeq(source) ? ([...source.items].reverse() as Node[]) : [source];
    for (const part of parts) {
      const target = isAlias(part) ? this.#targets.get(part) : part;
      if (!isMap(target)) throw new YAMLError("map merge requires map or sequence of maps as the value", this.#lineOf(part));
      const read = (): unknown => this.#mapping(target as YAMLMap, this.asTyped ? new Map() : seen, out);
      if (isAlias(part)) this.#alias(part, read);
      else read();
    }
  }

  #scalar(node: Scalar): unknown {
    const text = this.#textOf(node);
    const tag = node.tag?.replace(/^tag:yaml\.org,2002:/, "!!");
    if (tag === undefined) return node.type === "PLAIN" ? this.#plain(text, node) : text;
    if (tag === "!!binary") return decodeUTF8(decodeBase64(text));
    if (!knownTags.has(tag) || tag === "!!str" || (this.asTyped && tag !== "!!null")) return text;
    const resolved = resolvePlain(text, this.exactIntegers);
    const isWider = tag === "!!float" && resolved.tag === "!!int";
    if (resolved.tag !== tag && !isWider) throw new YAMLError(`cannot decode ${resolved.tag} \`${text}\` as a ${tag}`, this.#lineOf(node));
    return resolved.value;
  }

  /** A block text that the file's end cuts has no last line break; the library adds one. */
  #textOf(node: Scalar): string {
    const text = String(node.value ?? "");
    const isCut = node.type?.startsWith("BLOCK_") === true && node.range?.[1] === this.#text.length && !this.#text.endsWith("\n");
    return isCut && text.endsWith("\n") ? text.slice(0, -1) : text;
  }

  #plain(text: string, node: Scalar): unknown {
    const { value } = resolvePlain(text, this.exactIntegers);
    if (this.asTyped) return value === null ? null : text;
    if (typeof value === "number" && !Number.isFinite(value)) {
      throw new YAMLError(`unsupported value: ${Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf"}`, this.#lineOf(node));
    }
    return value;
  }

  #keyName(key: unknown, node: Node | null): string {
    if (typeof key === "string") return key;
    if (typeof key === "boolean" || typeof key === "bigint") return String(key);
    if (typeof key === "number") return Number.isInteger(key) && !isFloatText(node) ? integerText(key) : floatText(key);
    throw new YAMLError(
      key === null ? "a key is missing before ':'" : "invalid map key: must be a string, number or boolean",
      this.#lineOf(node),
    );
  }

  #lineOf(node: unknown): number {
    const [start = 0] = (node as Node | null)?.range ?? [];
    return lineAt(this.#text, start);
  }
}

const knownTags: ReadonlySet<string> = new Set(["!!str", "!!bool", "!!int", "!!float", "!!null"]);

/** How much of all nodes may come from aliases: nearly all in small documents, a tenth in very large ones. Source: go-yaml decode.go. */
function aliasedShareMax(nodes: number): number {
  const low = 400_000;
  const high = 4_000_000;
  if (nodes <= low) return 0.99;
  return nodes >= high ? 0.1 : 0.99 - (0.89 * (nodes - low)) / (high - low);
}

function isMergeKey(key: Node | null): boolean {
  const scalar = key as Scalar | null;
  return scalar?.value === "<<" && (scalar.type === "PLAIN" || scalar.tag === "tag:yaml.org,2002:merge");
}

function isFloatText(node: Node | null): boolean {
  return resolvePlain(String((node as Scalar | null)?.value)).tag === "!!float";
}

function integerText(value: number): string {
  return Number.isSafeInteger(value) ? String(value) : BigInt(value).toString();
}

/** As upstream names a key that is a float: the shortest text of 32-bit precision, with an exponent from a million on. */
function floatText(value: number): string {
  const single = Math.fround(value);
  if (!Number.isFinite(single)) return single > 0 ? ".inf" : "-.inf";
  let digits = 1;
  while (digits < 9 && Math.fround(Number(single.toPrecision(digits))) !== single) digits++;
  return formatGoFloat(Number(single.toPrecision(digits)));
}
