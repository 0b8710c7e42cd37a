// The health summary. It is empty only if every process, node, workload and pod is as desired, and no fault is active. Pure.
import { describeInjected } from "@lenj/faults";
import type { Look, NodeView } from "./messages.js";
import { nodeRef, type ObjectRef } from "./object-ref.js";
import type { Tone, TreeNode } from "./workloads.js";

export interface Finding {
  readonly tone: Tone;
  readonly text: string;
  /** The text begins with its name, or with its kind and name. */
  readonly target?: ObjectRef;
}

/** A pod that needs longer than this to start, or to go after its grace period, is stuck. */
const stuckAfterMs = 60_000;
/** The worst first. */
const reported: readonly Tone[] = ["bad", "warn", "busy"];

export function findingsOf(
  { atMs, status, problems, describedFaults }: Omit<Look, "objects">,
  nodes: readonly NodeView[],
  workloads: readonly TreeNode[],
): Finding[] {
  const inProblems = new Set(status?.nodes.filter(({ ready, power }) => !ready || power === "off").map(({ name }) => name));
  const findings: Finding[] = [
    ...problems.map(({ text, subject }) => {
      const node = nodes.find(({ name }) => name === subject);
      return { tone: "bad" as const, text, ...(node && { target: nodeRef(node.name) }) };
    }),
    ...nodes.filter(({ name }) => !inProblems.has(name)).flatMap(ofNode),
    ...workloads.flatMap((workload) => ofWorkload(workload, atMs)),
    ...(status?.faults ?? [])
      .filter(({ id }) => !describedFaults?.includes(id))
      .map((active) => ({ tone: "warn" as const, text: `${active.fault.target} ${describeInjected(active)}` })),
  ];
  return reported.flatMap((wanted) => findings.filter(({ tone }) => tone === wanted));
}

function ofNode({ name, isReady, pressures }: NodeView): Finding[] {
  const target = nodeRef(name);
  if (!isReady) return [{ tone: "bad", text: `${name} is not Ready`, target }];
  return pressures.map((pressure) => ({ tone: "warn", text: `${name} has ${pressure}`, target }));
}

function ofWorkload({ ref, tone, status, ready, pod, revision, children, createdMs }: TreeNode, nowMs: number): Finding[] {
  const finding = (as: Tone, text: string): Finding[] => [{ tone: as, text: `${ref.kind} ${ref.name}: ${text}`, target: ref }];
  if (pod !== undefined) {
    const waitingSinceMs = pod.deletionMs ?? (tone === "busy" ? (pod.times.scheduled ?? createdMs) : nowMs);
    const isStuck = nowMs - waitingSinceMs > stuckAfterMs;
    const own = isStuck ? finding("bad", `stuck in ${status}`) : finding(tone, status === "Running" ? "not Ready" : status);
    return own.filter((one) => reported.includes(one.tone)).concat(children.flatMap((child) => ofWorkload(child, nowMs)));
  }
  // The failed attempts of a Job that has ended, and the Jobs of a CronJob before its last success, are history.
  if (ref.kind === "Job" && (status === "Complete" || status === "Failed")) return finding(tone, status);
  const succeededMs =
    ref.kind === "CronJob" ? Math.max(...children.filter((job) => job.status === "Complete").map((job) => job.createdMs)) : 0;
  const below = children
    .filter((child) => child.status !== "Failed" || child.createdMs >= succeededMs)
    .flatMap((child) => ofWorkload(child, nowMs));
  // A Deployment speaks for its ReplicaSets.
  if (revision !== undefined || !reported.includes(tone)) return below;
  const isStarting = ["Unavailable", "Degraded"].includes(status) && below.length > 0 && below.every((one) => one.tone === "busy");
  return finding(isStarting ? "busy" : tone, `${status}, ${ready} ready`).concat(below);
}
