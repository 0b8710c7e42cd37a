// One rule of awk: an optional condition, and a print statement.
import { compileRegExp, linesOf, unescapeText, utility } from "./utility.js";

const term = String.raw`\$(?:\d+|NF)|N[RF]|\d+(?:\.\d+)?|"(?:[^"\\]|\\.)*"`;
const pattern = String.raw`/(?:[^/\\]|\\.)*/`;
const condition = String.raw`(${term})\s*(!?~|[=!]=|[<>]=?)\s*(${term}|${pattern})|(!?)(${pattern})`;
const rule = new RegExp(String.raw`^\s*(?:${condition})?\s*(?:\{\s*print((?:${term}|[\s,])*);?\s*\})?\s*$`);

function holds(left: string, operator: string, right: string, isNumeric: boolean): boolean {
  if (operator.endsWith("~")) return compileRegExp(right, true, "").test(left) === (operator === "~");
  const [a, b] = isNumeric ? [Number(left), Number(right)] : [left, right];
  return operator === "!=" ? a !== b : operator.includes(a < b ? "<" : a > b ? ">" : "=");
}

export const awk = utility("F:", async (invocation) => {
  const [program = "", ...paths] = invocation.operands;
  const match = program === "" ? null : rule.exec(program);
  if (match === null) throw new Error(`only one rule with print is supported, such as 'NR > 1 {print $1, $NF}' or '$3 != "Running"'`);
  const [, left = "$0", comparison, operand, negation, bare, printed = ""] = match;
  const [operator, right] = [comparison ?? `${negation}~`, operand ?? bare];
  const items = printed.match(new RegExp(`${term}|,`, "g")) ?? ["$0"];
  const separator = unescapeText(invocation.options.get("F")?.at(-1) ?? " ");
  const split = (line: string): string[] =>
    separator === " " || line === ""
      ? (line.match(/\S+/g) ?? [])
      : line.split(separator.length === 1 ? separator : compileRegExp(separator, true, ""));
  let count = 0;
  for await (const line of linesOf(invocation, paths)) {
    const fields = [line, ...split(line)];
    const names: Record<string, string> = { NR: `${++count}`, NF: `${fields.length - 1}`, ",": " " };
    const evaluate = (word: string): string => {
      if (word.startsWith("$")) return fields[Number(evaluate(word.slice(1)))] ?? "";
      if (word.startsWith('"')) return unescapeText(word.slice(1, -1)).replaceAll('\\"', '"');
      return names[word] ?? word.replace(/^\/|\/$/g, "");
    };
    const isNumber = (word: string): boolean => !word.startsWith('"') && /^[-+]?\d+(\.\d+)?$/.test(evaluate(word));
    if (right === undefined || holds(evaluate(left), operator, evaluate(right), isNumber(left) && isNumber(right)))
      invocation.stdout(`${items.map(evaluate).join("")}\n`);
  }
});
