// Parsed expressions. The checker writes types and overloads into the nodes, and what comes after it reads them there.
import type { CelType } from "../types.js";
import type { Value } from "../values.js";

export type Expr = Literal | Ident | Select | Call | ListExpr | MapExpr | StructExpr | Comprehension | Bind;

interface Node {
  /** Position in the source, in characters. */
  readonly offset: number;
  type?: CelType;
}

export interface Literal extends Node {
  readonly kind: "literal";
  readonly value: Value;
}

export interface Ident extends Node {
  readonly kind: "ident";
  name: string;
}

export interface Select extends Node {
  readonly kind: "select";
  readonly operand: Expr;
  readonly field: string;
  /** `has(a.b)` */
  readonly isTest: boolean;
  /** `a.?b` */
  readonly isOptional: boolean;
  /** Set where the whole chain names one variable, type or constant: "google.protobuf.Timestamp". */
  qualified?: string;
}

export interface Call extends Node {
  readonly kind: "call";
  name: string;
  target: Expr | undefined;
  readonly args: readonly Expr[];
  /** Ids of those that fit the types of the arguments. */
  overloads?: readonly string[];
}

export interface ListExpr extends Node {
  readonly kind: "list";
  readonly elements: readonly { readonly value: Expr; readonly isOptional: boolean }[];
}

export interface MapExpr extends Node {
  readonly kind: "map";
  readonly entries: readonly { readonly offset: number; readonly key: Expr; readonly value: Expr; readonly isOptional: boolean }[];
}

export interface StructExpr extends Node {
  readonly kind: "struct";
  readonly name: string;
  readonly fields: readonly { readonly offset: number; readonly name: string; readonly value: Expr; readonly isOptional: boolean }[];
}

/** A loop over a list or map: what all(), exists(), map() and the like stand for. */
export interface Comprehension extends Node {
  readonly kind: "comprehension";
  readonly range: Expr;
  readonly variable: string;
  /** With it, the first variable is an index or key. */
  readonly variable2: string | undefined;
  readonly init: Expr;
  readonly condition: Expr;
  readonly step: Expr;
  readonly result: Expr;
}

/** A name for a value that is worked out when it is first used. */
export interface Bind extends Node {
  readonly kind: "bind";
  readonly name: string;
  readonly value: Expr;
  readonly body: Expr;
}

/** The variable of every loop that collects its result; users cannot write it. */
export const accumulator = "@result";

/** `a.b.c` as a name; undefined for anything else. */
export function qualifiedName(expr: Expr): string | undefined {
  if (expr.kind === "ident") return expr.name;
  if (expr.kind !== "select" || expr.isTest || expr.isOptional) return undefined;
  const head = qualifiedName(expr.operand);
  return head === undefined ? undefined : `${head}.${expr.field}`;
}
