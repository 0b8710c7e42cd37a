// Nodes that are alike, of which there may be more or fewer. Pure.

import { isLabelValue, isQualifiedName, parseDurationNs, Quantity } from "@lenj/apimachinery";
import { attempt, succeeds } from "@lenj/base";
import { fakeNodeLabels } from "@lenj/fake-nodes/labels";
import type { corev1 } from "@lenj/proto/k8s";

export interface NodeGroup {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** What each node has: cpu, memory, pods, and others such as example.com/gpu. */
  readonly capacity: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly corev1.Taint[];
  /** Whether its nodes run containers. Default: they are fake nodes. */
  readonly isReal?: true;
  /** How long one of its nodes must not have been needed before it goes. Absent: as the autoscaler has it. */
  readonly idleMs?: number;
}

export const groupLabel = "lenj.dev/node-group";
export { hasFakeNodeLabel, migrateNodeLabels } from "@lenj/fake-nodes/labels";

/** Labels of the group's nodes beside those that every node has. */
export const labelsOf = ({ name, labels, isReal }: NodeGroup): Record<string, string> => ({
  ...(isReal === true ? {} : fakeNodeLabels),
  [groupLabel]: name,
  ...labels,
});

const defaultCapacity = { cpu: "4", memory: "8Gi", pods: "110", "ephemeral-storage": "100Gi" };
/** All that a real node can be given. */
const realCapacity = { cpu: "1", memory: "1Gi", pods: "110" };
/** Its own agents live on that, too. */
const realCapacityMin = { cpu: "250m", memory: "512Mi", pods: "1" };
/** What a real node's kubelet keeps from pods, for it evicts them when less is left. */
export const keptMemory = "100Mi";
const nodesMax = 1_000;
const defaultMax = 10;
const effects = ["NoSchedule", "PreferNoSchedule", "NoExecute"] as const;

/**
 * "big,max=10,cpu=8,memory=16Gi,label:disk=ssd,taint:gpu=yes:NoSchedule": a name, then limits, labels, taints and what each node has;
 * "kind=real" for nodes that run their pods, "idle=5m" for how long one stays that nobody needs. Throws Error with what is wrong.
 */
export function parseNodeGroup(text: string): NodeGroup {
  const [name = "", ...settings] = text.split(",");
  const fail = (problem: string): never => {
    throw new Error(`node group ${JSON.stringify(text)}: ${problem}`);
  };
  if (!/^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/.test(name)) fail("it must begin with a name of lowercase letters, digits and hyphens");
  const limits = { min: 0, max: defaultMax };
  const isReal = settings.includes("kind=real");
  let idleMs: number | undefined;
  const capacity: Record<string, string> = { ...(isReal ? realCapacity : defaultCapacity) };
  const labels: Record<string, string> = {};
  const taints: corev1.Taint[] = [];
  for (const setting of settings) {
    // As in `kubectl taint`, a taint needs no value.
    const pair = setting.replace(/^(taint:[^=:]+)(:[^=]*)$/, "$1=$2");
    const [, key = "", value = ""] = /^([^=]+)=(.*)$/.exec(pair) ?? fail(`${JSON.stringify(setting)} is not key=value`);
    if (key === "min" || key === "max") {
      if (!/^\d+$/.test(value) || Number(value) > nodesMax) fail(`${key} must be a number from 0 to ${nodesMax}`);
      limits[key] = Number(value);
    } else if (key === "kind") {
      if (value !== (isReal ? "real" : "fake")) fail("kind must be either real or fake");
    } else if (key === "idle") idleMs = parseIdleMs(value) ?? fail("idle must be a duration, such as 30s or 5m");
    else if (key.startsWith("label:")) labels[key.slice("label:".length)] = value;
    else if (key.startsWith("taint:")) {
      const [content = "", wanted] = value.split(":");
      const effect = effects.find((known) => known === wanted) ?? fail(`the effect of ${setting} must be one of ${effects.join(", ")}`);
      taints.push({ key: key.slice("taint:".length), value: content, effect });
    } else {
      if (!isQuantity(value)) fail(`${setting}: ${JSON.stringify(value)} is not a quantity`);
      capacity[key] = value;
    }
  }
  for (const key of [...Object.keys(labels), ...taints.map((taint) => taint.key ?? "")])
    if (isQualifiedName(key).length > 0) fail(`${JSON.stringify(key)} is not a valid label or taint key`);
  if (limits.min > limits.max) fail("min is greater than max");
  const problem = isReal ? (realCapacityProblem(capacity) ?? realLabelProblem(labels, taints)) : undefined;
  if (problem !== undefined) fail(problem);
  return { name, ...limits, capacity, labels, taints, ...(isReal && { isReal }), ...(idleMs !== undefined && { idleMs }) };
}

/**
 * What parseNodeGroup() accepts although it cannot have the intended effect. Only new groups are checked for it,
 * so that a lab that stores such a group still opens.
 */
export function newGroupProblem({ name: group, capacity, labels, taints }: NodeGroup): string | undefined {
  if (group === "node" || group === "fake") return `the lab's own nodes are named ${group}-N; choose another name`;
  const unknown = Object.keys(capacity).find((name) => !Object.hasOwn(defaultCapacity, name) && !/^hugepages-|.\/./.test(name));
  if (unknown !== undefined)
    return `unknown setting ${unknown}: must be min, max, idle, kind, label:KEY, taint:KEY, or a resource such as cpu or example.com/gpu`;
  const reserved = Object.keys(labels).find((key) => key === groupLabel || Object.hasOwn(fakeNodeLabels, key));
  return reserved === undefined ? valueProblem(labels, taints) : `the label ${reserved} is set by Lenj`;
}

function parseIdleMs(text: string): number | undefined {
  return attempt(() => {
    const idleMs = Math.round(Number(parseDurationNs(text)) / 1e6);
    return idleMs > 0 ? idleMs : undefined;
  });
}

const amountOf = (quantity = "0"): number => Number(Quantity.parse(quantity).milliValue()) / 1_000;

/** What each node of the group has, in numbers. */
export function sizeOf({ capacity }: Pick<NodeGroup, "capacity">): {
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly pods: number;
} {
  return {
    cpus: amountOf(capacity["cpu"]),
    memoryBytes: Math.floor(amountOf(capacity["memory"])),
    pods: Math.floor(amountOf(capacity["pods"])),
  };
}

function realCapacityProblem(capacity: NodeGroup["capacity"]): string | undefined {
  const other = Object.keys(capacity).find((name) => !Object.hasOwn(realCapacity, name));
  if (other !== undefined) return `real nodes cannot be given ${other}, only cpu, memory and pods`;
  const short = Object.entries(realCapacityMin).find(([name, least]) => amountOf(capacity[name]) < amountOf(least));
  return short && `real nodes need at least ${short.join("=")}`;
}

/** A kubelet that the api-server refuses for one of these would never join. */
function realLabelProblem(labels: NodeGroup["labels"], taints: NodeGroup["taints"]): string | undefined {
  const isKubernetes = (key: string): boolean => /(^|\.)(kubernetes|k8s)\.io\//.test(key);
  const isOwn = (key: string): boolean => /^(node\.kubernetes\.io\/.*|topology\.kubernetes\.io\/(zone|region))$/.test(key);
  const foreign = Object.keys(labels).find((key) => key in fakeNodeLabels || key === groupLabel || (isKubernetes(key) && !isOwn(key)));
  return foreign === undefined ? valueProblem(labels, taints) : `real nodes may not register with the label ${foreign}`;
}

function valueProblem(labels: NodeGroup["labels"], taints: NodeGroup["taints"]): string | undefined {
  const wrong = [...Object.values(labels), ...taints.map(({ value = "" }) => value)].find((value) => isLabelValue(value).length > 0);
  return wrong === undefined ? undefined : `${JSON.stringify(wrong)} is not a valid label or taint value`;
}

function isQuantity(text: string): boolean {
  return succeeds(() => Quantity.parse(text));
}

/** What the api-server will show of a new node of the group. */
export function templateNode(group: NodeGroup, name: string): corev1.Node {
  const { capacity, taints } = group;
  const labels = { "kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", ...labelsOf(group) };
  const allocatable = group.isReal === true ? { ...capacity, memory: String(sizeOf(group).memoryBytes - amountOf(keptMemory)) } : capacity;
  const declaredFeatures = ["RestartAllContainersOnContainerExits"];
  return { metadata: { name, labels }, spec: { taints: [...taints] }, status: { capacity, allocatable, declaredFeatures } } as corev1.Node;
}
