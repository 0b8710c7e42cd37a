// Utilities that transform their input.
import { delay } from "@lenj/base";
import { resolvePath } from "../files.js";
import { LineReader } from "../pipe.js";
import { type Command, readAll } from "../process.js";
import { contentsOf, expandClasses, formatLines, linesOf, parseInteger, unescapeText, utility } from "./utility.js";

const followIntervalMs = 1_000;
const splitLines = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

export const cat: Command = utility("n", async (invocation) => {
  let number = 0;
  if (!invocation.options.has("n")) for await (const text of contentsOf(invocation)) invocation.stdout(text);
  else for await (const line of new LineReader(contentsOf(invocation)).lines()) invocation.stdout(`${`${++number}`.padStart(6)}\t${line}`);
});

export const tac: Command = utility("", async (invocation) =>
  invocation.stdout(
    splitLines(await readAll(contentsOf(invocation)))
      .reverse()
      .join(""),
  ),
);

export const head: Command = utility("n:c:", async (invocation) => {
  const { options, stdout } = invocation;
  let remaining = parseInteger((options.get("c") ?? options.get("n"))?.[0] ?? "10");
  if (remaining < 0) {
    const text = await readAll(contentsOf(invocation));
    return stdout((options.has("c") ? [...text] : splitLines(text)).slice(0, remaining).join(""));
  }
  if (remaining === 0) return;
  for await (const line of new LineReader(contentsOf(invocation)).lines()) {
    stdout(options.has("c") ? line.slice(0, remaining) : line);
    remaining -= options.has("c") ? line.length : 1;
    if (remaining <= 0) break;
  }
});

export const tail: Command = utility("fFn:c:", async (invocation) => {
  const { options, operands, files, cwd, stdout, clock, signal } = invocation;
  const path = resolvePath(cwd, operands[0] ?? "");
  const poll = (): string => (files.typeOf(path) === "file" ? files.read(path) : "");
  const count = (options.get("c") ?? options.get("n"))?.[0] ?? "10";
  let seen = options.has("F") ? poll() : await readAll(contentsOf(invocation));
  const units = options.has("c") ? [...seen] : splitLines(seen);
  stdout(units.slice(Math.max(0, count.startsWith("+") ? parseInteger(count) - 1 : units.length - parseInteger(count))).join(""));
  while (operands.length > 0 && (options.has("f") || options.has("F"))) {
    await delay(clock, followIntervalMs, signal);
    const text = poll();
    if (text.length !== seen.length) stdout(text.length < seen.length ? text : text.slice(seen.length));
    seen = text;
  }
});

export const wc: Command = utility("lwc", async (invocation) => {
  const { options, operands, stdout } = invocation;
  for (const paths of operands.length === 0 ? [[]] : operands.map((path) => [path])) {
    const text = await readAll(contentsOf(invocation, paths));
    const all = { l: text.split("\n").length - 1, w: text.match(/\S+/g)?.length ?? 0, c: new TextEncoder().encode(text).length };
    const counts = Object.entries(all).flatMap(([letter, count]) => (options.size === 0 || options.has(letter) ? [String(count)] : []));
    stdout(`${[...counts.map((count) => count.padStart(counts.length > 1 ? 7 : 0)), ...paths].join(" ")}\n`);
  }
});

export const sort: Command = utility("nhruk:t:", async (invocation) => {
  const { options, stdout } = invocation;
  const separator = options.get("t")?.[0];
  const compare = <T>(left: T, right: T): number => Number(left > right) - Number(left < right);
  const comparators = (options.get("k") ?? ["1"]).map((key) => {
    const [, from, to, letters] = /^(\d+)(?:,(\d+))?([nhr]*)$/.exec(key.replace(/([nhr]+)(,.*)/, "$2$1")) ?? [];
    if (from === undefined) throw new Error(`the key ${key} is not supported`);
    const has = (letter: string): boolean => (letters ? letters.includes(letter) : options.has(letter));
    const keyOf = (line: string): string | number => {
      const fields = separator ? line.split(separator) : (line.match(/\s*\S+|\s+/g) ?? []);
      const text = fields.slice(Number(from) - 1, to ? Number(to) : undefined).join(separator ?? "");
      const power = has("h") ? " KMGT".indexOf(/^\s*[\d.]+([kKMGT])/.exec(text)?.[1]?.toUpperCase() ?? " ") : 0;
      return has("n") || has("h") ? (Number.parseFloat(text) || 0) * 1024 ** power : text;
    };
    return (left: string, right: string) => compare(keyOf(left), keyOf(right)) * (has("r") ? -1 : 1);
  });
  const byKeys = (left: string, right: string): number => comparators.reduce((order, next) => order || next(left, right), 0);
  const tieOrder = options.has("u") ? 0 : options.has("r") ? -1 : 1;
  const lines: string[] = [];
  for await (const line of linesOf(invocation)) lines.push(line);
  lines.sort((left, right) => byKeys(left, right) || compare(left, right) * tieOrder);
  stdout(formatLines(lines.filter((line, index) => !options.has("u") || index === 0 || byKeys(line, lines[index - 1] ?? "") !== 0)));
});

export const uniq: Command = utility("cdu", async (invocation) => {
  const runs: { readonly line: string; count: number }[] = [];
  for await (const line of linesOf(invocation)) {
    const last = runs.at(-1);
    if (last?.line === line) last.count += 1;
    else runs.push({ line, count: 1 });
  }
  for (const { line, count } of runs)
    if (!invocation.options.has(count > 1 ? "u" : "d"))
      invocation.stdout(`${invocation.options.has("c") ? `${count} `.padStart(8) : ""}${line}\n`);
});

export const cut: Command = utility("c:d:f:", async (invocation) => {
  const { options, stdout } = invocation;
  const list = (options.get("c") ?? options.get("f"))?.[0] ?? "";
  if (!/^[\d,-]+$/.test(list)) throw new Error("you must specify a list of characters or fields");
  const ranges = list.split(",").map((range) => range.split("-"));
  const isSelected = (_: string, index: number): boolean =>
    ranges.some(([from, to = from]) => index + 1 >= Number(from) && (to === "" || index < Number(to)));
  const delimiter = options.has("c") ? "" : (options.get("d")?.[0] ?? "\t");
  for await (const line of linesOf(invocation))
    stdout(`${line.includes(delimiter) ? line.split(delimiter).filter(isSelected).join(delimiter) : line}\n`);
});

const expandSet = (set: string): string =>
  expandClasses(unescapeText(set)).replace(/(.)-(.)/gs, (_, from: string, to: string) => {
    const first = from.charCodeAt(0);
    return Array.from({ length: to.charCodeAt(0) - first + 1 }, (_, index) => String.fromCharCode(first + index)).join("");
  });

export const tr: Command = utility("ds", async ({ options, operands, stdin, stdout }) => {
  if (operands.length < (options.size === 0 ? 2 : 1)) throw new Error("missing operand");
  const [from = "", to = from] = operands.map(expandSet);
  let previous = "";
  const translate = (character: string): string => {
    const index = from.indexOf(character);
    if (index >= 0 && options.has("d")) return "";
    const result = index < 0 ? character : to.charAt(Math.min(index, to.length - 1));
    if (options.has("s") && result === previous && to.includes(result)) return "";
    previous = result;
    return result;
  };
  for await (const text of stdin) stdout(text.replace(/./gs, translate));
});

export const base64: Command = utility("dw:", async (invocation) => {
  const { options, stdout } = invocation;
  const text = await readAll(contentsOf(invocation));
  if (options.has("d")) return stdout(decodeBase64(text));
  const encoded = btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
  const width = parseInteger(options.get("w")?.[0] ?? "76");
  stdout(width <= 0 ? encoded : formatLines(encoded.match(new RegExp(`.{1,${width}}`, "g")) ?? []));
});

function decodeBase64(text: string): string {
  try {
    return new TextDecoder().decode(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)));
  } catch {
    throw new Error("invalid input");
  }
}
