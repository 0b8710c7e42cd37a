import { readAll } from "../process.js";
import { formatNormal, formatUnified } from "./line-diff.js";
import { contentsOf, parseInteger, utility, withFailureCode } from "./utility.js";

export const diff = withFailureCode(
  "diff",
  2,
  utility("uqU:", async (invocation) => {
    const { options, operands, stdout } = invocation;
    if (operands.length !== 2) throw new Error("specify two files");
    const [from, to] = operands;
    const [before = "", after = ""] = await Promise.all(operands.map((path) => readAll(contentsOf(invocation, [path]))));
    if (before === after) return 0;
    if (options.has("q")) stdout(`Files ${from} and ${to} differ\n`);
    else if (options.size === 0) stdout(formatNormal(before, after));
    else stdout(`--- ${from}\n+++ ${to}\n${formatUnified(before, after, parseInteger(options.get("U")?.at(-1) ?? "3"))}`);
    return 1;
  }),
);
