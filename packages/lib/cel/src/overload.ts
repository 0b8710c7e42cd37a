// Functions as tables declare them: a name, an id that costs are counted by, a signature, and what it does.
import { noSuchOverload } from "./errors.js";
import { UInt } from "./numbers.js";
import { type CelType, parseType, splitTypes } from "./types.js";
import { ListValue, MapValue, typeOf, type Value } from "./values.js";

export interface Overload {
  readonly name: string;
  readonly id: string;
  /** `a.f(b)`: the first argument is `a`. */
  readonly isMember: boolean;
  readonly args: readonly CelType[];
  readonly result: CelType;
  readonly typeParams: readonly string[];
  /** Undefined for operators that the planner knows itself. */
  readonly apply: Apply | undefined;
  /** Takes whatever comes, and sees to it itself. */
  readonly isUnguarded?: boolean;
}

export type Apply = (...args: Value[]) => Value;
/** Implementations may name the types that their signature promises. */
type TypedApply = (...args: never[]) => Value;

/** `signature` is like "string, int -> list(string)". */
export function global(name: string, id: string, signature: string, apply?: TypedApply): Overload {
  const [args = "", result = ""] = signature.split("->").map((part) => part.trim());
  return {
    name,
    id,
    isMember: false,
    args: splitTypes(args).map(parseType),
    result: parseType(result),
    typeParams: [...new Set(signature.match(/\b[A-Z]\b/g))],
    apply: apply as Apply | undefined,
  };
}

export function member(name: string, id: string, signature: string, apply?: TypedApply): Overload {
  return { ...global(name, id, signature, apply), isMember: true };
}

/** Whether a value can be what a signature asks for; of lists, the first element speaks for all. */
export function fitsSignature(type: CelType, value: Value): boolean {
  switch (type.kind) {
    case "dyn":
    case "param":
      return true;
    case "string":
      return typeof value === "string";
    case "int":
      return typeof value === "bigint";
    case "bool":
      return typeof value === "boolean";
    case "double":
      return typeof value === "number";
    case "uint":
      return value instanceof UInt;
    case "list":
      return (
        value instanceof ListValue &&
        (value.size === 0 || type.params[0] === undefined || isAny(type.params[0]) || fitsSignature(type.params[0], value.at(0)))
      );
    case "map":
      return value instanceof MapValue;
    default:
      return typeOf(value).name === type.name;
  }
}

const isAny = ({ kind }: CelType): boolean => kind === "param" || kind === "dyn";

/** The errors of these functions show no types. True: they show the name, unless the value is a string or a time. */
const byTrait: Readonly<Record<string, boolean>> = {
  size: true,
  sort: true,
  "-_": true,
  ...Object.fromEntries(["!_", "contains", "startsWith", "endsWith", "matches", "find", "findAll"].map((name) => [name, false])),
};

/** One function for all overloads that may fit: which one it is, the values say. */
export function dispatch(name: string, candidates: readonly Overload[]): Apply {
  const [only, ...others] = candidates;
  const fail = (args: readonly Value[]): never => {
    const types = args.map((arg) => typeOf(arg).name);
    const hasMethods = /^string$|^google/.test(types[0] ?? "");
    if (Object.hasOwn(byTrait, name)) throw noSuchOverload(byTrait[name] === true && !hasMethods ? name : undefined);
    throw noSuchOverload(`${name}(${types.join(", ")})`);
  };
  const [first, second] = only?.args ?? [];
  const apply = only?.apply;
  if (apply !== undefined && only?.isUnguarded === true) return apply;
  // Nearly all calls are of one function with one or two arguments.
  if (apply !== undefined && others.length === 0 && first !== undefined && only?.args.length === 1)
    return (a) => (fitsSignature(first, a as Value) ? apply(a as Value) : fail([a as Value]));
  if (apply !== undefined && others.length === 0 && first !== undefined && second !== undefined && only?.args.length === 2)
    return (a, b) =>
      fitsSignature(first, a as Value) && fitsSignature(second, b as Value)
        ? apply(a as Value, b as Value)
        : fail([a as Value, b as Value]);
  return (...args) => {
    const found = candidates.find((overload) => overload.args.every((type, i) => fitsSignature(type, args[i] as Value)));
    return found?.apply === undefined ? fail(args) : found.apply(...args);
  };
}
