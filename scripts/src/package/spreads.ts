// In Node.js 20, a literal that starts with a spread and adds a property, such as `{ ...options, signal }`, gets a new hidden class every
// time it runs. That costs the API server and the store 8% of the CPU time of a write. Literals that start otherwise share their classes.
import { before, editSource } from "../edit-source.js";

/** For a bundle's banner. The minifier would remove `...null`. */
export const spreadsBanner = "const __nothing=null;";

/** Starts such literals with a spread that adds no property. */
export function withStableSpreads(code: string): string {
  if (!/\{\s*\.\.\./.test(code)) return code;
  return editSource(code, "js", (node) => {
    const [first, second] = node.type === "ObjectExpression" ? node.properties : [];
    return first?.type === "SpreadElement" && second !== undefined ? before(first, "...__nothing, ") : undefined;
  });
}
