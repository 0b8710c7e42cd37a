// Says what a failed check has seen, in the terms of kubectl. Pure.
import { plural } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { LabStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";

const valueLengthMax = 120;
const retryAdvice =
  " Its last attempt to create a pod failed: `kubectl describe replicasets` says why. After a repair, the next may take minutes, unless you scale down and up again.";

export const nameOf = ({ kind = "", metadata }: KubeObject): string => `${kind.toLowerCase()}/${metadata?.name}`;

/** With a pod's node, and whether a node is cordoned. */
function placeOf(object: KubeObject): string {
  const node = valueAt(object, "spec.nodeName");
  return `${nameOf(object)}${node ? ` on ${node}` : valueAt(object, "spec.unschedulable") ? " (cordoned)" : ""}`;
}

/** `[*]` gives a list with a value for each item. */
function valueAt(root: unknown, path: string): unknown {
  const [key, ...rest] = path.match(/\w+|\*/g) ?? [];
  if (key === undefined) return root ?? undefined;
  if (key === "*") return Array.isArray(root) ? root.map((item) => valueAt(item, rest.join("."))) : undefined;
  return valueAt((root as Record<string, unknown> | null | undefined)?.[key], rest.join("."));
}

function formatConditions(object: KubeObject): string {
  const conditions = valueAt(object, "status.conditions") as corev1.PodCondition[];
  const texts = conditions.map(({ type, status, reason }) => `${type}=${status}${reason ? ` (${reason})` : ""}`);
  return `the conditions are ${texts.join(", ") || "empty"}`;
}

function formatField(object: KubeObject, path: string): string {
  const value = valueAt(object, path);
  if (path.startsWith("status.conditions[*]") && Array.isArray(value)) return formatConditions(object);
  const values = (Array.isArray(value) && value.length > 0 ? value : [value]).filter((one) => one !== undefined);
  const text = values.map((one) => JSON.stringify(one)).join(", ") || "not set";
  return `${path} is ${text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text}`;
}

/** A name before a parenthesis is a method. */
const selection = String.raw`((?:\.\??\w+\b(?!\()|\[\d+\])+)(?:\.orValue\(\[\]\))?(?:\.(?:all|exists|filter|map)\((\w+),)?`;

/** The paths that the expression reads below a variable, also in the items that a macro visits. */
function pathsBelow(variable: string, expression: string): string[] {
  return [...expression.matchAll(new RegExp(`(?<![\\w.])${variable}${selection}`, "g"))].flatMap(({ 1: path = "", 2: item, index }) => {
    const inner = item === undefined ? [] : pathsBelow(item, expression.slice(index + 1));
    return inner.length === 0 ? path.replaceAll("?", "") : inner.map((rest) => `${path.replaceAll("?", "")}[*]${rest}`);
  });
}

/** The values of the fields that a CEL expression reads. `object` is the one that does not satisfy it. */
export function describeFields(expression: string, object: KubeObject, objects: readonly KubeObject[]): string {
  const variables = [["object", object] as const, ...objects.map((one, index) => [`objects\\[${index}\\]`, one] as const)];
  const fields = variables.flatMap(([variable, source]) =>
    pathsBelow(variable, expression)
      .filter((path, _, all) => !all.some((other) => other.startsWith(`${path}[*]`)))
      .filter((path) => valueAt(source, path) !== undefined || !expression.includes(`!has(object${path})`))
      .map((path) => [nameOf(source), formatField(source, path.slice(1))] as const),
  );
  const sentences = [...new Set(fields.map(([name]) => name))].map(
    (name) => `In ${name}, ${[...new Set(fields.flatMap(([other, text]) => (other === name ? text : [])))].join("; ")}.`,
  );
  if (sentences.length === 0 || /\bobjects\b(?!\[)/.test(expression)) sentences.push(`Found ${objects.map(placeOf).join(", ")}.`);
  return sentences.join(" ");
}

/** Like the STATUS column. */
export function reasonOf({ status = {} }: corev1.Pod): string {
  const states = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].map(({ state }) => state?.waiting?.reason);
  const scheduling = status.conditions?.find(({ type, status }) => type === "PodScheduled" && status === "False")?.reason;
  return states.find(Boolean) ?? scheduling ?? status.phase ?? "Pending";
}

export function describeWorkload(object: KubeObject, replicasMin: number): string {
  const name = nameOf(object);
  const count = (...paths: string[]): number => Number(paths.map((path) => valueAt(object, path)).find(Boolean) ?? 0);
  if (object.kind === "Pod") return `${name} is not Ready. Its status is ${reasonOf(object as corev1.Pod)}.`;
  if (object.kind === "CronJob") return `${name} ${valueAt(object, "spec.suspend") ? "is suspended" : "has not run successfully yet"}.`;
  if (object.kind === "Job")
    return `${name} has ${count("status.succeeded")} succeeded, ${count("status.active")} active and ${count("status.failed")} failed pods. Expected it to complete with ${replicasMin} or more.`;
  const desired = count("spec.replicas", "status.desiredNumberScheduled");
  if (desired < replicasMin) return `${name} is scaled to ${desired}. Expected at least ${replicasMin}.`;
  if (count("status.observedGeneration") < count("metadata.generation")) return `No controller has observed the last change of ${name}.`;
  const isRejected = (valueAt(object, "status.conditions[*].type") as unknown[] | undefined)?.includes("ReplicaFailure");
  const updated = `, of which ${count("status.updatedReplicas", "status.updatedNumberScheduled")} up to date`;
  const pods = `${plural(count("status.replicas", "status.currentNumberScheduled"), "pod")}${object.kind === "ReplicaSet" ? "" : updated}`;
  return `${name} has ${pods}, and ${count("status.availableReplicas", "status.numberAvailable")} available. Expected ${desired} of each.${isRejected ? retryAdvice : ""}`;
}

/** The processes, and the partitions and the leader if the expression reads them. */
export function describeLab(expression: string, { processes, cuts }: Pick<LabStatus, "processes" | "cuts">): string {
  const stopped = processes
    .filter(({ state }) => state !== "running")
    .map(({ name, state }) => `${name} is ${state === "held" ? "stopped" : state}`);
  const leader = processes.find(({ kind, role }) => kind === "store" && role === "leader")?.name ?? "unknown";
  const partitions = cuts.length === 0 ? "There is no partition" : `Partitioned: ${cuts.map((cut) => cut.join(" from ")).join(", ")}`;
  const sentences = [stopped.join(", ") || "All processes are running"];
  if (expression.includes("cuts")) sentences.push(partitions);
  if (expression.includes("role")) sentences.push(`The store's leader is ${leader}`);
  return `${sentences.join(". ")}.`;
}
