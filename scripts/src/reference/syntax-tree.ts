// Syntax trees of Go and Python files. The parsers are JavaScript, so the reference needs neither language's toolchain.
import { readFileSync } from "node:fs";
import type { parser as goParser } from "@lezer/go";

type Parser = typeof goParser;
type SyntaxNode = ReturnType<Parser["parse"]>["topNode"];

export interface Syntax {
  /** The name of the grammar's rule. */
  readonly kind: string;
  readonly text: string;
  /** The text before the last child, which is the body of a function or class. */
  readonly header: string;
  readonly firstLine: number;
  readonly lastLine: number;
  readonly children: readonly Syntax[];
}

/**
 * Returns the top-level nodes. The grammars reject a few valid statements and skip them, which matters only if a declaration is lost.
 * So this throws if a line that matches `declaration` was not parsed as one.
 */
export function parseFile(parser: Parser, path: string, declaration: RegExp): readonly Syntax[] {
  const source = readFileSync(path, "utf8");
  const lines = source.split("\n");
  const lineAt = lines.flatMap((line, index) => new Array<number>(line.length + 1).fill(index));
  const convert = (node: SyntaxNode): Syntax => {
    const children: Syntax[] = [];
    for (let child = node.firstChild; child !== null; child = child.nextSibling) children.push(convert(child));
    return {
      kind: node.name,
      text: source.slice(node.from, node.to),
      header: source.slice(node.from, node.lastChild?.from).trimEnd(),
      firstLine: lineAt[node.from] ?? 0,
      lastLine: lineAt[node.to] ?? 0,
      children,
    };
  };
  const { children } = convert(parser.parse(source).topNode);
  const parsed = new Set(children.flatMap(firstLinesOf));
  const lost = lines.findIndex((line, index) => declaration.test(line) && !parsed.has(index));
  if (lost >= 0)
    throw new Error(`${path}:${lost + 1}: cannot parse this declaration for the reference. Simplify the statements before it.`);
  return children;
}

const firstLinesOf = ({ kind, firstLine, children }: Syntax): number[] =>
  kind === "Block" ? [] : [...(/(?:Decl|Definition)$/.test(kind) ? [firstLine] : []), ...children.flatMap(firstLinesOf)];

export const childOf = (node: Syntax | undefined, kind: string): Syntax | undefined => node?.children.find((child) => child.kind === kind);
