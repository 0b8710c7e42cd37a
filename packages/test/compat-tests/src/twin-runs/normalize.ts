// Replaces what two clusters cannot have in common: generated names, UIDs, times, resource versions, allocated values and secrets.
import { attempt, canonicalJSON, compareStrings, getOrInsert, isRecord } from "@lenj/base";
import { idleFieldWarning } from "../api-differential/explained.js";
import type { Fields } from "./scenario.js";
import type { Witness } from "./witness.js";

const uid = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const time = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| \+0000 UTC)|\w{3}, \d+ \w{3} \d{4} [\d:]{8} \S+/g;
/** The random suffix of a generated name, and the minute in the name of a CronJob's Job. */
const suffix = /(?<=-)([bcdfghjklmnpqrstvwxz2456789]{5}|\d{8})\b/g;
const allocatedAddress = /\b10\.(96|244)\.\d+\.\d+/g;
const hashLabels = ["pod-template-hash", "controller-revision-hash", "controller.kubernetes.io/hash"];
const opaqueKeys = new Set([
  "resourceVersion",
  "continue",
  "nodePort",
  "healthCheckNodePort",
  "ca.crt",
  "certificate",
  "auditID",
  "iat",
  "nbf",
]);
/** Lists whose order depends on timing, on generated names or on the order of a Go map. */
const unorderedKeys = new Set([
  "causes",
  "endpoints",
  "addresses",
  "notReadyAddresses",
  "subsets",
  "taints",
  "reservedFor",
  "active",
  "warnings",
]);

/** OpenShift's build of Kubernetes adds a ConfigMap to each namespace, and projects it into each pod. */
export const isOfDistribution = (text: string): boolean => text.includes("openshift-service-ca.crt");

export class Normalizer {
  readonly #namespace: string;
  readonly #uids = new Map<string, string>();
  readonly #hashes = new Map<string, string>();
  readonly #texts = new Map<string, string>();

  /** A UID stands for its object and for how many had that name before. A template's hash stands for its order of appearance. */
  constructor(namespace: string, { histories }: Witness) {
    this.#namespace = namespace;
    for (const { object } of [...histories.values()].flat()) {
      const hash = hashLabels.map((label) => object.metadata?.labels?.[label]).find((value) => value !== undefined);
      if (hash !== undefined) getOrInsert(this.#hashes, hash.replace(/.*-/, ""), () => `$hash${this.#hashes.size}`);
    }
    for (const events of histories.values()) {
      const uids = new Set(events.map(({ object }) => object.metadata?.uid ?? ""));
      const { kind, metadata } = events[0]?.object ?? {};
      for (const [index, value] of [...uids].entries()) this.#uids.set(value, `$uid(${kind} ${this.text(metadata?.name ?? "")} ${index})`);
    }
    this.#texts.clear();
  }

  /** Most texts come many times, as the keys of objects do. */
  text(text: string): string {
    return getOrInsert(this.#texts, text, () => this.#replace(text));
  }

  #replace(text: string): string {
    let result = text.replaceAll(this.#namespace, () => "$ns");
    for (const [hash, name] of this.#hashes) result = result.replaceAll(hash, () => name);
    return (
      result
        .replace(uid, (value) => this.#uids.get(value) ?? "$uid")
        .replace(time, () => "$time")
        .replace(suffix, "*")
        .replace(allocatedAddress, () => "$ip")
        .replace(/(ResourceVersion in [a-z ]+(?:: |\()|continue=)[\w-]+/g, "$1*")
        .replace(/(resourceVersion=(?=\d\d)|current: |too old resource version: \d+ \()\d+/g, "$1*")
        .replace(/ in scheme "[^"]*"/, "")
        .replace(/(into Go value of type ).*?( \(\S+\))?$/, "$1*$2")
        .replace(/(duplicate nodePort: \{\w+ )\d+/, "$1*")
        // The position of a webhook depends on the configurations that other scenarios add.
        .replace(/(round_\d_index_)\d+/, "$1*")
        // Upstream visits fields and versions in the order of a Go map, and reports the first that fails.
        .replace(/(errors:\n +)?\.(unknown|metadata\.Name): field not declared in schema.*/s, "*: field not declared in schema")
        .replace(/(failed to convert \w+ object at version )[^:]+/, "$1*")
        .replace(/selfType\d+/g, "selfType")
        .replace(/csi-[0-9a-f]{64}/, "csi-*")
        .replace(/X509SHA256=\w+/, "X509SHA256=*")
        .replace(/0\/\d+ nodes are available.*/s, ownReasons)
    );
  }

  value(value: unknown, key = ""): unknown {
    if (opaqueKeys.has(key) && value !== "" && !isRecord(value)) return `$${key}`;
    // Whether the scheduler tries a pod again, and updates its condition, depends on the nodes that other scenarios add.
    if (key === "message" && /^0\/\d+ nodes/.test(String(value))) return "$unschedulable";
    if (typeof value === "string") return key === "token" ? this.value(claimsOf(value)) : this.text(value);
    if (Array.isArray(value)) return this.#list(value, key);
    if (!isRecord(value)) return value;
    const fields = withoutAges(value["reason"] === "Invalid" && isRecord(value["details"]) ? withoutGoValues(value) : value);
    const result: Record<string, unknown> = {};
    for (const name in fields) result[this.text(name)] = this.value(fields[name], name);
    return result;
  }

  #list(list: readonly unknown[], key: string): unknown {
    const items = list
      .filter((item) => key !== "sources" || !isOfDistribution(JSON.stringify(item)))
      .filter((item) => key !== "warnings" || !idleFieldWarning.test(String(item)))
      .map((item) => this.value(item)) as Fields[];
    if (unorderedKeys.has(key)) return sorted(items);
    // Upstream orders these by time, in whole seconds.
    const nameOf = {
      managedFields: (item: Fields) => [item["manager"], item["operation"], item["subresource"]].join(" ").trim(),
      conditions: (item: Fields) => String(item["type"]),
    }[key];
    return nameOf === undefined ? items : keyed(items.map((item) => [nameOf(item), item]));
  }
}

/** Upstream repeats causes, orders some by chance, and quotes objects and their differences as its Go types. The message lists the causes. */
function withoutGoValues(status: Fields): Fields {
  const { causes = [], ...details } = status["details"] as { causes?: Fields[] };
  const texts = causes.map(({ field, reason, message }) =>
    `${field} ${reason} ${message}`
      .replace(/ value: \[?\{.*\}\]?(?=: |$)/s, " value: *")
      .replace(/\n(@@| +[-+] ).*/s, "")
      .replace(/(nodePort \S+ Duplicate value: )\d+/, "$1*")
      .replace(/^(patch .*): (json: cannot unmarshal|cannot convert|cannot restore|unrecognized type).*/s, "$1: *")
      .replace(/^(patch \S+ Invalid value: )".*"(?=: )/s, "$1*"),
  );
  const message = String(status["message"]).replace(/( is invalid): .*/s, "$1");
  return { ...status, message, details: { ...details, causes: Object.fromEntries(texts.map((text) => [text, true])) } };
}

/** The cells of a Table's row show ages and node ports. */
function withoutAges(row: Fields): Fields {
  const { cells } = row;
  const masked = (cell: unknown): unknown => (typeof cell === "string" ? cell.replace(/^(\d+[smhdy])+$|\b3\d{4}\b/g, "*") : cell);
  return Array.isArray(cells) ? { ...row, cells: cells.map(masked) } : row;
}

function sorted<T>(items: readonly T[]): T[] {
  return items
    .map((item) => [canonicalJSON(item), item] as const)
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([, item]) => item);
}

/** Values with the same name, such as the pods of a ReplicaSet, are numbered in the order of their content. */
export function keyed(entries: readonly (readonly [string, unknown])[]): Fields {
  const result: Record<string, unknown> = {};
  const isUnique = new Set(entries.map(([name]) => name)).size === entries.length;
  for (const [name, value] of isUnique ? entries.toSorted(([a], [b]) => compareStrings(a, b)) : sorted(entries)) {
    let key = name;
    for (let number = 2; key in result; number++) key = `${name} #${number}`;
    result[key] = value;
  }
  return result;
}

/** A token stands for its claims, and its expiry for its lifetime. */
function claimsOf(token: string): unknown {
  const decode = (text: string): string => Buffer.from(text, "base64url").toString();
  const claims = attempt(() => JSON.parse(decode((token.includes(".") ? token : decode(token)).split(".")[1] ?? "")) as Fields);
  return claims === undefined ? token : { ...claims, ...("exp" in claims && { exp: Number(claims["exp"]) - Number(claims["iat"]) }) };
}

/** The scheduler also counts the nodes of other scenarios. This keeps the reasons that only a scenario's own nodes can give. */
function ownReasons(message: string): string {
  const reasons =
    message
      .replace(/ preemption:.*/s, "")
      .match(
        /Insufficient \w+|anti-affinity|[uU]nbound immediate|persistent ?volume\w*|[^,.\d]*(claim|pool|volume count|not found)[^,.]*/g,
      ) ?? [];
  return `0/N nodes are available: ${[...new Set(reasons)].join(", ")}`;
}
