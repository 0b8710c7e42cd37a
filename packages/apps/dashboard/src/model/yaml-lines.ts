// Finds the line of a field in a YAML text. Pure.
import { isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from "yaml";
import type { Path } from "./schema-check.js";

/**
 * Returns a function of a document's first line and a path in that document. Lines count from 1.
 * A path that leads through an alias or a merge key gives the line of its last step before that.
 */
export function createLineFinder(text: string): (documentLine: number, path: Path) => number {
  const lineCounter = new LineCounter();
  const documents = [...parseAllDocuments(text, { lineCounter, schema: "failsafe", uniqueKeys: false, prettyErrors: false })];
  return (documentLine, path) => {
    const start = lineCounter.lineStarts[documentLine - 1] ?? 0;
    let node: unknown = documents.find(({ contents }) => contents !== null && contents.range[1] > start)?.contents;
    let line = documentLine;
    for (const step of path) {
      const pair = isMap(node) ? node.items.findLast(({ key }) => isScalar(key) && key.value === step) : undefined;
      node = isSeq(node) ? node.items[Number(step)] : pair?.value;
      const marked = pair?.key ?? node;
      if (isNode(marked) && marked.range) line = lineCounter.linePos(marked.range[0]).line;
    }
    return line;
  };
}
