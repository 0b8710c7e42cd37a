// The syntax tree of a YAML text, with a limit on nesting. The library has none, and needs seconds to exhaust its stack on a deep text.
import type { CST, Parser } from "yaml";
import { lineAt } from "./decode-text.js";
import { inGoDialect } from "./dialect.js";
import { YAMLError } from "./yaml-error.js";

/** Nesting beyond this is refused, as it is in JSON. */
export const depthMax = 1_000;
/** The parser's stack also holds the document and a scalar. */
const stackMax = depthMax + 2;

/** Throws YAMLError as soon as the nesting is too deep. */
export function* tokensOf(text: string, lexemes: Iterable<string>, parser: Parser): Generator<CST.Token> {
  for (const lexeme of inGoDialect(text, lexemes)) {
    yield* parser.next(lexeme);
    if (parser.stack.length > stackMax) throw new YAMLError(`exceeded max depth of ${depthMax}`, lineAt(text, parser.offset));
  }
  yield* parser.end();
}
