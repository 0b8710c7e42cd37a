// Flattens objects into fields that can be compared between runs. A UID, address or generated name becomes the name of its object.
import { getOrInsert } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { identitiesOf, isBookkeeping, isDerived, isExpiringJob, maskOf, observedGenerations, unorderedLists } from "./masks.js";
import { canonicalKey, canonicalName, type Names, noNames } from "./names.js";
import { maskTimes } from "./times.js";
import type { Snapshot } from "./trace.js";

export type Fields = Readonly<Record<string, string>>;

export interface Flattened {
  readonly fields: Fields;
  /** What is not compared, but may be related to what is. */
  readonly masked: Fields;
}

/** All objects with one canonical name. */
export interface Entry extends Flattened {
  readonly count: number;
  readonly isDerived: boolean;
  readonly hasOwner: boolean;
  readonly isByOperator: boolean;
  /** It is a built-in controller's bookkeeping, with only the fields that the operator has changed. */
  readonly isEdit: boolean;
  /** They are finished Jobs with a TTL, which may be gone. */
  readonly isExpiring: boolean;
}

/** By "Kind/namespace/name". */
export type State = Readonly<Record<string, Entry>>;

export const currentGeneration = "<current>";
/** An observedGeneration gets this value without being written. */
export const outdatedGeneration = "<outdated>";
/** Ends the path of a list's items as a set, which can be compared even if their order is random. */
export const itemsSuffix = "[*]";
/** Between the values of several objects or keys that have one canonical name. */
export const separator = " | ";
/** Follows the canonical name of an object if the operator has created another of that name in a later step. */
export const superseded = "<superseded>";

/** In a DNS name, an address has dashes. */
const uidsAndAddresses = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b\d+([.-])\d+\2\d+\2\d+\b/g;
const [tokenVolumes, anyTokenVolume] = [/kube-api-access-\w{5}/g, "kube-api-access-*"];
const generatedSuffix = /^[bcdfghjklmnpqrstvwxz2456789]{5}$/;
const generatedPrefixLengthMax = 58;

function nameOf({ metadata = {} }: KubeObject, names: Names): string {
  const { name = "", generateName, labels } = metadata;
  const prefix = generateName?.slice(0, generatedPrefixLengthMax);
  if (prefix === undefined || !generatedSuffix.test(name.slice(prefix.length))) return canonicalName(name, names);
  const stem = (generateName ?? "").replace(`-${labels?.["pod-template-hash"]}-`, "-");
  return stem.endsWith("-") ? `${canonicalName(stem.slice(0, -1), names)}-*` : `${stem}*`;
}

export const subjectOf = (object: KubeObject, names: Names): string =>
  [object.kind, canonicalName(object.metadata?.namespace ?? "", names), nameOf(object, names)].filter(Boolean).join("/");

/** Items are matched by name or type where that is unique, so that an additional item is one difference. */
function keysOfItems(list: readonly unknown[]): string[] | undefined {
  const keys = list.map((item) => (item as { name?: unknown } | null)?.name ?? (item as { type?: unknown } | null)?.type);
  return keys.every((key) => typeof key === "string") && new Set(keys).size === keys.length ? keys : undefined;
}

/** `ofRun` replaces the parts of a text that belong to one run. Where `rename` gives keys one name, a field has all their values. */
export function flatten(
  object: KubeObject,
  ofRun: (text: string) => string = maskTimes,
  rename: (path: string, key: string) => string = (_, key) => key,
): Flattened {
  const fields: Record<string, string> = {};
  const masked: Record<string, string> = { "metadata.uid": object.metadata?.uid ?? "" };
  const mask = maskOf(object);
  const normalize = object.kind === "Pod" ? (text: string) => ofRun(text).replace(tokenVolumes, anyTokenVolume) : ofRun;
  const add = (path: string, text: string, record = fields): void => {
    const known = record[path];
    record[path] = typeof known === "string" ? [...known.split(separator), text].sort().join(separator) : text;
  };
  const visitList = (path: string, list: readonly unknown[]): void => {
    const texts = (): string[] => list.map((item) => normalize(typeof item === "string" ? item : JSON.stringify(item))).sort();
    if (path === "metadata.finalizers") return add(path, texts().join(", "));
    const keys = keysOfItems(list)?.map((key) => rename(path, normalize(key)));
    if (list.length > 1 && keys === undefined) add(path + itemsSuffix, texts().join(", "));
    if (list.length > 1 && keys !== undefined) add(path, keys.join(", "), unorderedLists.test(path) ? masked : fields);
    for (const [index, item] of list.entries()) visit(`${path}[${keys?.[index] ?? index}]`, item);
  };
  const visitEntry = (path: string, key: string, item: unknown): void => {
    const name = rename(path, key);
    if (name !== key) add(`${path}.${name}[key]`, key);
    visit(`${path}${path && "."}${name}`, item);
  };
  const visit = (path: string, value: unknown): void => {
    if (value === undefined) return;
    if (mask.test(path)) masked[path] = typeof value === "object" ? "" : String(value);
    else if (observedGenerations.test(path))
      add(path, Number(value) === object.metadata?.generation ? currentGeneration : outdatedGeneration);
    else if (typeof value !== "object" || value === null) add(path, normalize(String(value)));
    else if (Object.keys(value).length === 0) add(path, JSON.stringify(value), unorderedLists.test(path) ? masked : fields);
    else if (Array.isArray(value)) visitList(path, value);
    else for (const [key, item] of Object.entries(value)) visitEntry(path, normalize(key), item);
  };
  visit("", object);
  return { fields, masked };
}

/** The keys of one run, for `learnKeys`. */
export function collectKeys(snapshots: readonly Snapshot[], names: Names): Map<string, Set<string>> {
  const keys = new Map<string, Set<string>>();
  for (const snapshot of snapshots) {
    const normalize = normalizerOf(snapshot, names);
    for (const object of snapshot.objects) {
      const subject = subjectOf(object, names);
      flatten(object, normalize, (path, key) => {
        getOrInsert(keys, `${subject} ${path}`, () => new Set()).add(key);
        return key;
      });
    }
  }
  return keys;
}

function normalizerOf(snapshot: Snapshot, names: Names): (text: string) => string {
  const { objects, former = [], created = {} } = snapshot;
  const stepOf = ({ metadata }: KubeObject): number => created[metadata?.uid ?? ""] ?? Number.NaN;
  // Pods are replicas of each other, whatever their age.
  const ageOf = (object: KubeObject): string =>
    object.kind !== "Pod" && objects.some((other) => stepOf(other) > stepOf(object) && subjectOf(other, names) === subjectOf(object, names))
      ? superseded
      : "";
  const identities = new Map([
    ...former.map(([value, what]) => [value, `<${what} of a deleted object>`] as const),
    ...objects.flatMap((object) =>
      identitiesOf(object).map(([value, what]) => [value, `<${what} of ${subjectOf(object, names)}>`] as const),
    ),
  ]);
  const aliases = objects
    .map((object) => [object.metadata?.name ?? "", nameOf(object, names) + ageOf(object)] as const)
    .filter(([name, alias]) => name !== alias)
    .sort(([a], [b]) => b.length - a.length);
  return (text) =>
    maskTimes(
      aliases
        .reduce((result, [name, alias]) => result.replaceAll(name, alias), text)
        .replace(uidsAndAddresses, (value) => identities.get(value) ?? identities.get(value.replaceAll("-", ".")) ?? value),
      snapshot,
    );
}

/** The fields of several objects: one value if all agree, and otherwise all values. */
function merge(all: readonly Fields[]): Fields {
  if (all.length === 1) return all[0] ?? {};
  const valueAt = (path: string): string => {
    const values = all.map((fields) => fields[path] ?? "<unset>").sort();
    return (values[0] === values.at(-1) ? values.slice(0, 1) : values).join(separator);
  };
  return Object.fromEntries([...new Set(all.flatMap(Object.keys))].map((path) => [path, valueAt(path)]));
}

/** Those of `originals` that are not among `others`. Generated names differ between runs, so such objects are matched one for one. */
export function exceptOriginals(originals: readonly KubeObject[] = [], others: readonly KubeObject[] = []): KubeObject[] {
  const subjects = others.map((object) => subjectOf(object, noNames));
  return originals.filter((object) => {
    const index = subjects.indexOf(subjectOf(object, noNames));
    if (index >= 0) subjects.splice(index, 1);
    return index < 0;
  });
}

/** A snapshot has only what its run has written. This adds what only other runs have written, as it was before. */
export const withOriginals = (snapshot: Snapshot, originals: readonly KubeObject[]): Snapshot => ({
  ...snapshot,
  objects: [...snapshot.objects, ...exceptOriginals(originals, snapshot.originals)],
});

export function stateOf(snapshot: Snapshot, names: Names): State {
  const live = new Set(snapshot.objects.map(({ metadata }) => metadata?.uid));
  const normalize = normalizerOf(snapshot, names);
  const groups = new Map<string, KubeObject[]>();
  const editsOf = ({ metadata }: KubeObject): readonly string[] | undefined => snapshot.edits?.[metadata?.uid ?? ""];
  const comparedPartOf = (object: KubeObject): Flattened => {
    const subject = subjectOf(object, names);
    const [whole, paths] = [flatten(object, normalize, (path, key) => canonicalKey(`${subject} ${path}`, key, names)), editsOf(object)];
    return paths === undefined
      ? whole
      : { fields: Object.fromEntries(Object.entries(whole.fields).filter(([path]) => paths.includes(path))), masked: {} };
  };
  for (const object of snapshot.objects.filter((one) => !isBookkeeping(one) || editsOf(one) !== undefined)) {
    const subject = subjectOf(object, names);
    groups.set(subject, [...(groups.get(subject) ?? []), object]);
  }
  const entryOf = (group: readonly KubeObject[]): Entry => {
    const all = group.map(comparedPartOf);
    return {
      count: group.length,
      isDerived: group.every(isDerived),
      hasOwner: group.every(({ metadata }) => metadata?.ownerReferences?.some(({ uid }) => live.has(uid))),
      isByOperator: group.every(({ metadata }) => snapshot.created?.[metadata?.uid ?? ""] !== undefined),
      isExpiring: group.every(isExpiringJob),
      isEdit: group.every(isBookkeeping),
      fields: merge(all.map(({ fields }) => fields)),
      masked: merge(all.map(({ masked }) => masked)),
    };
  };
  return Object.fromEntries([...groups].map(([subject, group]) => [subject, entryOf(group)]));
}

export type IgnoreTest = (subject: string, path?: string) => boolean;

/** Compiles a check file's `ignore`. A pattern also covers the fields below it, and may leave out the namespace. */
export function compileIgnore(patterns: readonly string[]): IgnoreTest {
  const sourceOf = (glob: string, any: string): string => glob.replace(/[^\w*]/g, "\\$&").replaceAll("*", any);
  const expressions = patterns.map((pattern) => {
    const [subject = "", path] = pattern.trim().split(/\s+/);
    return new RegExp(`^${sourceOf(subject, "\\S*")}(/\\S*)? ${path === undefined ? "" : `${sourceOf(path, ".*")}($|[.[])`}`);
  });
  return (subject, path = "") =>
    expressions.some((expression) => [subject, subject.replace(/\/.*\//, "/")].some((name) => expression.test(`${name} ${path}`)));
}
