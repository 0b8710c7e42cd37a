// grep and sed.
import { resolvePath } from "../files.js";
import { escapeRegExp } from "../language/glob.js";
import { LineReader } from "../pipe.js";
import type { Command } from "../process.js";
import { compileRegExp, contentsOf, formatLines, type Invocation, linesOf, parseInteger, unescapeText, utility } from "./utility.js";

/** The patterns or scripts, from -e or the first operand, and the files. */
function splitOperands({ options, operands }: Invocation): [expressions: readonly string[], paths: readonly string[]] {
  const expressions = options.get("e");
  if (expressions !== undefined) return [expressions, operands];
  if (operands.length === 0) throw new Error("missing operand");
  return [operands.slice(0, 1), operands.slice(1)];
}

export const grep: Command = utility("EFchinoqvwxe:m:A:B:C:", async (invocation) => {
  const { options } = invocation;
  const [patterns, paths] = splitOperands(invocation);
  const sources = patterns.map((text) => (options.has("F") ? escapeRegExp(text) : compileRegExp(text, options.has("E"), "").source));
  let source = `(?:${sources.join("|")})`;
  if (options.has("w")) source = `(?<!\\w)${source}(?!\\w)`;
  const pattern = new RegExp(options.has("x") ? `^${source}$` : source, options.has("i") ? "gi" : "g");
  let total = 0;
  for (const path of paths.length === 0 ? ["-"] : paths) {
    const labels = paths.length > 1 && !options.has("h") ? [path] : [];
    const count = await grepFile(invocation, path, pattern, labels);
    if (options.has("c")) invocation.stdout(`${[...labels, count].join(":")}\n`);
    total += count;
  }
  return total > 0 ? 0 : 1;
});

/** Returns the number of selected lines. */
async function grepFile(invocation: Invocation, path: string, pattern: RegExp, labels: readonly string[]): Promise<number> {
  const { options, stdout } = invocation;
  const [before = 0, after = 0] = ["B", "A"].map((letter) => parseInteger((options.get(letter) ?? options.get("C"))?.[0] ?? "0"));
  const countMax = options.has("m") ? parseInteger(options.get("m")?.[0]) : Number.POSITIVE_INFINITY;
  let [count, number, lastPrinted, printUntil] = [0, 0, 0, 0];
  const held: [number, string][] = [];
  const print = (at: number, texts: readonly string[], separator: string): void => {
    if (options.has("c")) return;
    if (before + after > 0 && lastPrinted > 0 && at > lastPrinted + 1) stdout("--\n");
    lastPrinted = at;
    stdout(formatLines(texts.map((text) => [...labels, ...(options.has("n") ? [at] : []), text].join(separator))));
  };
  for await (const line of linesOf(invocation, [path])) {
    number += 1;
    const matches = line.match(pattern);
    if (count < countMax && (matches === null) === options.has("v")) {
      count += 1;
      if (options.has("q")) break;
      for (const [at, text] of held.splice(0)) print(at, [text], "-");
      print(number, options.has("o") ? (matches ?? []).filter(Boolean) : [line], ":");
      printUntil = number + after;
    } else if (number <= printUntil) print(number, [line], "-");
    else if (held.push([number, line]) > before) held.shift();
    if (count >= countMax && number >= printUntil) break;
  }
  return count;
}

interface Line {
  text: string;
  readonly number: number;
  readonly isLast: boolean;
}

/** Can change the line's text. */
type Instruction = (line: Line) => "p" | "d" | undefined;

const address = String.raw`(\d+|\$|/(?:\\.|[^/\\])*/)`;
const delimited = String.raw`((?:\\.|(?!\4)[^\\])*)\4`;
const instructionPattern = new RegExp(
  String.raw`\s*(?:${address}(?:,${address})?)?(?:([pd])|s(.)${delimited}${delimited}([gip]*))\s*;?`,
  "gy",
);

function parseInstructions(script: string, isExtended: boolean): Instruction[] {
  const rest = script.replace(instructionPattern, "");
  if (rest !== "") throw new Error(`cannot parse "${rest}": only the commands s, p and d are supported`);
  const selects = (at: string, { text, number, isLast }: Line): boolean =>
    at.startsWith("/") ? compileRegExp(at.slice(1, -1), isExtended, "").test(text) : Number(at) === number || (at === "$" && isLast);
  return [...script.matchAll(instructionPattern)].map(([, from, to, command, , search = "", replacement = "", flags = ""]) => {
    const pattern = compileRegExp(search, isExtended, flags.replace("p", ""));
    const substitute = (...groups: (string | undefined)[]): string =>
      replacement.replace(/&|\\(.)/g, (token, name: string = "0") => {
        if (/\d/.test(name)) return groups[Number(name)] ?? "";
        return unescapeText(token).slice(-1);
      });
    let isInRange = false;
    return (line) => {
      if (from !== undefined && !isInRange && !selects(from, line)) return undefined;
      isInRange = to !== undefined && !((isInRange || !to.startsWith("/")) && selects(to, line));
      if (command === "p" || command === "d") return command;
      if (line.text.search(pattern) < 0) return undefined;
      line.text = line.text.replace(pattern, substitute);
      return flags.includes("p") ? "p" : undefined;
    };
  });
}

export const sed: Command = utility("Einre:", async (invocation) => {
  const { options, files, cwd, stdout } = invocation;
  const [scripts, paths] = splitOperands(invocation);
  const edit = async (inputs: readonly string[], write: (text: string) => unknown): Promise<void> => {
    const instructions = parseInstructions(scripts.join("\n"), options.has("E") || options.has("r"));
    const reader = new LineReader(contentsOf(invocation, inputs));
    for (let number = 1, next = await reader.readLine(); next !== ""; number += 1) {
      const [text = "", ending = ""] = next.split(/(\n)/);
      next = await reader.readLine();
      const line = { text, number, isLast: next === "" };
      const isDeleted = instructions.some((instruction) => {
        const action = instruction(line);
        if (action === "p") write(line.text + ending);
        return action === "d";
      });
      if (!isDeleted && !options.has("n")) write(line.text + ending);
    }
  };
  if (!options.has("i")) return await edit(paths, stdout);
  for (const path of paths) {
    const output: string[] = [];
    await edit([path], (text) => output.push(text));
    files.write(resolvePath(cwd, path), output.join(""));
  }
});
