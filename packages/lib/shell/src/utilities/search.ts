// grep and sed.
import { resolvePath } from "../files.js";
import { escapeRegExp } from "../language/glob.js";
import { LineReader } from "../pipe.js";
import type { Command } from "../process.js";
import { walk } from "./paths.js";
import { compileRegExp, contentsOf, formatLines, type Invocation, linesOf, parseInteger, unescapeText, utility } from "./utility.js";

/** The patterns or scripts, from -e or the first operand, and the files. */
function splitOperands({ options, operands }: Invocation): [expressions: readonly string[], paths: readonly string[]] {
  const expressions = options.get("e");
  if (expressions !== undefined) return [expressions, operands];
  if (operands.length === 0) throw new Error("missing operand");
  return [operands.slice(0, 1), operands.slice(1)];
}

export const grep: Command = utility("EFchilnoqrRvwxe:m:A:B:C:", async (invocation) => {
  const { options } = invocation;
  const [patterns, given] = splitOperands(invocation);
  const isRecursive = options.has("r") || options.has("R");
  const below = (root: string): string[] => walk(invocation, root).flatMap(({ path, isFile }) => (isFile ? [path] : []));
  const paths = given.length > 0 ? given : [isRecursive ? "." : "-"];
  const sources = patterns.map((text) =>
    options.has("F") ? escapeRegExp(text) : compileRegExp(text, options.has("E") ? "extended" : "basic", "").source,
  );
  let source = `(?:${sources.join("|")})`;
  if (options.has("w")) source = `(?<!\\w)${source}(?!\\w)`;
  const pattern = new RegExp(options.has("x") ? `^${source}$` : source, options.has("i") ? "gi" : "g");
  let total = 0;
  for (const path of isRecursive ? paths.flatMap(below) : paths) {
    const labels = (paths.length > 1 || !paths.includes(path)) && !options.has("h") ? [path] : [];
    const count = await grepFile(invocation, path, pattern, labels);
    if (options.has("c")) invocation.stdout(`${[...labels, count].join(":")}\n`);
    if (options.has("l") && count > 0) invocation.stdout(`${path}\n`);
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
      if (options.has("q") || options.has("l")) break;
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
  /** The lines that `a` adds. */
  appended: string;
}

/** Can change the line, and write before it. */
type Instruction = (line: Line, write: (text: string) => unknown) => string | undefined;

const address = String.raw`(\d+|\$|/(?:\\.|[^/\\])*/)`;
const delimited = String.raw`((?:\\.|(?!\7)[^\\])*)\7`;
const instructionPattern = new RegExp(
  String.raw`\s*(?:${address}(?:,(\+\d+|${address.slice(1)})?)? *(!?)(?:([pdq])|([aic]) *(?:\\\n?)?(.+)|s(.)${delimited}${delimited}([giIp]*))\s*;?`,
  "gy",
);

function parseInstructions(script: string, isExtended: boolean): Instruction[] {
  const dialect = isExtended ? "extended" : "basic";
  const rest = script.replace(instructionPattern, "");
  if (rest !== "") throw new Error(`cannot parse "${rest}": only the commands s, p, d, q, a, i and c are supported`);
  const selects = (at: string, { text, number, isLast }: Line): boolean =>
    at.startsWith("/") ? compileRegExp(at.slice(1, -1), dialect, "").test(text) : Number(at) === number || (at === "$" && isLast);
  return [...script.matchAll(instructionPattern)].map((match) => {
    const [, from, to, negation, command, insertion, inserted = "", , search = "", replacement = "", flags = ""] = match;
    const pattern = compileRegExp(search, dialect, flags.replace("p", "").toLowerCase());
    const substitute = (...groups: (string | undefined)[]): string =>
      replacement.replace(/&|\\(.)/g, (token, name: string = "0") => {
        if (/\d/.test(name)) return groups[Number(name)] ?? "";
        return unescapeText(token).slice(-1);
      });
    let isInRange = false;
    let start = 0;
    const isSelected = (line: Line): boolean => {
      if (from !== undefined && !isInRange && !selects(from, line)) return false;
      if (!isInRange) start = line.number;
      const end = to?.startsWith("+") ? `${start + Number(to)}` : to;
      isInRange = end !== undefined && !((isInRange || !end.startsWith("/")) && selects(end, line));
      return true;
    };
    return (line, write) => {
      if (isSelected(line) === (negation === "!")) return undefined;
      if (command !== undefined) return command;
      if (insertion !== undefined) {
        const text = `${inserted.replace(/\\(.)/g, (token) => unescapeText(token).slice(-1))}\n`;
        if (insertion === "a") line.appended += text;
        else if (insertion === "i" || !isInRange) write(text);
        return insertion === "c" ? "d" : undefined;
      }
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
      const line = { text, number, isLast: next === "", appended: "" };
      let action: string | undefined;
      for (const instruction of instructions) {
        action = instruction(line, write);
        if (action === "p") write(line.text + ending);
        if (action === "d" || action === "q") break;
      }
      if (action !== "d" && !options.has("n")) write(line.text + (line.appended ? "\n" : ending));
      write(line.appended);
      if (action === "q") break;
    }
  };
  if (!options.has("i")) return await edit(paths, stdout);
  for (const path of paths) {
    const output: string[] = [];
    await edit([path], (text) => output.push(text));
    files.write(resolvePath(cwd, path), output.join(""));
  }
});
