// Where in a text of an expression something is wrong, as upstream's compiler shows it.

/** What the compiler says of an expression: every mistake with its place. */
export class CelCompileError extends Error {
  override readonly name: string = "CelCompileError";

  constructor(
    message: string,
    /** The first field that the expression reads and its type lacks. */
    readonly undefinedField?: string,
  ) {
    super(message);
  }
}

/** The expression is right, but no program can be made of it. */
export class CelProgramError extends CelCompileError {
  override readonly name = "CelProgramError";
}

export interface Mistake {
  readonly offset: number;
  readonly message: string;
  readonly undefinedField?: string;
}

const mistakesMax = 100;
const snippetCharactersMax = 16_384;

export function compileError(source: string, mistakes: readonly Mistake[]): CelCompileError {
  const shown = [...mistakes].sort((a, b) => a.offset - b.offset).slice(0, mistakesMax);
  const texts = shown.map((mistake) => display(source, mistake));
  if (mistakes.length > mistakesMax) texts.push(`${mistakes.length - mistakesMax} more errors were truncated`);
  return new CelCompileError(texts.join("\n"), shown.find((one) => one.undefinedField !== undefined)?.undefinedField);
}

/** Offsets below zero are mistakes of the whole text. */
function display(source: string, { offset, message }: Mistake): string {
  if (offset < 0) return `ERROR: <input>:-1:0: ${message}`;
  const before = [...source].slice(0, offset).join("").split("\n");
  const column = [...(before.at(-1) as string)].length;
  const head = `ERROR: <input>:${before.length}:${column + 1}: ${message}`;
  const line = (source.split("\n")[before.length - 1] ?? "").replaceAll("\t", " ");
  if (line.length > snippetCharactersMax) return head;
  const characters = [...line];
  const isWide = (character: string | undefined): boolean => character !== undefined && character > "\x7f";
  const dots = characters.slice(0, column).map((character) => (isWide(character) ? "\uff0e" : "."));
  return `${head}\n | ${line}\n | ${dots.join("")}${isWide(characters[column]) ? "\uff3e" : "^"}`;
}
