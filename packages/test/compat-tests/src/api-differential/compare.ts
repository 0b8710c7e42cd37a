// What counts when two servers answer the same request, and how their answers differ.
import { isJSONObject, stringifyExactJSON } from "@lenj/apimachinery";
import { parseExactJSON } from "@lenj/apimachinery/schema";

export interface Response {
  readonly code: number;
  readonly warnings: readonly string[];
  readonly body: string;
}

/** A response without what differs between any two runs: uids, times, versions, generated names and allocated addresses. */
export interface Outcome {
  readonly code: number;
  /** Of a failure. */
  readonly reason: string;
  /** `field type`, sorted and distinct. */
  readonly causes: readonly string[];
  readonly warnings: readonly string[];
  /** Of a success. */
  readonly object: unknown;
  /** Shown in reports, and not compared. */
  readonly message: string;
}

export interface Finding {
  /** The same for every request that has the same root cause: `object spec.ports[].protocol`. */
  readonly signature: string;
  readonly detail: string;
  /** Both found the object invalid, and differ only in the causes. */
  readonly isRejectedByBoth?: boolean;
}

interface Body {
  readonly kind?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly details?: { readonly uid?: string; readonly causes?: readonly { readonly field?: string; readonly reason?: string }[] };
  readonly metadata?: { readonly uid?: string; readonly name?: string; readonly generateName?: string };
}

/** Controllers inside the api-server write the status of these kinds, at a moment of their own. */
const selfManaged = /\/(customresourcedefinitions|apiservices|flowschemas)\/[^/?]+(\?|$|\/status)/;

const ruleKeys = ["verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs"];

export function outcomeOf(url: string, { code, warnings, body: text }: Response): Outcome {
  const body = (text.startsWith("{") ? parseExactJSON(text) : { message: text }) as Body;
  const shared = { code, warnings: [...new Set(warnings)].sort() };
  if (code >= 300) {
    const causes = [...new Set((body.details?.causes ?? []).map(({ field = "", reason = "" }) => `${field} ${reason}`))].sort();
    return { ...shared, reason: body.reason ?? "", causes, object: undefined, message: body.message ?? "" };
  }
  const { uid: ownUID = body.details?.uid, name = "", generateName } = body.metadata ?? {};
  let masked = text.replace(/"(?!2020)\d{4}-\d\d-\d\dT[\d:.]+Z"/g, '"(time)"').replace(/"10\.96\.\d+\.\d+"/g, '"(cluster IP)"');
  masked = masked.replace(/"(nodePort|healthCheckNodePort)":3\d{4}\b/g, '"$1":"(allocated)"');
  masked = masked.replace(/\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, (uid) => (uid === ownUID ? "(uid)" : "(other uid)"));
  masked = masked.replace(/X509SHA256=\w+/g, "(certificate)");
  if (generateName && name.length === generateName.length + 5) masked = masked.replaceAll(name, "(generated)");
  const object = parseExactJSON(masked) as { status?: object; metadata?: Record<string, unknown> };
  const { metadata } = object;
  if (metadata?.["resourceVersion"]) metadata["resourceVersion"] = "(version)";
  // Rules come in the order in which the bindings happen to be listed.
  for (const [name, rules] of Object.entries(object.status ?? {}))
    if (name.endsWith("esourceRules") && Array.isArray(rules))
      Object.assign(object.status as object, { [name]: Object.fromEntries(rules.map((rule) => [JSON.stringify(rule, ruleKeys), true])) });
  const isSelfManaged = selfManaged.test(url) && body.kind !== "Status";
  if (isSelfManaged) delete object.status;
  if (Array.isArray(metadata?.["managedFields"])) {
    // Entries are sorted by time, so their order depends on when a second ends.
    const entries = (metadata["managedFields"] as { manager: string; subresource?: string }[])
      .filter(({ subresource }) => !isSelfManaged || subresource !== "status")
      .map((entry) => [`${entry.manager}/${entry.subresource ?? ""}`, entry]);
    metadata["managedFields"] = Object.fromEntries(entries);
  }
  return { ...shared, reason: "", causes: [], object, message: "" };
}

/** Empty when the two agree. */
export function compareOutcomes(upstream: Outcome, lenj: Outcome): Finding[] {
  const detail = `upstream: ${upstream.code} ${upstream.message}\n    lenj: ${lenj.code} ${lenj.message}`;
  const only = (what: string, of: (outcome: Outcome) => readonly string[]): Finding[] => [
    ...of(upstream)
      .filter((item) => !of(lenj).includes(item))
      .map((item) => ({ signature: `${what} only upstream: ${general(item)}`, detail })),
    ...of(lenj)
      .filter((item) => !of(upstream).includes(item))
      .map((item) => ({ signature: `${what} only Lenj: ${general(item)}`, detail })),
  ];
  const causes = only("cause", ({ causes: all }) => all).map((one) => ({
    ...one,
    isRejectedByBoth: upstream.code === 422 && lenj.code === 422,
  }));
  if (upstream.code !== lenj.code || upstream.reason !== lenj.reason) {
    const isValidation = [upstream, lenj].every(({ code }) => code === 422 || code < 300) && causes.length > 0;
    return isValidation
      ? causes
      : [{ signature: `verdict: upstream ${upstream.code} ${upstream.reason}, Lenj ${lenj.code} ${lenj.reason}`, detail }];
  }
  return [...causes, ...only("warning", ({ warnings }) => warnings), ...compareValues(upstream.object, lenj.object, "")];
}

/** Without list positions and quoted values. */
export const general = (text: string): string => text.replace(/\[\d+\]/g, "[]").replace(/"[^"]*"/g, '"…"');

function compareValues(upstream: unknown, lenj: unknown, path: string): Finding[] {
  if (Array.isArray(upstream) && Array.isArray(lenj) && upstream.length === lenj.length)
    return upstream.flatMap((item, position) => compareValues(item, lenj[position], `${path}[]`));
  if (isJSONObject(upstream) && isJSONObject(lenj))
    return Object.keys({ ...upstream, ...lenj }).flatMap((key) =>
      compareValues(upstream[key], lenj[key], path === "" ? key : `${path}.${key}`),
    );
  if (upstream === lenj) return [];
  const show = (value: unknown): string => (value === undefined ? "absent" : stringifyExactJSON(value));
  const signature = `object: ${path.replace(/managedFields\.\w+\//, "managedFields./")}`;
  return [{ signature, detail: `upstream: ${show(upstream)}\n    lenj: ${show(lenj)}` }];
}
