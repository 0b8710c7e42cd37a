// Word expansion: parameters, substitutions, field splitting and paths.
import { withFile } from "../files.js";
import { evaluateArithmetic } from "./arithmetic.js";
import { expandBraces } from "./braces.js";
import { escapePattern, expandPaths, matchesPattern } from "./glob.js";
import type { Context } from "./state.js";
import { ShellError, type Statement, type Word, type WordPart } from "./syntax.js";

export class Expander {
  /** The exit code of the last command substitution. */
  status = 0;
  #descriptor = 63;

  constructor(
    /** Its files include the output of each process substitution so far. */
    public context: Context,
    private readonly runSubshell: (body: Statement, context: Context) => Promise<number>,
  ) {}

  /** Without field splitting or path expansion. */
  async text(word: Word, quote = (text: string): string => text): Promise<string> {
    let text = "";
    for (const part of word) text += part.isQuoted ? quote(await this.#valueOf(part)) : await this.#valueOf(part);
    return text;
  }

  async fields(words: readonly Word[]): Promise<string[]> {
    const patterns: string[] = [];
    for (const word of this.context.state.options.has("B") ? words.flatMap(expandBraces) : words) {
      let isOpen = false;
      for (const part of word)
        for (const [index, piece] of (await this.#piecesOf(part)).entries()) {
          if (index > 0) isOpen = false;
          if (piece === "" && !part.isQuoted) continue;
          patterns.push((isOpen ? patterns.pop() : "") + (part.isQuoted ? escapePattern(piece) : piece.replaceAll("\\", "\\\\")));
          isOpen = true;
        }
    }
    return patterns.flatMap((pattern) => expandPaths(pattern, this.context.files, this.context.state.cwd));
  }

  async #piecesOf(part: WordPart): Promise<readonly string[]> {
    if (!part.isQuoted) return (await this.#valueOf(part)).split(/[ \t\n]+/);
    return part.type === "parameter" && part.name === "@" ? this.context.state.positional.slice(1) : [await this.#valueOf(part)];
  }

  async #valueOf(part: WordPart): Promise<string> {
    if (part.type === "text") return part.text;
    if (part.type === "parameter") return await this.#parameter(part.name, part.operator, part.operand);
    if (part.type === "arithmetic") return String(evaluateArithmetic(await this.text(part.expression), this.context.state.variables));
    const output: string[] = [];
    this.status = await this.runSubshell(part.body, { ...this.context, stdout: (text) => void output.push(text) });
    if (part.type === "command") return output.join("").replace(/\n+$/, "");
    const path = `/dev/fd/${this.#descriptor--}`;
    this.context = { ...this.context, files: withFile(this.context.files, path, output.join("")) };
    return path;
  }

  #lookUp(name: string): string | undefined {
    const { positional, status, variables } = this.context.state;
    if (name === "?") return String(status);
    if (name === "#") return String(positional.length - 1);
    if (name === "@" || name === "*") return positional.slice(1).join(" ");
    return /^\d/.test(name) ? positional[Number(name)] : variables.get(name);
  }

  async #parameter(name: string, operator = "", operand: Word = []): Promise<string> {
    const { variables, options } = this.context.state;
    const value = this.#lookUp(name);
    if (operator === "" && value === undefined && options.has("u")) throw new ShellError(`${name}: parameter not set`);
    if (operator === "length") return String(value?.length ?? 0);
    if (/^[#%]/.test(operator)) return trim(value ?? "", operator, await this.text(operand, escapePattern));
    const isSet = value !== undefined && !(operator.startsWith(":") && value === "");
    if (operator.endsWith("+")) return isSet ? await this.text(operand) : "";
    if (isSet) return value;
    const fallback = await this.text(operand);
    if (operator.endsWith("?")) throw new ShellError(`${name}: ${fallback || "parameter not set or null"}`);
    if (operator.endsWith("=")) variables.set(name, fallback);
    return fallback;
  }
}

/** Removes a prefix (#) or a suffix (%): the shortest, or with a doubled operator the longest. */
function trim(value: string, operator: string, pattern: string): string {
  const cuts = Array.from({ length: value.length + 1 }, (_, index) => index);
  if (operator === "##" || operator === "%") cuts.reverse();
  if (operator.startsWith("#")) return value.slice(cuts.find((cut) => matchesPattern(pattern, value.slice(0, cut))));
  const end = cuts.find((cut) => matchesPattern(pattern, value.slice(cut)));
  return value.slice(0, end);
}
