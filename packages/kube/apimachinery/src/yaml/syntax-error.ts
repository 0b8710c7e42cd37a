// The parser's complaints in the words that users of Kubernetes know and search for.
import type { YAMLParseError, YAMLWarning } from "yaml";
import { lineAt } from "./decode-text.js";
import { YAMLError } from "./yaml-error.js";

const problems: readonly (readonly [code: string, message: RegExp, problem: string])[] = [
  ["TAB_AS_INDENT", /./, "found character that cannot start any token"],
  ["BAD_SCALAR_START", /./, "found character that cannot start any token"],
  ["BLOCK_AS_IMPLICIT_KEY", /./, "mapping values are not allowed in this context"],
  ["MULTILINE_IMPLICIT_KEY", /./, "mapping values are not allowed in this context"],
  ["BAD_DQ_ESCAPE", /./, "found unknown escape character"],
  ["MISSING_CHAR", /^Missing closing/, "found unexpected end of stream"],
  ["MISSING_CHAR", /followed by map values/, "could not find expected ':'"],
  ["BAD_INDENT", /Flow sequence/, "did not find expected ',' or ']'"],
  ["BAD_INDENT", /Flow map/, "did not find expected ',' or '}'"],
  ["BAD_INDENT", /mapping items/, "did not find expected key"],
  ["BAD_INDENT", /sequence items/, "did not find expected '-' indicator"],
  // The library reports its own exhausted stack so.
  ["RESOURCE_EXHAUSTION", /./, "exceeded max depth"],
  ["UNEXPECTED_TOKEN", /at node end/, "did not find expected key"],
];

export function syntaxError(error: YAMLParseError | YAMLWarning, text: string): YAMLError {
  const known = problems.find(([code, message]) => code === error.code && message.test(error.message));
  return new YAMLError(known?.[2] ?? error.message, lineAt(text, error.pos[0]), { cause: error });
}
