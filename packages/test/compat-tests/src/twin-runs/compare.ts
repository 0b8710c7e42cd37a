// Finds the differences between two observations of a scenario, and names the kind of each.
import { equalJSON, isRecord } from "@lenj/base";
import type { Observation } from "./observe.js";
import { type Fields, type Scenario, subjectOf } from "./scenario.js";

export interface Difference {
  /** Equal for differences that probably have the same cause. */
  readonly kind: string;
  readonly step: number;
  readonly path: readonly string[];
  readonly upstream: unknown;
  readonly lenj: unknown;
}

type Leaf = Omit<Difference, "step">;

/** If one of these members differs, the others differ in consequence. */
const leadingKeys = ["code", "types", "kind", "message"];

/** Ends after the first step that leaves the clusters in different states, since later differences may follow from it. */
export function compare(scenario: Scenario, upstream: Observation, lenj: Observation): Difference[] {
  const differences: Difference[] = [];
  for (const [step, theirs] of upstream.entries()) {
    const [ours, operation] = [lenj[step] ?? {}, scenario.operations[step]];
    const subject = operation === undefined ? "" : subjectOf(operation);
    const codeOf = (one: Fields): unknown => (one["response"] as Fields | undefined)?.["code"];
    const keys = codeOf(theirs) === codeOf(ours) ? keysOf({ response: true, ...theirs }, ours) : ["response"];
    const leaves = keys.flatMap((key) => [...leavesOf(theirs[key], ours[key], [key], channelOf(key, subject, theirs[key], ours[key]))]);
    differences.push(...leaves.map((leaf) => ({ ...leaf, step })));
    if (codeOf(theirs) !== codeOf(ours)) break;
    if (
      leaves.some(({ path }) =>
        /^object (?!EndpointSlice)[^.]+$|^(object .*|response\.body)\.(spec\.replicas|metadata\.(deletionTimestamp|finalizers))$/.test(
          path.join("."),
        ),
      )
    )
      break;
  }
  return differences;
}

export function valueAt(observation: Observation, { step, path }: Difference): unknown {
  return path.reduce<unknown>((value, key) => (value as Fields | undefined)?.[key], observation[step]);
}

const keysOf = (a: object, b: object): string[] => [...new Set([...Object.keys(a), ...Object.keys(b)])];

function channelOf(key: string, subject: string, upstream: unknown, lenj: unknown): string {
  const [channel = "", topic] = key.split(" ");
  if (channel === "response") return `response ${subject.replace(/ \w+\//, " */").replace(/ (?!pods|namespaces)\w+$/, " *")}`;
  if (channel === "audit") return channel;
  if (channel === "review")
    return upstream !== undefined && lenj !== undefined ? channel : `review ${topic?.replace(/\w+:(\w+):(?!pods)\w+/, "$1:*")}`;
  return `${channel} ${topic}`;
}

function* leavesOf(upstream: unknown, lenj: unknown, path: readonly string[], kind: string): Generator<Leaf> {
  if (equalJSON(upstream, lenj)) return;
  if (Array.isArray(upstream) && Array.isArray(lenj) && upstream.length === lenj.length) {
    for (const [index, item] of upstream.entries()) yield* leavesOf(item, lenj[index], [...path, String(index)], kind);
  } else if (isRecord(upstream) && isRecord(lenj)) {
    const leading = leadingKeys.find((key) => key in upstream && key in lenj && !isRecord(upstream[key]) && upstream[key] !== lenj[key]);
    // A difference within an object has the same cause in every channel that shows the object.
    const { kind: objectKind, reason } = upstream;
    const isStatus = objectKind === "Status" || (path.at(-1) === "responseStatus" && reason !== undefined);
    const isObject = typeof objectKind === "string" && "metadata" in upstream;
    const base = isStatus ? `Status ${reason ?? "Success"}` : isObject ? objectKind.replace(/List$/, "") : kind;
    if (leading !== undefined)
      yield { kind: `${base}.${leading}: ${contrastOf(leading, String(upstream[leading]), String(lenj[leading]))}`, path, upstream, lenj };
    else
      for (const key of keysOf(upstream, lenj)) {
        const note = path.at(-1) === "causes" && isReworded(key, upstream, lenj) ? " reworded" : "";
        yield* leavesOf(upstream[key], lenj[key], [...path, key], `${base}${note}.${key}`);
      }
  } else {
    yield { kind: `${generalize(kind, path)}: ${formOf(upstream, lenj)}`, path, upstream, lenj };
  }
}

/** Whether each side has a cause of this one's field and type that the other words differently. A cause reads "FIELD TYPE MESSAGE". */
function isReworded(cause: string, upstream: Fields, lenj: Fields): boolean {
  const head = /^.*? FieldValue\w+ /.exec(cause)?.[0] ?? cause;
  const hasOwnWords = (one: Fields, other: Fields): boolean => Object.keys(one).some((text) => text.startsWith(head) && !(text in other));
  return hasOwnWords(upstream, lenj) && hasOwnWords(lenj, upstream);
}

function generalize(kind: string, [channel = ""]: readonly string[]): string {
  const general = kind.replace(/^(\w+)\.items\./, "$1.").replace(/(\.managedFields)\.[^.]+(\.\w+)?.*/, "$1$2");
  // An API server treats these parts alike for all kinds.
  const isCommon = /^[A-Z]\w+\.(metadata\.|status$)/.test(general) && !channel.startsWith("object");
  return isCommon ? general.replace(/^\w+/, `${channel.split(" ")[0]} object`) : general;
}

function formOf(upstream: unknown, lenj: unknown): string {
  if (upstream === undefined) return "only in Lenj";
  return lenj === undefined ? "only upstream" : "differs";
}

function contrastOf(key: string, upstream: string, lenj: string): string {
  if (key === "types") return upstream.length > lenj.length ? "fewer events in Lenj" : "more or other events in Lenj";
  if (key !== "message") return `${upstream} upstream, ${lenj} in Lenj`;
  // The last words of a message say most about its origin.
  return upstream
    .replace(/"[^"]*"|\S*[\d$]\S*|\{.*\}/g, "_")
    .replace(/\S+ _/g, "_")
    .split(/\s+/)
    .slice(-5)
    .join(" ");
}

/** The paths at which two values differ. */
export const changedPaths = (a: unknown, b: unknown): string[] => [...leavesOf(a, b, [], "")].map(({ path }) => path.slice(0, 3).join("."));
