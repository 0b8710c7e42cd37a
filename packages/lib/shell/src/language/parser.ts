// Parses scripts by recursive descent.
import { literal, Scanner } from "./scanner.js";
import { IncompleteScriptError, type Redirection, ShellError, type Statement, type Word } from "./syntax.js";

const keyword = /(if|then|elif|else|fi|while|until|for|in|do|done|case|esac|[{}!]|\[\[|\]\])(?=[\s;&|()<>]|$)|[()]|;;/y;
const redirectionStart = /&(?=>)|\d?(?=>|<(?!\())/y;
const closingKeywords: readonly string[] = ["then", "elif", "else", "fi", "do", "done", "esac", ";;", "}", ")"];

/** Throws ShellError. */
export function parseScript(script: string): Statement {
  return new Parser(script.replace(/^\uFEFF/, "").replaceAll("\r\n", "\n")).script();
}

class Parser extends Scanner {
  readonly #hereDocuments: Redirection[] = [];

  script(): Statement {
    const body = this.#list();
    if (!this.isAtEnd) throw this.#unexpected("a command");
    this.#readHereDocuments();
    return body;
  }

  protected substitution(): Statement {
    return this.#listUntil(")");
  }

  protected parseNested(script: string): Statement {
    return parseScript(script);
  }

  #token(pattern: RegExp): string | undefined {
    this.#skipBlanks();
    return this.take(pattern);
  }

  #skipBlanks(): void {
    this.take(/([ \t]|\\\n(?!$))*(#.*)?/y);
  }

  #skipLines(): void {
    while (this.#token(/\n/y)) this.#readHereDocuments();
  }

  #accept(word: string): boolean {
    this.#skipBlanks();
    return this.peek(keyword) === word && this.take(keyword) !== undefined;
  }

  #expect(word: string): void {
    this.#skipLines();
    if (!this.#accept(word)) throw this.#unexpected(`"${word}"`);
  }

  #unexpected(expected: string): ShellError {
    if (this.isAtEnd) return new IncompleteScriptError(expected);
    const line = this.source.slice(0, this.position).split("\n").length;
    return new ShellError(`${line}: Syntax error: ${JSON.stringify(this.peek(/\w+|./sy))} unexpected (expecting ${expected})`);
  }

  #list(): Statement {
    const statements: Statement[] = [];
    for (this.#skipLines(); !this.isAtEnd && !closingKeywords.includes(this.peek(keyword) ?? ""); this.#skipLines()) {
      const body = this.#chain(/&&|\|\|/y, () => this.#pipeline());
      const separator = this.#token(/(?=;;)|[;&]|(?=[\n)}]|$)/y);
      if (this.peek(/\(\)/y)) throw new ShellError("This shell does not support functions");
      if (separator === undefined) throw this.#unexpected('";"');
      statements.push(separator === "&" ? { type: "background", body } : body);
    }
    return { type: "list", statements };
  }

  #listUntil(closing: string): Statement {
    const body = this.#list();
    this.#expect(closing);
    return body;
  }

  #chain(operators: RegExp, operand: () => Statement): Statement {
    let left = operand();
    for (let type = this.#token(operators); type !== undefined; type = this.#token(operators)) {
      this.#skipLines();
      left = { type: type as "&&" | "||" | "|", left, right: operand() };
    }
    return left;
  }

  #pipeline(): Statement {
    return this.#accept("!") ? { type: "not", body: this.#pipeline() } : this.#chain(/\|(?!\|)/y, () => this.#command());
  }

  #command(): Statement {
    const redirections: Redirection[] = [];
    const body = this.#compound() ?? this.#simple(redirections);
    this.#readRedirections(redirections);
    return redirections.length === 0 ? body : { type: "redirected", body, redirections };
  }

  #compound(): Statement | undefined {
    if (this.#accept("(")) return { type: "subshell", body: this.#listUntil(")") };
    if (this.#accept("{")) return this.#listUntil("}");
    if (this.#accept("[[")) return this.#conditionUntil("]]");
    if (this.#accept("if")) return this.#if();
    if (this.#accept("for")) return this.#for();
    if (this.#accept("case")) return this.#case();
    const type = (["while", "until"] as const).find((word) => this.#accept(word));
    return type && { type, condition: this.#listUntil("do"), body: this.#listUntil("done") };
  }

  #conditionUntil(closing: string): Statement {
    const body = this.#chain(/\|\|/y, () => this.#chain(/&&/y, () => this.#test()));
    this.#expect(closing);
    return body;
  }

  #test(): Statement {
    if (this.#accept("!")) return { type: "not", body: this.#test() };
    if (this.#accept("(")) return this.#conditionUntil(")");
    const words: Word[] = [];
    while (this.#token(/(?=\]\]|&&|\|\||[)\n]|$)/y) === undefined) {
      const operator = this.take(/=~|[<>]/y);
      const word = operator === undefined ? this.word() : [literal(operator, true)];
      if (word.length === 0) throw this.#unexpected('"]]"');
      words.push(word);
      if (operator === "=~" && this.#token(/ */y) !== undefined) words.push(this.partsUntil(/\s/y, false));
    }
    return { type: "test", words };
  }

  #if(): Statement {
    const [condition, body] = [this.#listUntil("then"), this.#list()];
    if (this.#accept("elif")) return { type: "if", condition, body, otherwise: this.#if() };
    const otherwise = this.#accept("else") ? this.#list() : undefined;
    this.#expect("fi");
    return { type: "if", condition, body, otherwise };
  }

  #case(): Statement {
    const subject = this.#nextWord();
    this.#expect("in");
    const branches: [Word, Statement][] = [];
    for (this.#skipLines(); !this.#accept("esac"); this.#skipLines()) {
      const patterns = [this.#nextWord()];
      while (this.#token(/\|/y)) patterns.push(this.#nextWord());
      this.#expect(")");
      const body = this.#list();
      for (const pattern of patterns) branches.push([pattern, body]);
      this.#accept(";;");
    }
    return { type: "case", subject, branches };
  }

  #for(): Statement {
    const name = this.#token(/[A-Za-z_]\w*/y);
    if (name === undefined) throw this.#unexpected("a variable name");
    this.#expect("in");
    const words: Word[] = [];
    for (let word = this.#nextWord(); word.length > 0; word = this.#nextWord()) words.push(word);
    this.#token(/;/y);
    this.#expect("do");
    return { type: "for", name, words, body: this.#listUntil("done") };
  }

  #nextWord(): Word {
    this.#skipBlanks();
    return this.word();
  }

  #simple(redirections: Redirection[]): Statement {
    const assignments: [string, Word][] = [];
    const words: Word[] = [];
    for (;;) {
      this.#readRedirections(redirections);
      const assigned = words.length === 0 ? this.take(/[A-Za-z_]\w*=/y) : undefined;
      const word = this.word();
      if (assigned !== undefined) assignments.push([assigned.slice(0, -1), word]);
      else if (word.length > 0) words.push(word);
      else break;
    }
    if (assignments.length + words.length + redirections.length === 0) throw this.#unexpected("a command");
    return { type: "simple", assignments, words };
  }

  #readRedirections(into: Redirection[]): void {
    for (let digit = this.#token(redirectionStart); digit !== undefined; digit = this.#token(redirectionStart)) {
      const operator = this.take(/<<[-<]?|>>|>&|[<>]/y) ?? "";
      const defaultDescriptor = operator.startsWith("<") ? 0 : 1;
      const redirection = { descriptor: /\d/.test(digit) ? Number(digit) : defaultDescriptor, operator, target: this.#nextWord() };
      if (redirection.target.length === 0) throw this.#unexpected("a file name");
      if (/^<<-?$/.test(operator)) this.#hereDocuments.push(redirection);
      into.push(redirection);
      if (digit === "&") into.push({ descriptor: 2, operator: ">&", target: [literal("1", true)] });
    }
  }

  #readHereDocuments(): void {
    for (const redirection of this.#hereDocuments.splice(0)) {
      const delimiter = redirection.target.map((part) => (part.type === "text" ? part.text : "")).join("");
      let body = "";
      for (;;) {
        if (this.isAtEnd) throw new IncompleteScriptError(`"${delimiter}"`);
        if (redirection.operator === "<<-") this.take(/\t*/y);
        const line = this.take(/[^\n]*/y);
        this.take(/\n/y);
        if (line === delimiter) break;
        body += `${line}\n`;
      }
      const isLiteral = redirection.target.some(({ isQuoted }) => isQuoted);
      redirection.target = isLiteral ? [literal(body, true)] : new Parser(body).partsUntil(/$/y, true, /\\[$`\\]/y);
    }
  }
}
