// Changes JavaScript or TypeScript at places that a parser has found.
import { parse } from "@babel/parser";
import type { Node } from "@babel/types";

/** Replaces the characters from `start` up to `end`. */
export type Edit = readonly [start: number, end: number, text: string];

export const replacing = (node: Node, text: string): Edit => [node.start ?? 0, node.end ?? 0, text];
export const before = (node: Node, text: string): Edit => [node.start ?? 0, node.start ?? 0, text];

/** `editOf` sees every node. Edits must not overlap. */
export function editSource(source: string, language: "js" | "ts" | "d.ts", editOf: (node: Node) => Edit | undefined): string {
  const plugins = language === "js" ? [] : [["typescript", { dts: language === "d.ts" }] as ["typescript", { dts: boolean }]];
  const waiting: unknown[] = [parse(source, { sourceType: "module", plugins, attachComment: false, errorRecovery: true }).program];
  const edits: Edit[] = [];
  while (waiting.length > 0) {
    const value = waiting.pop();
    if (Array.isArray(value)) for (const item of value) waiting.push(item);
    if (typeof value !== "object" || value === null || !("type" in value)) continue;
    const edit = editOf(value as Node);
    if (edit !== undefined) edits.push(edit);
    for (const child of Object.values(value)) if (typeof child === "object") waiting.push(child);
  }
  edits.sort(([left], [right]) => left - right);
  const parts = edits.map(([start, , text], index) => source.slice(edits[index - 1]?.[1] ?? 0, start) + text);
  return parts.join("") + source.slice(edits.at(-1)?.[1] ?? 0);
}
