// go-yaml ignores the indentation within quotes and brackets, and published manifests rely on that. The `yaml` package has no option for it.
import type { Document } from "yaml";
import { tokensOf } from "./tokens.js";

type Library = typeof import("yaml");
const states = ["parseQuotedScalar", "parseFlowCollection"] as const;
/** Private members of the package's lexer. `indentNext` is the least indentation that it accepts. */
type LexerInternals = { indentNext: number } & Record<(typeof states)[number], () => Generator<string, unknown>>;

/** Undefined if the text has another error. */
export function parseUnindented(
  library: Library,
  text: string,
  options: Parameters<Library["parseAllDocuments"]>[1],
): Document.Parsed[] | undefined {
  const [lexer, parser] = [new library.Lexer(), new library.Parser()];
  const internals = lexer as unknown as LexerInternals;
  for (const state of states) {
    const strict = internals[state].bind(lexer);
    internals[state] = function* () {
      const { indentNext } = internals;
      internals.indentNext = 0;
      const next = yield* strict();
      internals.indentNext = indentNext;
      return next;
    };
  }
  const documents = [...new library.Composer(options).compose(tokensOf(text, lexer, parser))];
  return documents.some(({ errors }) => errors.length > 0) ? undefined : documents;
}
