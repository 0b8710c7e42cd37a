// Sets of fields in the form that managedFields stores: FieldsV1, a tree of path elements. Nothing is decoded to work with them.
//
// S1. A node without children is a member of the set; one with children is a member only where it says so with ".".
// S2. The root stands for the whole object, which nobody owns: there `{}` is the empty set.
// S3. Sets never change: what a function returns may share parts with what it was given.
// Source: sigs.k8s.io/structured-merge-diff fieldpath/set.go, serialize.go.
import { isJSONObject } from "../meta/json.js";
import { canonicalElement, compareElements, fieldElement, showElement } from "./path-element.js";

export interface FieldSet {
  readonly [element: string]: FieldSet;
}

export type MutableFieldSet = Record<string, FieldSet>;

/** A member without children; at the root, nothing. */
export const leaf: FieldSet = Object.freeze({});

export function isEmptySet(set: FieldSet): boolean {
  for (const element in set) if (element !== ".") return false;
  return true;
}

/** Whether the node itself belongs to the set. Not for the root. */
export function isMember(node: FieldSet): boolean {
  return node["."] !== undefined || isEmptySet(node);
}

/** The node of that membership and those children; undefined when nothing is left of it. */
export function nodeOf(isIn: boolean, children: FieldSet): FieldSet | undefined {
  if (isEmptySet(children)) return isIn ? leaf : undefined;
  if (isIn === (children["."] !== undefined)) return children;
  return isIn ? { ".": leaf, ...children } : withoutDot(children);
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptySet(a)) return b;
  const out: MutableFieldSet = {};
  for (const element in a) {
    if (element === ".") continue;
    const left = a[element] as FieldSet;
    const right = b[element];
    const isShared = right !== undefined && right !== left;
    out[element] = isShared ? (nodeOf(isMember(left) || isMember(right), union(left, right)) as FieldSet) : left;
  }
  for (const element in b) if (element !== "." && out[element] === undefined) out[element] = b[element] as FieldSet;
  return out;
}

/** What both have. */
export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  return combine(a, b, (left, right) =>
    right === undefined ? undefined : nodeOf(isMember(left) && isMember(right), intersection(left, right)),
  );
}

/** What `a` has and `b` has not. The children of a member that goes stay. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  return combine(a, b, (left, right) => (right === undefined ? left : nodeOf(isMember(left) && !isMember(right), difference(left, right))));
}

/** The same, but a member of `b` takes all that is below it away. */
export function differenceBelow(a: FieldSet, b: FieldSet): FieldSet {
  return combine(a, b, (left, right) => {
    if (right === undefined) return left;
    return isMember(right) ? undefined : nodeOf(isMember(left), differenceBelow(left, right));
  });
}

function combine(a: FieldSet, b: FieldSet, pair: (left: FieldSet, right: FieldSet | undefined) => FieldSet | undefined): MutableFieldSet {
  const out: MutableFieldSet = {};
  for (const element in a) {
    if (element === ".") continue;
    const node = pair(a[element] as FieldSet, b[element]);
    if (node !== undefined) out[element] = node;
  }
  return out;
}

/** A set of paths given by field names. */
export function setOfFields(paths: readonly (readonly string[])[]): FieldSet {
  let set: FieldSet = leaf;
  for (const path of paths) {
    const node = path.reduceRight<FieldSet>((child, name) => ({ [`f:${name}`]: child }), leaf);
    set = union(set, node);
  }
  return set;
}

/** Every member, as messages show paths: `.spec.containers[name="web"].image`. Those of one node come before those below it. */
export function pathsOf(set: FieldSet, prefix = ""): string[] {
  const elements = Object.keys(set)
    .filter((element) => element !== ".")
    .sort(compareElements);
  const members = elements.filter((element) => isMember(set[element] as FieldSet));
  return [
    ...members.map((element) => prefix + showElement(element)),
    ...elements.flatMap((element) => pathsOf(set[element] as FieldSet, prefix + showElement(element))),
  ];
}

/** Nodes of fields without parts, by their names: lists have many elements of one kind. */
const flatNodes = { members: new Map<string, FlatNode>(), others: new Map<string, FlatNode>() };
const flatNodesMax = 4096;
const ordered = new WeakSet<FieldSet>();

interface FlatNode {
  readonly node: FieldSet;
  /** Names with line breaks could pass for others, but never for as many. */
  readonly count: number;
}

/** The node whose children are the fields of these names, themselves without children. The same object for the same names. */
export function flatNode(names: readonly string[], isIn: boolean): FieldSet {
  const nodes = isIn ? flatNodes.members : flatNodes.others;
  const key = names.join("\n");
  const known = nodes.get(key);
  if (known?.count === names.length) return known.node;
  const node: MutableFieldSet = isIn ? { ".": leaf } : {};
  for (const element of names.map(fieldElement).sort()) node[element] = leaf;
  if (names.some((name) => name.includes("\n"))) return node;
  if (nodes.size >= flatNodesMax) nodes.clear();
  nodes.set(key, { node, count: names.length });
  ordered.add(node);
  return node;
}

/** `set` with its elements in the order in which they are stored; itself where they are. */
export function inOrder(set: FieldSet): FieldSet {
  let last: string | undefined;
  let isSorted = true;
  let changed: MutableFieldSet | undefined;
  for (const element in set) {
    if (last !== undefined && isSorted && compareStored(last, element) > 0) isSorted = false;
    last = element;
    const node = set[element] as FieldSet;
    if (node === leaf || ordered.has(node)) continue;
    const child = inOrder(node);
    if (child !== node) (changed ??= { ...set })[element] = child;
  }
  if (isSorted) return changed ?? set;
  const out: MutableFieldSet = {};
  const source = changed ?? set;
  for (const element of Object.keys(source).sort(compareStored)) out[element] = source[element] as FieldSet;
  return out;
}

/** Whether both have the same members. */
export function isSameSet(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true;
  let count = 0;
  for (const element in a) {
    const other = b[element];
    if (other === undefined || !isSameSet(a[element] as FieldSet, other)) return false;
    count++;
  }
  for (const _ in b) count--;
  return count === 0;
}

function compareStored(a: string, b: string): number {
  if (a === "." || b === ".") return a === b ? 0 : a === "." ? -1 : 1;
  return compareElements(a, b);
}

/** Reads FieldsV1 that a client may have written. Throws Error for what is none; steps of unknown kinds are left out. */
export function parseFieldSet(fields: unknown): FieldSet {
  if (!isJSONObject(fields)) throw new Error("fieldsV1 must be an object");
  return withoutDot(parseNode(fields as Record<string, unknown>));
}

function parseNode(fields: Readonly<Record<string, unknown>>): FieldSet {
  let isSame = true;
  const out: MutableFieldSet = {};
  for (const text in fields) {
    const below = fields[text];
    const element = text === "." ? text : canonicalElement(text);
    if (element !== undefined) out[element] = text !== "." && isJSONObject(below) ? parseNode(below as Record<string, unknown>) : leaf;
    if (element !== text || (out[element] !== below && text !== ".")) isSame = false;
  }
  if (isEmptySet(out) && out["."] !== undefined) return leaf;
  return isSame ? (fields as unknown as FieldSet) : out;
}

function withoutDot(set: FieldSet): FieldSet {
  if (set["."] === undefined) return set;
  const { ".": _self, ...rest } = set;
  return rest;
}
