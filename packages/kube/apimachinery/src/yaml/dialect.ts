// Where go-yaml v2 splits a text differently from the `yaml` package: plain scalars within brackets, and tabs.
import { lineAt } from "./decode-text.js";
import { YAMLError } from "./yaml-error.js";

/** The lexer's marks, which are no part of the text. A plain or block scalar follows the first. */
const [scalarMark, documentMark, flowErrorMark] = ["\x1f", "\x02", "\x18"];

/** Throws YAMLError for what only go-yaml refuses, such as `[:8080]` and `[a?b]`. */
export function* inGoDialect(text: string, lexemes: Iterable<string>): Generator<string> {
  const open: string[] = [];
  let [offset, previous, followsDash] = [0, "", false];
  /** The end of the last scalar that the lexer split into several lexemes. */
  let joinedEnd = -1;
  const fail = (problem: string): never => {
    throw new YAMLError(problem, lineAt(text, offset));
  };
  for (const lexeme of lexemes) {
    const isScalar = previous === scalarMark;
    const end = offset + (!isScalar && [scalarMark, documentMark, flowErrorMark].includes(lexeme) ? 0 : lexeme.length);
    if (end <= joinedEnd) {
      // Already passed on as part of that scalar.
    } else if (isScalar && open.length > 0) {
      if (lexeme.startsWith(":")) fail("did not find expected node content");
      if (lexeme.indexOf("?") > 0) fail(`did not find expected ',' or '${open.at(-1) === "[" ? "]" : "}"}'`);
      // Only a colon before white space ends a scalar.
      if (/^:[,\]}]/.test(text.slice(end, end + 2))) joinedEnd = end + 1;
      yield joinedEnd > end ? `${lexeme}:` : lexeme;
    } else if (isScalar) yield lexeme;
    else {
      if (lexeme === "[" || lexeme === "{") open.push(lexeme);
      if (lexeme === "]" || lexeme === "}") open.pop();
      if (lexeme === flowErrorMark) open.length = 0;
      if (lexeme === "-" && open.length > 0 && /[,\]}]/.test(text.charAt(end))) {
        joinedEnd = end;
        yield scalarMark;
      }
      const isTab = followsDash ? /^ *\t/.test(lexeme) : previous === "\n" && lexeme.startsWith("\t");
      if (isTab && open.length === 0) fail("found character that cannot start any token");
      yield lexeme;
    }
    followsDash = !isScalar && lexeme === "-";
    [offset, previous] = [end, lexeme];
  }
}
