// Calls that look like functions but loop or look ahead: has(), all(), exists(), map(), optMap(), sortBy()… The tree each becomes is
// upstream's, because costs are counted by it.
import type { Value } from "../values.js";
import { accumulator, type Bind, type Call, type Comprehension, type Expr, type Ident } from "./ast.js";

export class MacroError extends Error {
  constructor(
    readonly offset: number,
    message: string,
  ) {
    super(message);
  }
}

type Macro = (build: Builder, node: Call & { target: Expr }) => Expr;

/** Undefined when the call is an ordinary one. */
export function expandMacro(node: Call, hasBindings: boolean): Expr | undefined {
  const build = new Builder(node.offset);
  if (node.target === undefined) {
    if (node.name !== "has" || node.args.length !== 1) return undefined;
    const arg = node.args[0] as Expr;
    if (arg.kind !== "select" || arg.isOptional) throw new MacroError(arg.offset, "invalid argument to has() macro");
    return { kind: "select", offset: node.offset, operand: arg.operand, field: arg.field, isTest: true, isOptional: false };
  }
  if (hasBindings && node.name === "bind" && node.args.length === 3 && node.target.kind === "ident" && node.target.name === "cel") {
    const [variable, value, body] = node.args as [Expr, Expr, Expr];
    if (variable.kind !== "ident") throw new MacroError(variable.offset, "cel.bind() variable names must be simple identifiers");
    return build.bind(variable.name, value, body);
  }
  return receiverMacros[`${node.name}/${node.args.length}`]?.(build, node as Call & { target: Expr });
}

const receiverMacros: Readonly<Record<string, Macro>> = {
  "all/2": quantifier("all", 1),
  "exists/2": quantifier("exists", 1),
  "exists_one/2": quantifier("one", 1),
  "existsOne/2": quantifier("one", 1),
  "all/3": quantifier("all", 2),
  "exists/3": quantifier("exists", 2),
  "exists_one/3": quantifier("one", 2),
  "existsOne/3": quantifier("one", 2),
  "map/2": (build, node) => collect(build, node, { transform: node.args[1] as Expr }),
  "map/3": (build, node) => collect(build, node, { filter: node.args[1] as Expr, transform: node.args[2] as Expr }),
  "filter/2": (build, node) => collect(build, node, { filter: node.args[1] as Expr, transform: node.args[0] as Expr }),
  "transformList/3": (build, node) => collect(build, node, { transform: node.args[2] as Expr }, 2),
  "transformList/4": (build, node) => collect(build, node, { filter: node.args[2] as Expr, transform: node.args[3] as Expr }, 2),
  "transformMap/3": (build, node) => insert(build, node, { transform: node.args[2] as Expr }),
  "transformMap/4": (build, node) => insert(build, node, { filter: node.args[2] as Expr, transform: node.args[3] as Expr }),
  "transformMapEntry/3": (build, node) => insert(build, node, { transform: node.args[2] as Expr, isEntry: true }),
  "transformMapEntry/4": (build, node) =>
    insert(build, node, { filter: node.args[2] as Expr, transform: node.args[3] as Expr, isEntry: true }),
  "optMap/2": (build, node) => optionalMap(build, node, (body) => build.call("optional.of", [body])),
  "optFlatMap/2": (build, node) => optionalMap(build, node, (body) => body),
  "sortBy/2": (build, node) => {
    if (["literal", "map", "struct"].includes(node.target.kind))
      throw new MacroError(
        node.target.offset,
        "sortBy can only be applied to a list, identifier, comprehension, call or select expression",
      );
    const input = "@__sortBy_input__";
    const keys = collect(build, { ...node, target: build.ident(input) }, { transform: node.args[1] as Expr });
    return build.bind(input, node.target, build.call("@sortByAssociatedKeys", [keys], build.ident(input)));
  },
};

function quantifier(kind: "all" | "exists" | "one", variables: 1 | 2): Macro {
  return (build, node) => {
    const names = variableNames(node, variables);
    const predicate = node.args[variables] as Expr;
    const accu = build.ident(accumulator);
    const loop = { range: node.target, ...names, result: accu as Expr };
    if (kind === "all") {
      const condition = build.call("@not_strictly_false", [accu]);
      return build.loop({ ...loop, init: build.literal(true), condition, step: build.call("_&&_", [accu, predicate]) });
    }
    if (kind === "exists") {
      const condition = build.call("@not_strictly_false", [build.call("!_", [accu])]);
      return build.loop({ ...loop, init: build.literal(false), condition, step: build.call("_||_", [accu, predicate]) });
    }
    const more = build.call("_+_", [accu, build.literal(1n)]);
    const step = build.call("_?_:_", [predicate, more, accu]);
    const result = build.call("_==_", [accu, build.literal(1n)]);
    return build.loop({ ...loop, init: build.literal(0n), condition: build.literal(true), step, result });
  };
}

interface Parts {
  readonly filter?: Expr;
  readonly transform: Expr;
  readonly isEntry?: boolean;
}

function collect(build: Builder, node: Call & { target: Expr }, { filter, transform }: Parts, variables: 1 | 2 = 1): Expr {
  const names = variableNames(node, variables, variables === 1 ? "argument is not an identifier" : undefined);
  const accu = build.ident(accumulator);
  const added = build.call("_+_", [accu, build.list([transform])]);
  const step = filter === undefined ? added : build.call("_?_:_", [filter, added, accu]);
  return build.loop({ range: node.target, ...names, init: build.list([]), condition: build.literal(true), step, result: accu });
}

function insert(build: Builder, node: Call & { target: Expr }, { filter, transform, isEntry = false }: Parts): Expr {
  const names = variableNames(node, 2);
  const accu = build.ident(accumulator);
  const added = build.call("cel.@mapInsert", isEntry ? [accu, transform] : [accu, build.ident(names.variable), transform]);
  const step = filter === undefined ? added : build.call("_?_:_", [filter, added, accu]);
  const init: Expr = { kind: "map", offset: build.offset, entries: [] };
  return build.loop({ range: node.target, ...names, init, condition: build.literal(true), step, result: accu });
}

function optionalMap(build: Builder, node: Call & { target: Expr }, wrap: (body: Expr) => Expr): Expr {
  const [variable, body] = node.args as [Expr, Expr];
  if (variable.kind !== "ident") throw new MacroError(variable.offset, `${node.name}() variable name must be a simple identifier`);
  const value = build.call("value", [], node.target);
  const hasValue = build.call("hasValue", [], node.target);
  return build.call("_?_:_", [hasValue, wrap(build.bind(variable.name, value, body)), build.call("optional.none", [])]);
}

function variableNames(
  node: Call,
  count: 1 | 2,
  message = "argument must be a simple name",
): { variable: string; variable2: string | undefined } {
  const names = node.args.slice(0, count).map((arg) => {
    if (arg.kind !== "ident") throw new MacroError(arg.offset, message);
    if (arg.name === "__result__") throw new MacroError(arg.offset, "iteration variable overwrites accumulator variable");
    return arg.name;
  });
  if (count === 2 && names[0] === names[1]) throw new MacroError((node.args[1] as Expr).offset, `duplicate variable name: ${names[0]}`);
  return { variable: names[0] as string, variable2: names[1] };
}

/** Makes nodes that stand where the macro stood. */
class Builder {
  constructor(readonly offset: number) {}

  literal(value: Value): Expr {
    return { kind: "literal", offset: this.offset, value };
  }

  ident(name: string): Ident {
    return { kind: "ident", offset: this.offset, name };
  }

  call(name: string, args: Expr[], target?: Expr): Call {
    return { kind: "call", offset: this.offset, name, target, args };
  }

  list(values: Expr[]): Expr {
    return { kind: "list", offset: this.offset, elements: values.map((value) => ({ value, isOptional: false })) };
  }

  bind(name: string, value: Expr, body: Expr): Bind {
    return { kind: "bind", offset: this.offset, name, value, body };
  }

  loop(parts: Omit<Comprehension, "kind" | "offset">): Comprehension {
    return { kind: "comprehension", offset: this.offset, ...parts };
  }
}
