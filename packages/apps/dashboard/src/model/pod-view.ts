// What the dashboard shows of a pod. Pure.
import { findKind } from "@lenj/api";
import { controllerOf } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { podRequests } from "@lenj/scheduler-framework";
import type { PodState, PodStep, PodView } from "./messages.js";
import { imagesOf } from "./workloads.js";

/** Reads a pod; `earlier` is what was shown of it before: steps seen happen at `nowMs` are known to the millisecond, others to the second. */
export function viewPod(pod: corev1.Pod, earlier: PodView | undefined, nowMs: number): PodView {
  const { metadata, spec, status } = pod;
  const owner = controllerOf(pod);
  const [, ready, reason, restarts] = findKind("", "v1", "Pod")?.table.row(pod as never, nowMs) ?? [];
  const { milliCPU, memoryBytes } = podRequests(pod).actual;
  const found = timesOf(pod);
  const times = Object.fromEntries(
    Object.entries(found).map(([step, atMs]) => [step, earlier === undefined ? atMs : (earlier.times[step as PodStep] ?? nowMs)]),
  );
  return {
    id: metadata?.uid ?? "",
    namespace: metadata?.namespace ?? "",
    name: metadata?.name ?? "",
    node: spec?.nodeName ?? "",
    state: stateOf(pod),
    owner: owner === undefined ? "" : `${owner.kind} ${owner.name}`,
    controller: owner,
    labels: metadata?.labels ?? {},
    images: imagesOf(spec),
    ready: String(ready),
    status: String(reason),
    restarts: Number.parseInt(String(restarts), 10),
    requests: { cpu: milliCPU / 1_000, memory: memoryBytes },
    claims: (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
      ephemeral ? `${metadata?.name}-${name}` : (persistentVolumeClaim?.claimName ?? []),
    ),
    deletionMs: metadata?.deletionTimestamp === undefined ? undefined : Date.parse(metadata.deletionTimestamp),
    trouble: troubleOf(status),
    times,
  };
}

function stateOf({ metadata, spec, status }: corev1.Pod): PodState {
  if (metadata?.deletionTimestamp !== undefined) return "ending";
  if (status?.phase === "Succeeded") return "done";
  if (status?.phase === "Failed") return "failed";
  if ((spec?.nodeName ?? "") === "") return "waiting";
  if (isTrue(status, "Ready")) return "ready";
  return status?.phase === "Running" ? "running" : "starting";
}

function timesOf({ metadata, status }: corev1.Pod): Partial<Record<PodStep, number>> {
  const started = (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? []);
  const at: Record<PodStep, string | undefined> = {
    created: metadata?.creationTimestamp,
    scheduled: sinceOf(status, "PodScheduled"),
    sandbox: sinceOf(status, "PodReadyToStartContainers"),
    started: started.sort()[0],
    ready: sinceOf(status, "Ready"),
  };
  return Object.fromEntries(Object.entries(at).flatMap(([step, text]) => (text === undefined ? [] : [[step, Date.parse(text)]])));
}

function troubleOf(status: corev1.PodStatus | undefined): string {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const waiting = containers.flatMap(({ state }) => state?.waiting ?? []);
  const stuck = waiting.find(({ reason }) => !["ContainerCreating", "PodInitializing"].includes(reason ?? ""));
  if (stuck !== undefined) return [stuck.reason, stuck.message].filter(Boolean).join(": ");
  const failed = status?.phase === "Succeeded" ? undefined : containers.find(({ state }) => state?.terminated?.exitCode);
  if (failed !== undefined) return `Container ${failed.name} exited with code ${failed.state?.terminated?.exitCode}`;
  const unscheduled = status?.conditions?.find(({ type, status: is }) => type === "PodScheduled" && is === "False");
  return unscheduled?.message ?? "";
}

const isTrue = (status: corev1.PodStatus | undefined, type: string): boolean => sinceOf(status, type) !== undefined;

const sinceOf = (status: corev1.PodStatus | undefined, type: string): string | undefined =>
  status?.conditions?.find((condition) => condition.type === type && condition.status === "True")?.lastTransitionTime;
