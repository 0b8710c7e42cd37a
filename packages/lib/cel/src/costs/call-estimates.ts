// What a call can cost, and how long its result can be, by the sizes of its arguments.
// Source: cel-go checker/cost.go, ext/{lists,sets}.go, k8s.io/apiserver pkg/cel/library/cost.go.
import type { CelType } from "../types.js";
import type { Value } from "../values.js";
import { authorizationCost, listCost, regexUnit, traversal } from "./actual.js";
import { exactly, most, nothing, product, type Range, scaled, sum, unknown } from "./range.js";

export interface Estimated {
  readonly type: CelType;
  readonly size: Range;
  readonly elementType: CelType | undefined;
  elementSize(): Range;
  readonly literal: Value | undefined;
}

export interface CallEstimate {
  readonly cost: Range;
  readonly size?: Range;
}

export interface EstimatedCall {
  readonly name: string;
  readonly id: string;
  readonly target: Estimated | undefined;
  readonly args: readonly Estimated[];
}

type Estimate = (call: EstimatedCall) => CallEstimate;

const one = exactly(1);
const nominal: Estimate = () => ({ cost: one });
const sizeAt = (call: EstimatedCall, i: number): Range => call.args[i]?.size ?? unknown;
const targetSize = ({ target }: EstimatedCall): Range => target?.size ?? unknown;
const walk = (size: Range, factor = 1): Range => scaled(size, factor * traversal);
const regexCost = (text: Range, pattern: Range): Range => product(walk(sum(text, one)), scaled(pattern, regexUnit));
const smallAddress: Range = { min: 4, max: 16 };

export function estimateCall(call: EstimatedCall): CallEstimate {
  if (Object.hasOwn(byOverload, call.id)) return (byOverload[call.id] as Estimate)(call);
  if (/^list_\w+_sort$/.test(call.id)) return sorted(call, targetSize(call));
  if (/_sortByAssociatedKeys$/.test(call.id)) return sorted(call, sizeAt(call, 0));
  return Object.hasOwn(byName, call.name) ? (byName[call.name] as Estimate)(call) : { cost: one };
}

function each(names: readonly string[], estimate: Estimate): Record<string, Estimate> {
  return Object.fromEntries(names.map((name) => [name, estimate]));
}

const textWalk: Estimate = (call) => ({ cost: walk(sizeAt(call, 0)) });

const byName: Readonly<Record<string, Estimate>> = {
  check: () => ({ cost: exactly(authorizationCost) }),
  ...each(["fieldSelector", "labelSelector"], (call) => {
    const size = sizeAt(call, 0);
    return { cost: sum(exactly(listCost), walk(size), scaled(scaled(size, 0.5), 50)) };
  }),
  ...each(["isSorted", "sum", "max", "min", "indexOf", "lastIndexOf"], wholeList),
  ...each(["url", "jsonpatch.escapeKey"], (call) => ({ cost: walk(sizeAt(call, 0)), size: sizeAt(call, 0) })),
  ...each(["lowerAscii", "upperAscii", "substring", "trim"], (call) => ({ cost: walk(targetSize(call)), size: targetSize(call) })),
  replace: (call) => ({ cost: walk(targetSize(call), 2), size: replacedSize(targetSize(call), sizeAt(call, 0), sizeAt(call, 1)) }),
  split: (call) => {
    const limit = call.args[1]?.literal;
    return {
      cost: walk(targetSize(call), 2),
      size: { min: 0, max: typeof limit === "bigint" ? Number(BigInt.asUintN(64, limit)) : targetSize(call).max },
    };
  },
  join: (call) => {
    const count = targetSize(call);
    const joints = { min: Math.max(count.min - 1, 0), max: Math.max(count.max - 1, 0) };
    const separators = call.args.length === 0 ? nothing : product(sizeAt(call, 0), joints);
    const size = sum(product(count, call.target?.elementSize() ?? unknown), separators);
    return { cost: walk(size), size };
  },
  ...each(["find", "findAll"], (call) => ({
    cost: regexCost(targetSize(call), sizeAt(call, 0)),
    size: { min: 0, max: targetSize(call).max },
  })),
  ...each(["cidr", "isIP", "isCIDR", "ip", "quantity", "isQuantity", "semver", "isSemver"], textWalk),
  "ip.isCanonical": (call) => ({ cost: walk(sizeAt(call, 0), 2) }),
  validate: (call) => ({ cost: scaled(walk(sizeAt(call, 0)), 128 * regexUnit) }),
};

const byOverload: Readonly<Record<string, Estimate>> = {
  cidr_ip: nominal,
  cidr_contains_ip_string: (call) => ({ cost: sum(walk(smallAddress, 2), walk(sizeAt(call, 0))) }),
  cidr_contains_ip_ip: () => ({ cost: walk(smallAddress, 2) }),
  cidr_contains_cidr: () => ({ cost: sum(walk(smallAddress, 2), walk(smallAddress), one) }),
  cidr_contains_cidr_string: (call) => ({ cost: sum(walk(smallAddress, 2), walk(smallAddress), one, walk(sizeAt(call, 0))) }),
  string_format: (call) => ({ cost: walk(targetSize(call)) }),
  string_to_bytes: (call) => ({
    cost: walk(sizeAt(call, 0)),
    size: { min: sizeAt(call, 0).min, max: Math.min(sizeAt(call, 0).max * 4, most) },
  }),
  bytes_to_string: (call) => ({
    cost: walk(sizeAt(call, 0)),
    size: { min: Math.floor(sizeAt(call, 0).min / 4), max: sizeAt(call, 0).max },
  }),
  strings_quote: (call) => ({
    cost: walk(sizeAt(call, 0)),
    size: { min: sizeAt(call, 0).min + 2, max: Math.min(sizeAt(call, 0).max * 2 + 2, most) },
  }),
  ...each(["starts_with_string", "ends_with_string"], textWalk),
  in_list: (call) => ({ cost: sizeAt(call, 1) }),
  matches_string: (call) => ({ cost: regexCost(targetSize(call), sizeAt(call, 0)) }),
  contains_string: (call) => ({ cost: product(walk(targetSize(call)), walk(sizeAt(call, 0))) }),
  add_list: (call) => ({ cost: one, size: sum(sizeAt(call, 0), sizeAt(call, 1)) }),
  ...each(["add_string", "add_bytes"], (call) => {
    const size = sum(sizeAt(call, 0), sizeAt(call, 1));
    return { cost: walk(size), size };
  }),
  ...each(["equals", "not_equals"], compared),
  ...each(
    ["less", "greater", "less_equals", "greater_equals"].flatMap((name) => [`${name}_string`, `${name}_bytes`]),
    compared,
  ),
  list_slice: (call) => {
    const end = literalCount(call.args[1], targetSize(call).max);
    const size = end - literalCount(call.args[0], 0);
    return allocated(exactly(size < 0 ? most : size), 1);
  },
  lists_range: (call) => allocated(exactly(literalCount(call.args[0], most)), 1),
  list_reverse: (call) => allocated(targetSize(call), 1),
  list_flatten: (call) => allocated(targetSize(call), 1),
  list_flatten_int: (call) => allocated(targetSize(call), literalCount(call.args[0], most)),
  list_distinct: (call) => allocated(product(targetSize(call), targetSize(call)), 2),
  ...each(["list_sets_contains_list", "list_sets_intersects_list"], (call) => ({
    cost: sum(product(sizeAt(call, 0), sizeAt(call, 1)), one),
  })),
  list_sets_equivalent_list: (call) => ({ cost: sum(scaled(product(sizeAt(call, 0), sizeAt(call, 1)), 2), one) }),
};

function literalCount(node: Estimated | undefined, otherwise: number): number {
  return typeof node?.literal === "bigint" ? Math.max(Number(node.literal), 0) : otherwise;
}

function allocated(size: Range, factor: number): CallEstimate {
  return { cost: sum(scaled(size, factor), exactly(1 + listCost)), size };
}

function sorted(call: EstimatedCall, size: Range): CallEstimate {
  return allocated(product(size, size), /^list_(string|bytes)_/.test(call.id) ? 2 + traversal : 2);
}

const opaqueNames: ReadonlySet<string> = new Set(["net.IP", "net.CIDR", "kubernetes.Quantity", "kubernetes.Semver"]);

function compared(call: EstimatedCall): CallEstimate {
  const [a, b] = call.args as [Estimated, Estimated];
  if (call.name === "_==_" && a.type.name === b.type.name) {
    if (opaqueNames.has(a.type.name) || a.type.name.startsWith("kubernetes.authorization.")) return { cost: one };
    if (a.type.name === "kubernetes.NamedFormat") return { cost: walk({ min: 1, max: 64 }) };
    if (a.type.name === "kubernetes.URL") return { cost: walk({ min: 1, max: b.size === unknown ? 1 : b.size.max }) };
  }
  const max = Math.min(a.size.max, b.size.max);
  return { cost: walk({ min: max > 0 ? 1 : 0, max }) };
}

function wholeList(call: EstimatedCall): CallEstimate {
  const element = call.target?.elementType;
  if (element === undefined) return { cost: walk(targetSize(call)) };
  const isText = element.kind === "string" || element.kind === "bytes";
  const each = isText ? sum(one, walk(call.target?.elementSize() ?? unknown)) : one;
  return { cost: product(targetSize(call), each) };
}

/** The shortest and the longest text that replacing can leave. */
function replacedSize(text: Range, old: Range, by: Range): Range {
  const longest =
    old.min === 0 ? [Math.min(text.max + 1, most), text.max] : by.max <= old.min ? [0, text.max] : [Math.ceil(text.max / old.min), 0];
  const shortest =
    old.max === 0 ? [Math.min(text.min + 1, most), text.min] : old.max <= by.min ? [0, text.min] : [Math.ceil(text.min / old.max), 0];
  const [most1 = 0, keptMax = 0] = longest;
  const [least = 0, keptMin = 0] = shortest;
  return sum(product({ min: least, max: most1 }, by), { min: keptMin, max: keptMax });
}
