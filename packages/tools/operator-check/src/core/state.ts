// Reduces objects to what two correct runs have in common: no times, UIDs, addresses, generated names or rollout history.
import type { KubeObject } from "@lenj/client";
import { canonicalName, type Names } from "./names.js";

export type Fields = Readonly<Record<string, string>>;

/** All objects with one canonical name. */
export interface Entry {
  readonly count: number;
  readonly isDerived: boolean;
  readonly hasOwner: boolean;
  readonly fields: Fields;
}

/** By "Kind/namespace/name". */
export type State = Readonly<Record<string, Entry>>;

const noiseKinds = /^(Event|Lease|Node|CSINode|IPAddress|ControllerRevision|(Cluster)?KopfPeering)$/;
const volatileKeys =
  /^(managedFields|containerID|nodeName|nodePort|healthCheckNodePort|collisionCount)$|(resource-?version|selected-node|topology\.kubernetes\.io\/zone|pod-template-hash|controller-revision-hash)$/i;
/** In a spec or in data, such a key is what the user asked for. */
const isCounter = (path: string, key: string): boolean => /(generation|revision)$/i.test(key) && /(^|\.)(metadata|status)\b/.test(path);
const derivedPodFields = /^(metadata\.(labels|finalizers|deletionTimestamp)|status\.phase|spec\.containers\[[^\]]*\]\.image$)/;
const times = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?/g;
const uids = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const clusterAddresses = /\b10\.(96|200|24\d|25[0-5])\.\d+\.\d+\b/g;
const generatedSuffix = /^[bcdfghjklmnpqrstvwxz2456789]{5}$/;
const generatedPrefixLengthMax = 58;

export const isLock = (object: KubeObject): boolean =>
  object.kind === "Lease" || object.metadata?.annotations?.["control-plane.alpha.kubernetes.io/leader"] !== undefined;

/** Its changes say nothing about the operator's progress. */
export const isNoise = (object: KubeObject): boolean => noiseKinds.test(object.kind ?? "") || isLock(object);

/** A built-in workload controller manages it. */
export const isDerived = ({ metadata }: KubeObject): boolean =>
  metadata?.ownerReferences?.some(({ apiVersion }) => /^(apps|batch)\//.test(apiVersion ?? "")) === true;

/** Bookkeeping of built-in controllers, which follows from objects that are compared. */
export function isBookkeeping(object: KubeObject): boolean {
  const { labels = {}, annotations = {} } = object.metadata ?? {};
  if (object.kind === "ReplicaSet") return isDerived(object);
  if (object.kind === "PersistentVolume") return "pv.kubernetes.io/provisioned-by" in annotations;
  if (object.kind === "EndpointSlice") return labels["endpointslice.kubernetes.io/managed-by"]?.endsWith(".k8s.io") === true;
  return object.kind === "Endpoints" && object.metadata?.ownerReferences === undefined;
}

function nameOf({ metadata = {} }: KubeObject, names: Names): string {
  const { name = "", generateName, labels } = metadata;
  const prefix = generateName?.slice(0, generatedPrefixLengthMax);
  if (prefix === undefined || !generatedSuffix.test(name.slice(prefix.length))) return canonicalName(name, names);
  const stem = (generateName ?? "").replace(`-${labels?.["pod-template-hash"]}-`, "-");
  return stem.endsWith("-") ? `${canonicalName(stem.slice(0, -1), names)}-*` : `${stem}*`;
}

export const subjectOf = (object: KubeObject, names: Names): string =>
  [object.kind, canonicalName(object.metadata?.namespace ?? "", names), nameOf(object, names)].filter(Boolean).join("/");

/** Items are matched by name or type where that is unique, because their order often depends on timing. That of init containers does not. */
function itemsOf(list: readonly unknown[]): [string, unknown][] {
  const keys = list.map((item) => (item as { name?: unknown } | null)?.name ?? (item as { type?: unknown } | null)?.type);
  const isKeyed = keys.every((key) => typeof key === "string") && new Set(keys).size === keys.length;
  return list.flatMap((item, index) => (/^kube-api-access-/.test(`${keys[index]}`) ? [] : [[`${isKeyed ? keys[index] : index}`, item]]));
}

/** `rename` replaces generated names and UIDs in a text. */
export function fieldsOf(object: KubeObject, rename: (text: string) => string = (text) => text): Fields {
  const fields: Record<string, string> = {};
  const visit = (path: string, value: unknown): void => {
    if (Array.isArray(value)) {
      const items = itemsOf(value);
      if (path.endsWith(".initContainers") && items.length > 1) fields[path] = items.map(([key]) => rename(key)).join(", ");
      for (const [key, item] of items) visit(`${path}[${rename(key)}]`, item);
    } else if (typeof value === "object") {
      // An empty rule or selector matches everything.
      if (value !== null && Object.keys(value).length === 0 && /^spec\b/.test(path) && !/\.(metadata|status)\b/.test(path))
        fields[path] = "{}";
      for (const [key, item] of Object.entries(value ?? {}))
        if (!volatileKeys.test(key) && !isCounter(path, key)) visit(`${path}${path && "."}${rename(key)}`, item);
    } else if (value !== undefined) {
      const text = rename(String(value)).replace(times, "<time>").replace(clusterAddresses, "<address>");
      if (text !== "<time>" || path === "metadata.deletionTimestamp") fields[path] = text;
    }
  };
  const { finalizers, generation } = object.metadata ?? {};
  visit("", { ...object, metadata: { ...object.metadata, finalizers: finalizers?.toSorted().join(", ") || undefined } });
  const observed = (object as { status?: { observedGeneration?: unknown } }).status?.observedGeneration;
  if (observed !== undefined) fields["status.observedGeneration"] = Number(observed) === generation ? "<current>" : "<outdated>";
  return fields;
}

export function stateOf(objects: readonly KubeObject[], names: Names): State {
  const live = new Set(objects.map(({ metadata }) => metadata?.uid));
  const aliases = objects
    .map((object) => [object.metadata?.name ?? "", nameOf(object, names)] as const)
    .filter(([name, alias]) => name !== alias)
    .sort(([a], [b]) => b.length - a.length);
  const rename = (text: string): string =>
    aliases.reduce(
      (result, [name, alias]) => result.replaceAll(name, alias),
      text.replace(uids, (uid) => (live.has(uid) ? "<uid>" : "<unknown uid>")),
    );
  const groups = new Map<string, KubeObject[]>();
  for (const object of objects.filter((one) => !isBookkeeping(one))) {
    const subject = subjectOf(object, names);
    groups.set(subject, [...(groups.get(subject) ?? []), object]);
  }
  const entryOf = (group: readonly KubeObject[]): Entry => {
    const all = group.map((object) => fieldsOf(object, rename));
    const isDerivedPod = group.every((object) => object.kind === "Pod" && isDerived(object));
    const paths = [...new Set(all.flatMap(Object.keys))].filter((path) => !isDerivedPod || derivedPodFields.test(path));
    const valueAt = (path: string): string => [...new Set(all.map((fields) => fields[path] ?? "<unset>"))].sort().join(" | ");
    return {
      count: group.length,
      isDerived: group.every(isDerived),
      hasOwner: group.every(({ metadata }) => metadata?.ownerReferences?.some(({ uid }) => live.has(uid))),
      fields: Object.fromEntries(paths.map((path) => [path, valueAt(path)])),
    };
  };
  return Object.fromEntries([...groups].map(([subject, group]) => [subject, entryOf(group)]));
}

/** Compiles a check file's `ignore`. A pattern also covers the fields below it, and may leave out the namespace. */
export function compileIgnore(patterns: readonly string[]): (subject: string, path?: string) => boolean {
  const sourceOf = (glob: string, any: string): string => glob.replace(/[^\w*]/g, "\\$&").replaceAll("*", any);
  const expressions = patterns.map((pattern) => {
    const [subject = "", path] = pattern.trim().split(/\s+/);
    return new RegExp(`^${sourceOf(subject, "\\S*")}(/\\S*)? ${path === undefined ? "" : `${sourceOf(path, ".*")}($|[.[])`}`);
  });
  return (subject, path = "") =>
    expressions.some((expression) => [subject, subject.replace(/\/.*\//, "/")].some((name) => expression.test(`${name} ${path}`)));
}
