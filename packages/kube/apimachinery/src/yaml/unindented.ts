// go-yaml ignores the indentation within quotes and brackets, and published manifests rely on that. The `yaml` package has no option for it,
// but it demands no indentation of the value that begins a text. So a new lexer starts at each such value.
type Library = typeof import("yaml");

const openers: readonly unknown[] = ["flow-seq-start", "flow-map-start"];
const closers: readonly unknown[] = ["flow-seq-end", "flow-map-end"];
const quoted: readonly unknown[] = ["single-quoted-scalar", "double-quoted-scalar"];

/** The lexemes of `text`, as the package's parser takes them. */
export function* lexUnindented(library: Library, text: string): Generator<string> {
  let rest = yield* lexToValue(library, text, false);
  while (rest !== "") rest = yield* lexToValue(library, rest, true);
}

/** Returns the text from the next value in quotes or brackets on. `isContinued`: it begins with such a value, within a document. */
function* lexToValue({ CST, Lexer }: Library, text: string, isContinued: boolean): Generator<string, string> {
  let [offset, depth, isScalar] = [0, 0, false];
  /** What may still turn out to be a key. A new lexer would not know its indentation. */
  let held: { readonly offset: number; readonly lexemes: string[] } | undefined;
  for (const lexeme of new Lexer().lex(text)) {
    const type: string | null = isScalar ? null : CST.tokenType(lexeme);
    isScalar = type === "scalar";
    if (type === "doc-mode" && isContinued && offset === 0) continue;
    if (type === "newline" && held !== undefined) return text.slice(held.offset);
    if (depth === 0 && offset > 0 && (openers.includes(type) || quoted.includes(type))) held ??= { offset, lexemes: [] };
    if (openers.includes(type)) depth += 1;
    if (closers.includes(type) && depth > 0) depth -= 1;
    if (type === "flow-error-end") depth = 0;
    // These three are marks, not parts of the text.
    if (type !== "doc-mode" && type !== "scalar" && type !== "flow-error-end") offset += lexeme.length;
    if (held === undefined) yield lexeme;
    else held.lexemes.push(lexeme);
    if (type === "map-value-ind" && depth === 0) {
      yield* held?.lexemes ?? [];
      held = undefined;
    }
  }
  yield* held?.lexemes ?? [];
  return "";
}
