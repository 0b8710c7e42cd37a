// JavaScript regular expressions that users write.

/** An escape with braces, any other escape, what may be a quantifier, or a brace. */
const token = /\\[pPu]\{[^}]*\}|\\.|\{[, ]*\d[\d, ]*\}|[{}]/gs;
/** Literal in every dialect: braces that are no quantifier, and escaped punctuation other than GNU's anchors. */
const literal = /^(?:[{}]|\\[ !"#%&,\-:;=@_~])$/;

/**
 * Compiles with the flag `u`. Without it, JavaScript reads the syntax of other dialects, such as `\A` or `\x{45}`, as plain characters.
 * Throws Error for an invalid pattern.
 */
export function parseRegExp(pattern: string, flags = ""): RegExp {
  const posixClass = /\[:\^?[a-z]+:\]/.exec(pattern.replace(/\\./gs, "_"));
  if (posixClass !== null) throw new Error(`a JavaScript regular expression has no ${posixClass[0]}`);
  const source = pattern.replace(token, (text) => (literal.test(text) ? `\\x${text.charCodeAt(text.length - 1).toString(16)}` : text));
  return new RegExp(source, `${flags}u`);
}
