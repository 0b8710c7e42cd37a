// The syntax tree of the shell command language (POSIX.1-2017, XCU chapter 2).

export type WordPart = { readonly isQuoted: boolean } & (
  | { readonly type: "text"; readonly text: string }
  | { readonly type: "parameter"; readonly name: string; readonly operator?: string; readonly operand?: Word }
  | { readonly type: "command" | "process"; readonly body: Statement }
  | { readonly type: "arithmetic"; readonly expression: Word }
);

export type Word = readonly WordPart[];

export interface Redirection {
  readonly descriptor: number;
  readonly operator: string;
  /** For a here-document, its body, which the parser reaches at the end of the line. */
  target: Word;
}

export type Statement =
  | { readonly type: "simple"; readonly assignments: readonly (readonly [string, Word])[]; readonly words: readonly Word[] }
  | { readonly type: "test"; readonly words: readonly Word[] }
  | { readonly type: "redirected"; readonly body: Statement; readonly redirections: readonly Redirection[] }
  | { readonly type: "list"; readonly statements: readonly Statement[] }
  | { readonly type: "&&" | "||" | "|"; readonly left: Statement; readonly right: Statement }
  | { readonly type: "not" | "background" | "subshell"; readonly body: Statement }
  | { readonly type: "if"; readonly condition: Statement; readonly body: Statement; readonly otherwise: Statement | undefined }
  | { readonly type: "while" | "until"; readonly condition: Statement; readonly body: Statement }
  | { readonly type: "case"; readonly subject: Word; readonly branches: readonly (readonly [pattern: Word, body: Statement])[] }
  | { readonly type: "for"; readonly name: string; readonly words: readonly Word[]; readonly body: Statement };

/** Ends the script with exit code 2. */
export class ShellError extends Error {}

/** More lines could complete the script. */
export class IncompleteScriptError extends ShellError {
  constructor(expected: string) {
    super(`Syntax error: end of file unexpected (expecting ${expected})`);
  }
}
