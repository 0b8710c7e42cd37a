// How many pods a metric asks for. Pure. Amounts are in thousandths of their unit.
//
// HU1. Pods that cannot say count for the status quo: nothing is scaled by what is not known.
// Source: pkg/controller/podautoscaler/replica_calculator.go, metrics/utilization.go.
import { Quantity } from "@lenj/apimachinery";
import { lastingContainers } from "@lenj/client/object-state";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import { isPodReady, readyCondition } from "../../core/pod-state.js";
import { parseTime } from "../../core/time.js";

export interface Sample {
  readonly value: number;
  readonly atMs: number;
  readonly windowMs: number;
}

export interface Tolerance {
  readonly up: number;
  readonly down: number;
}

export interface PodsQuestion {
  readonly pods: readonly corev1.Pod[];
  /** By pod name. */
  readonly samples: ReadonlyMap<string, Sample>;
  readonly currentReplicas: number;
  readonly tolerance: Tolerance;
  /** The first seconds of a pod's processor time say little of its work. */
  readonly isCPU: boolean;
  readonly initializationMs: number;
  readonly initialReadinessMs: number;
  readonly nowMs: number;
}

/** What the samples come to beside the target, and what stands in for samples that are missing. */
export interface Measure {
  readonly ratioOf: (samples: ReadonlyMap<string, number>) => number;
  readonly missingOnScaleDown: (pod: string) => number;
}

/** By pod name: all samples but those of pods that are known to be unready, failed or terminating. Throws an Error if there are none. */
export function countedValues(question: PodsQuestion): Map<string, number> {
  const { ready } = groupPods(question);
  if (question.pods.length === 0) throw new Error("no pods returned by selector while calculating replica count");
  const known = new Set(question.pods.map(({ metadata }) => metadata?.name));
  const names = [...ready, ...[...question.samples.keys()].filter((name) => !known.has(name))];
  if (names.length === 0) throw new Error("did not receive metrics for targeted pods (pods might be unready)");
  return new Map(names.map((name) => [name, question.samples.get(name)?.value ?? 0]));
}

/** Throws an Error where nothing can be said. */
export function replicasForPods(question: PodsQuestion, measure: Measure): number {
  const { currentReplicas, tolerance } = question;
  const groups = groupPods(question);
  const known = countedValues(question);
  const ratio = measure.ratioOf(known);
  const growsBesideUnready = groups.unready.length > 0 && ratio > 1;
  if (!growsBesideUnready && groups.missing.length === 0)
    return isWithin(ratio, tolerance) ? currentReplicas : Math.ceil(ratio * groups.ready.length);
  if (ratio < 1) for (const name of groups.missing) known.set(name, measure.missingOnScaleDown(name));
  if (ratio > 1) for (const name of groups.missing) known.set(name, 0);
  if (growsBesideUnready) for (const name of groups.unready) known.set(name, 0);
  const careful = measure.ratioOf(known);
  if (isWithin(careful, tolerance) || (ratio < 1 && careful > 1) || (ratio > 1 && careful < 1)) return currentReplicas;
  const replicas = Math.ceil(careful * known.size);
  const turnsRound = (careful < 1 && replicas > currentReplicas) || (careful > 1 && replicas < currentReplicas);
  return turnsRound ? currentReplicas : replicas;
}

/** One value for all pods together, such as the length of a queue. */
export function replicasForTotal(
  ratio: number,
  { pods, currentReplicas, tolerance }: Pick<PodsQuestion, "pods" | "currentReplicas" | "tolerance">,
): number {
  if (currentReplicas === 0) return Math.ceil(ratio);
  if (isWithin(ratio, tolerance)) return currentReplicas;
  if (pods.length === 0) throw new Error("unable to calculate ready pods: no pods returned by selector while calculating replica count");
  return Math.ceil(ratio * pods.filter((pod) => pod.status?.phase === "Running" && isPodReady(pod)).length);
}

/** The same value shared out over the pods. */
export function replicasForShare(total: number, target: number, statusReplicas: number, tolerance: Tolerance): number {
  return isWithin(total / (target * statusReplicas), tolerance) ? statusReplicas : Math.ceil(total / target);
}

function isWithin(ratio: number, { up, down }: Tolerance): boolean {
  return 1 - down <= ratio && ratio <= 1 + up;
}

interface Groups {
  readonly ready: string[];
  readonly unready: string[];
  readonly missing: string[];
}

function groupPods(question: PodsQuestion): Groups {
  const groups: Groups = { ready: [], unready: [], missing: [] };
  for (const pod of question.pods) {
    const { name = "", deletionTimestamp } = pod.metadata ?? {};
    if (deletionTimestamp !== undefined || pod.status?.phase === "Failed") continue;
    const sample = question.samples.get(name);
    if (pod.status?.phase === "Pending") groups.unready.push(name);
    else if (sample === undefined) groups.missing.push(name);
    else if (question.isCPU && !isSettled(pod, sample, question)) groups.unready.push(name);
    else groups.ready.push(name);
  }
  return groups;
}

function isSettled({ status }: corev1.Pod, sample: Sample, { initializationMs, initialReadinessMs, nowMs }: PodsQuestion): boolean {
  const condition = readyCondition({ status });
  const startMs = parseTime(status?.startTime);
  const changedMs = parseTime(condition?.lastTransitionTime) ?? 0;
  if (condition === undefined || startMs === undefined) return false;
  const isReady = condition.status !== "False";
  if (startMs + initializationMs > nowMs) return isReady && sample.atMs >= changedMs + sample.windowMs;
  // Not ready now, but it was once.
  return isReady || startMs + initialReadinessMs <= changedMs;
}

/** By pod name. Throws where a request is missing: a share of it cannot be told. */
export function requestsOf(
  pods: readonly corev1.Pod[],
  resource: string,
  container: string | undefined,
  emulation: Emulation,
): Map<string, number> {
  const milli = (text: string | undefined): number | undefined => (text === undefined ? undefined : Quantity.parse(text).milliValue());
  return new Map(
    pods.map((pod) => {
      const name = pod.metadata?.name ?? "";
      const whole = pod.spec?.resources?.requests;
      if (container === undefined && whole !== undefined && Object.keys(whole).length > 0) {
        const request = milli(whole[resource]) ?? peakOf(pod, ({ resources }) => milli(resources?.requests?.[resource]));
        if (request === undefined) throw new Error(`missing pod-level request for ${resource} in Pod ${name}`);
        return [name, request + (milli(pod.spec?.overhead?.[resource]) ?? 0)];
      }
      const all = lastingContainers(pod);
      const counted = all.filter((candidate) => container === undefined || candidate.name === container);
      if (counted.length === 0 && hasChange("autoscalerNeedsItsContainer", emulation))
        throw new Error(`container ${container} not found in Pod ${name}`);
      const sum = counted.reduce((total, { name: of, resources }) => {
        const request = milli(resources?.requests?.[resource]);
        if (request === undefined) throw new Error(`missing request for ${resource} in container ${of} of Pod ${name}`);
        return total + request;
      }, 0);
      return [name, sum];
    }),
  );
}

/** The most that containers request at one time: an init container runs beside the sidecars before it. Undefined: none has a request. */
function peakOf(pod: corev1.Pod, requestOf: (container: corev1.Container) => number | undefined): number | undefined {
  const inits = pod.spec?.initContainers ?? [];
  const starts = inits.map((init, position) => [
    init,
    ...inits.slice(0, position).filter(({ restartPolicy }) => restartPolicy === "Always"),
  ]);
  const sums = [lastingContainers(pod), ...starts]
    .map((containers) => containers.flatMap((container) => requestOf(container) ?? []))
    .flatMap((parts) => (parts.length === 0 ? [] : parts.reduce((sum, part) => sum + part)));
  return sums.length === 0 ? undefined : Math.max(...sums);
}
