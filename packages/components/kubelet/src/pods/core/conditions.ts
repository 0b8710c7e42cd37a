// Pod conditions the kubelet owns. Upstream: pkg/kubelet/status/generate.go.
import { defined } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { restartingAllContainers } from "./container-status.js";
import { isRestartableInit, restartsPodAfterExit } from "./containers.js";
import { isTerminalPhase, type PodPhase } from "./phase.js";
import type { ResizeState } from "./resize.js";

type Condition = Pick<corev1.PodCondition, "type" | "status"> & { readonly reason?: string; readonly message?: string };

export const kubeletConditionTypes = [
  "PodReadyToStartContainers",
  "Initialized",
  "Ready",
  "ContainersReady",
  "PodScheduled",
  "PodResizePending",
  "PodResizeInProgress",
  "AllContainersRestarting",
] as const;

export interface ConditionsInput {
  readonly pod: corev1.Pod;
  readonly phase: PodPhase;
  readonly initStatuses: readonly corev1.ContainerStatus[];
  readonly statuses: readonly corev1.ContainerStatus[];
  /** Conditions the pod has now, the kubelet's and others' (readiness gates). */
  readonly current: readonly corev1.PodCondition[];
  /** The sandbox is up and has its network. */
  readonly sandboxReady: boolean;
  /** The text of now. */
  readonly now: string;
  /** Why the containers do not have the resources that the pod asks for by now. */
  readonly resize?: ResizeState | undefined;
  /** Why the node ends the pod for its own sake. */
  readonly disruption?: string | undefined;
}

function resizeCondition(resize: ResizeState): Condition {
  if (resize.reason === "InProgress") return { type: "PodResizeInProgress", status: "True" };
  return { type: resize.reason === "Error" ? "PodResizeInProgress" : "PodResizePending", status: "True", ...resize };
}

/** The kubelet's conditions; `lastTransitionTime` moves only when `status` changes. */
export function podConditions(input: ConditionsInput): corev1.PodCondition[] {
  const containersReady = containersReadyCondition(input);
  const wanted: Condition[] = [
    ...(input.resize === undefined ? [] : [resizeCondition(input.resize)]),
    ...(input.disruption === undefined
      ? []
      : [{ type: "DisruptionTarget", status: "True", reason: "TerminationByKubelet", message: input.disruption } as const]),
    { type: "PodReadyToStartContainers", status: input.sandboxReady ? "True" : "False" },
    initializedCondition(input),
    readyCondition(input, containersReady),
    containersReady,
    { type: "PodScheduled", status: "True" },
    ...restartingConditions(input),
  ];
  return wanted.map((condition) => {
    const before = input.current.find((candidate) => candidate.type === condition.type);
    // The conditions of a resize are always true. Their transition is a change of the reason.
    const isResize = condition.type.startsWith("PodResize");
    const isSame = before?.status === condition.status && (!isResize || before.reason === condition.reason);
    const lastTransitionTime = (isSame ? before.lastTransitionTime : undefined) ?? input.now;
    const generation = condition.type === "AllContainersRestarting" ? undefined : input.pod.metadata?.generation;
    return {
      type: condition.type,
      status: condition.status,
      lastProbeTime: isResize ? lastTransitionTime : (null as never),
      lastTransitionTime,
      ...defined({ observedGeneration: generation, reason: condition.reason, message: condition.message }),
    };
  });
}

/** Only of pods with a rule that restarts all containers. */
function restartingConditions({ pod, phase, initStatuses, statuses }: ConditionsInput): Condition[] {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
  const rules = containers.flatMap((one) => one.restartPolicyRules ?? []);
  if (!rules.some(({ action }) => action === "RestartAllContainers")) return [];
  const type = "AllContainersRestarting";
  if (isTerminalPhase(phase)) return [{ type, status: "False", reason: phase === "Failed" ? "PodFailed" : "PodCompleted" }];
  const message = "container exited with restart policy rule";
  const isRestarting = containers.some((container) => {
    const { waiting, terminated } = [...initStatuses, ...statuses].find(({ name }) => name === container.name)?.state ?? {};
    return terminated === undefined
      ? waiting?.reason === restartingAllContainers.reason
      : restartsPodAfterExit(container, terminated.exitCode);
  });
  return [isRestarting ? { type, status: "True", reason: "RestartAllContainersStarted", message } : { type, status: "False" }];
}

function initializedCondition(input: ConditionsInput): Condition {
  const inits = input.pod.spec?.initContainers ?? [];
  const unknown: string[] = [];
  const incomplete: string[] = [];
  for (const container of inits) {
    const status = input.initStatuses.find((candidate) => candidate.name === container.name);
    if (status === undefined) unknown.push(container.name);
    else if (isRestartableInit(container) ? status.started !== true : status.ready !== true) incomplete.push(container.name);
  }
  if (input.phase === "Succeeded" && unknown.length === 0) return { type: "Initialized", status: "True", reason: "PodCompleted" };
  // Containers that have started prove that initialisation is over, whatever became of the init containers' remains.
  if (input.statuses.some(({ state }) => state?.running !== undefined || state?.terminated !== undefined))
    return { type: "Initialized", status: "True" };
  // It stays true while init containers run again, in a new sandbox or after a restart of all containers.
  const wasInitialized = input.current.some(({ type, status }) => type === "Initialized" && status === "True");
  if (wasInitialized || (unknown.length === 0 && incomplete.length === 0)) return { type: "Initialized", status: "True" };
  return {
    type: "Initialized",
    status: "False",
    reason: "ContainersNotInitialized",
    message: describe([
      ["unknown", unknown],
      ["incomplete", incomplete],
    ]),
  };
}

function containersReadyCondition(input: ConditionsInput): Condition {
  const type = "ContainersReady";
  if (input.phase === "Succeeded") return { type, status: "False", reason: "PodCompleted" };
  if (input.phase === "Failed") return { type, status: "False", reason: "PodFailed" };
  const unknown: string[] = [];
  const unready: string[] = [];
  const inspect = (container: corev1.Container, statuses: readonly corev1.ContainerStatus[]): void => {
    const status = statuses.find((candidate) => candidate.name === container.name);
    if (status === undefined) unknown.push(container.name);
    else if (status.ready !== true) unready.push(container.name);
  };
  for (const container of (input.pod.spec?.initContainers ?? []).filter(isRestartableInit)) inspect(container, input.initStatuses);
  for (const container of input.pod.spec?.containers ?? []) inspect(container, input.statuses);
  if (unknown.length === 0 && unready.length === 0) return { type, status: "True" };
  return {
    type,
    status: "False",
    reason: "ContainersNotReady",
    message: describe([
      ["unknown", unknown],
      ["unready", unready],
    ]),
  };
}

function readyCondition(input: ConditionsInput, containersReady: Condition): Condition {
  if (containersReady.status !== "True") return { ...containersReady, type: "Ready" };
  const problems: string[] = [];
  for (const gate of input.pod.spec?.readinessGates ?? []) {
    const condition = input.current.find((candidate) => candidate.type === gate.conditionType);
    if (condition === undefined)
      problems.push(`corresponding condition of pod readiness gate ${JSON.stringify(gate.conditionType)} does not exist.`);
    else if (condition.status !== "True")
      problems.push(`the status of pod readiness gate ${JSON.stringify(gate.conditionType)} is not "True", but ${condition.status}`);
  }
  if (problems.length === 0) return { type: "Ready", status: "True" };
  return { type: "Ready", status: "False", reason: "ReadinessGatesNotReady", message: problems.join(", ") };
}

function describe(groups: readonly (readonly [string, readonly string[]])[]): string {
  return groups
    .filter(([, names]) => names.length > 0)
    .map(([word, names]) => `containers with ${word} status: [${names.join(" ")}]`)
    .join(", ");
}
