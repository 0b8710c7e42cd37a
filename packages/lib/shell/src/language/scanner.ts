// Reads words: quotes, escapes, parameters and substitutions.
import { unescapeText } from "../utilities/utility.js";
import { IncompleteScriptError, ShellError, type Statement, type Word, type WordPart } from "./syntax.js";

export const literal = (text: string, isQuoted: boolean): WordPart => ({ type: "text", text, isQuoted });

export abstract class Scanner {
  protected position = 0;

  constructor(protected readonly source: string) {}

  /** Reads the commands of `$(...)` up to and including the closing parenthesis. */
  protected abstract substitution(): Statement;
  protected abstract parseNested(script: string): Statement;

  protected get isAtEnd(): boolean {
    return this.position >= this.source.length;
  }

  /** `pattern` is sticky. */
  protected peek(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.position;
    return pattern.exec(this.source)?.[0];
  }

  protected take(pattern: RegExp): string | undefined {
    const text = this.peek(pattern);
    this.position += text?.length ?? 0;
    return text;
  }

  protected word(): Word {
    if (this.take(/<\(/y)) return [{ type: "process", body: this.substitution(), isQuoted: true }];
    const home: Word = this.take(/~(?=[/\s]|$)/y) ? [{ type: "parameter", name: "HOME", isQuoted: true }] : [];
    return [...home, ...this.partsUntil(/[ \t\n;&|()<>]/y, false)];
  }

  /** `escapable` matches the escapes that count in quoted text. */
  protected partsUntil(end: RegExp, isQuoted: boolean, escapable = /\\[$`"\\]/y): WordPart[] {
    const parts: WordPart[] = [];
    while (!this.isAtEnd && this.peek(end) === undefined) {
      if (this.peek(/\\\n?$/y)) throw new IncompleteScriptError("another line");
      if (this.take(/\\\n/y)) continue;
      const escaped = this.take(isQuoted ? escapable : /\\./sy);
      if (escaped !== undefined) parts.push(literal(escaped.slice(1), true));
      else if (!isQuoted && this.take(/'/y)) parts.push(this.#closedBy("'", literal(this.take(/[^']*/y) ?? "", true)));
      else if (!isQuoted && this.take(/\$'/y)) parts.push(this.#closedBy("'", literal(unescapeText(this.take(/[^']*/y) ?? ""), true)));
      else if (!isQuoted && this.take(/""/y)) parts.push(literal("", true));
      else if (!isQuoted && this.take(/"/y)) for (const part of this.#closedBy('"', this.partsUntil(/"/y, true))) parts.push(part);
      else parts.push(this.#expansion(isQuoted) ?? literal(this.take(/[\w./:=-]+|./sy) ?? "", isQuoted));
    }
    return parts;
  }

  #closedBy<T>(closing: string, value: T): T {
    if (this.isAtEnd) throw new IncompleteScriptError(closing);
    if (!this.source.startsWith(closing, this.position)) throw new ShellError(`Syntax error: missing ${closing}`);
    this.position += closing.length;
    return value;
  }

  #expansion(isQuoted: boolean): WordPart | undefined {
    if (this.take(/\$\(\(/y)) return { type: "arithmetic", expression: this.#closedBy("))", this.#balanced()), isQuoted };
    if (this.take(/\$\(/y)) return { type: "command", body: this.substitution(), isQuoted };
    if (this.take(/`/y)) return { type: "command", body: this.parseNested(this.#closedBy("`", this.take(/[^`]*/y) ?? "")), isQuoted };
    if (this.take(/\$\{/y)) return this.#closedBy("}", this.#parameter(isQuoted));
    const name = this.take(/\$([A-Za-z_]\w*|[\d?#@*!$])/y)?.slice(1);
    return name === undefined ? undefined : { type: "parameter", name, isQuoted };
  }

  #balanced(): Word {
    const parts = this.partsUntil(/[()]/y, true);
    if (!this.take(/\(/y)) return parts;
    return [...parts, literal("(", true), ...this.#closedBy(")", this.#balanced()), literal(")", true), ...this.#balanced()];
  }

  #parameter(isQuoted: boolean): WordPart {
    const isLength = this.take(/#(?=\w)/y) !== undefined;
    const name = this.take(/\w+|[?#@*!$]/y);
    const operator = isLength ? "length" : this.take(/:?[-+=?]|##?|%%?|(?=\})/y);
    if (name === undefined || operator === undefined) throw new ShellError("Bad substitution");
    return { type: "parameter", name, operator, operand: this.partsUntil(/\}/y, false), isQuoted };
  }
}
