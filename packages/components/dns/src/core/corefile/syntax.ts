// The syntax of a Corefile: lines of words, each with an optional block in braces. Pure.
//
// Source: https://coredns.io/manual/configuration/

export interface Directive {
  readonly line: number;
  readonly words: readonly string[];
  readonly block?: readonly Directive[];
}

/** An error for which CoreDNS rejects the whole file. */
export class CorefileError extends Error {
  override readonly name = "CorefileError";
  constructor(
    readonly line: number,
    message: string,
  ) {
    super(message);
  }
}

/** Throws CorefileError. */
export function parseDirectives(text: string): Directive[] {
  type Draft = { line: number; words: string[]; block?: Draft[] };
  const root: Draft = { line: 1, words: [], block: [] };
  const open = [root];
  let current: Draft | undefined;
  let line = 1;
  for (const [token, quoted] of text.matchAll(/\n|#.*|"((?:\\.|[^"\\])*)"|[^\s#]+/g)) {
    if (token.startsWith("#")) continue;
    if (token === "\n") {
      // The keys of a server block may continue on the next line.
      if (open.length > 1 || current?.words.at(-1)?.endsWith(",") !== true) current = undefined;
    } else if (token === "{") {
      const owner = current ?? (open.length === 1 ? root.block?.at(-1) : undefined);
      if (owner === undefined || owner.block !== undefined) throw new CorefileError(line, 'unexpected "{"');
      owner.block = [];
      open.push(owner);
      current = undefined;
    } else if (token === "}") {
      if (open.pop() === root) throw new CorefileError(line, 'unexpected "}"');
      current = undefined;
    } else {
      if (quoted === undefined && token.startsWith('"')) throw new CorefileError(line, "the quotation mark is not closed");
      if (current === undefined) {
        current = { line, words: [] };
        open.at(-1)?.block?.push(current);
      }
      current.words.push(quoted?.replaceAll('\\"', '"') ?? token);
    }
    line += token.split("\n").length - 1;
  }
  if (open.length > 1) throw new CorefileError(open.at(-1)?.line ?? 1, 'the "{" of this line is not closed');
  return root.block ?? [];
}

/** In lower case, with the final dot. */
export const normalizeName = (name: string): string => `${name.toLowerCase().replace(/\.$/, "")}.`;

/** Both are normalized. */
export const isInZone = (name: string, zone: string): boolean => zone === "." || name === zone || name.endsWith(`.${zone}`);

/** The canonical form of an IP address. Undefined for anything else. */
export function parseAddress(text: string): string | undefined {
  if (/^(\d{1,3}\.){3}\d{1,3}$/.test(text)) return text.split(".").every((part) => Number(part) <= 255) ? text : undefined;
  return /^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]/`) ? new URL(`http://[${text}]/`).hostname.slice(1, -1) : undefined;
}

/** Gets what is valid for CoreDNS, and changes responses, but is not supported here. */
export type Refuse = (directive: Directive, message?: string) => void;
