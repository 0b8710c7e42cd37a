// Mistakes that only show in the text of literals: patterns, durations and times that cannot be read, and lists of mixed types.

import { attempt } from "@lenj/base";
import { CelError } from "./errors.js";
import { type Clause, fillTemplate, refuse } from "./library/format-text.js";
import { checkedTime, parseDuration, parseTimestamp } from "./library/time.js";
import { patternError } from "./pattern.js";
import type { Call, Expr, ListExpr } from "./syntax/ast.js";
import type { Mistake } from "./syntax/source.js";
import { type CelType, formatType, isOptional, isSameType } from "./types.js";

const isReadable: Readonly<Record<string, (literal: unknown) => boolean>> = {
  duration: (literal) => typeof literal === "string" && parseDuration(literal) !== undefined,
  timestamp: (literal) =>
    succeeds(() => (typeof literal === "bigint" ? checkedTime(literal * 1_000_000_000n) : parseTimestamp(String(literal)))),
  matches: (literal) => typeof literal !== "string" || patternError(literal) === undefined,
};

function succeeds(parse: () => unknown): boolean {
  return attempt(() => parse() !== undefined) ?? false;
}

export function validateLiterals(root: Expr): Mistake[] {
  const mistakes: Mistake[] = [];
  const visit = (expr: Expr, isMixedAllowed: boolean): void => {
    if (expr.kind === "call") {
      const literal = expr.args[0];
      const check = Object.hasOwn(isReadable, expr.name) ? isReadable[expr.name] : undefined;
      if (check !== undefined && literal?.kind === "literal" && !check(literal.value))
        mistakes.push({ offset: literal.offset, message: `invalid ${expr.name} argument` });
      mistakes.push(...templateMistakes(expr));
    }
    if (!isMixedAllowed) mistakes.push(...mixed(expr));
    const below = isMixedAllowed || (expr.kind === "call" && expr.name === "format");
    for (const child of childrenOf(expr)) visit(child, below);
  };
  visit(root, false);
  return mistakes;
}

/** `"%s %d".format(["a", 1])` with a template and a list that are written out. */
function templateMistakes({ name, target, args: [list], offset }: Call): Mistake[] {
  if (name !== "format" || target?.kind !== "literal" || typeof target.value !== "string" || list?.kind !== "list") return [];
  const { elements } = list;
  let used = 0;
  let place = offset;
  try {
    fillTemplate(target.value, elements.length, (clause, index) => {
      used = index + 1;
      const other = unfit(clause, (elements[index] as ListExpr["elements"][number]).value);
      if (other === undefined) return "";
      place = other.offset;
      throw refuse(clause, other.type as CelType);
    });
  } catch (error) {
    if (error instanceof CelError) return [{ offset: place, message: error.message }];
    throw error;
  }
  if (elements.length <= used) return [];
  return [{ offset, message: `too many arguments supplied to string.format (expected ${used}, got ${elements.length})` }];
}

/** The expression, or a part of it, that a clause does not take. */
function unfit(clause: Clause, expr: Expr): Expr | undefined {
  const { kind } = expr.type as CelType;
  if (kind !== "dyn" && !clause.kinds.includes(kind)) return expr;
  if (expr.kind !== "list" && expr.kind !== "map") return undefined;
  for (const child of childrenOf(expr)) {
    const found = unfit(clause, child);
    if (found !== undefined) return found;
  }
  return undefined;
}

function mixed(expr: Expr): Mistake[] {
  if (expr.kind === "list") return others(expr.elements).slice(0, 1);
  if (expr.kind !== "map") return [];
  return [...others(expr.entries.map(({ key }) => ({ value: key, isOptional: false }))), ...others(expr.entries)];
}

function others(elements: readonly { readonly value: Expr; readonly isOptional: boolean }[]): Mistake[] {
  const types = elements.map(({ value, isOptional: isWrapped }) => {
    const type = value.type as CelType;
    return isWrapped && isOptional(type) ? (type.params[0] as CelType) : type;
  });
  const [first] = types;
  return types.flatMap((type, i) => {
    if (first === undefined || isSameType(type, first)) return [];
    return [{ offset: elements[i]?.value.offset ?? 0, message: `expected type '${formatType(first)}' but found '${formatType(type)}'` }];
  });
}

export function childrenOf(expr: Expr): readonly Expr[] {
  switch (expr.kind) {
    case "select":
      return [expr.operand];
    case "call":
      return expr.target === undefined ? expr.args : [expr.target, ...expr.args];
    case "list":
      return expr.elements.map(({ value }) => value);
    case "map":
      return expr.entries.flatMap(({ key, value }) => [key, value]);
    case "struct":
      return expr.fields.map(({ value }) => value);
    case "bind":
      return [expr.value, expr.body];
    case "comprehension":
      return [expr.range, expr.init, expr.condition, expr.step, expr.result];
    default:
      return [];
  }
}
