// Pod plan: (desired pod, runtime state) → what to do in the runtime now. Pure; the pod worker executes it.
//
// Owns:  the order sandbox → init containers and sidecars → containers, restarts, rebuilds of a lost sandbox.
// Not:   volumes, images and admission (done before), termination (see termination.ts), status (see status.ts).
// P1. Containers start only in a ready sandbox; a lost sandbox is rebuilt only if something is left to run in it.
// P2. An init container starts only after all before it have finished, or, being sidecars, have started.
// P3. No container starts earlier than its back-off allows, whether it ended by itself or was killed for a failed probe.
//     A restart of all containers has no back-off.
// P4. When nothing runs and nothing is to be started, the whole pod is stopped: sidecars do not outlive the containers.
// Source: kuberuntime computePodActions, KEP-753.
import type { corev1 } from "@lenj/proto/k8s";
import { latestContainer, type PodRuntimeState, type SandboxRecord } from "../../cri/core/runtime-state.js";
import { isRestartableInit, restartsPodAfterExit } from "./containers.js";
import { planContainer } from "./plan-container.js";
import { PlanDraft, type PlanInput, type PodPlan, type ResetStep } from "./plan-draft.js";
import { planInitContainers } from "./plan-init.js";

export function planPod(input: PlanInput): PodPlan {
  const draft = new PlanDraft(input);
  const sandbox = judgeSandbox(input.pod, input.runtime);
  if (sandbox.rebuild !== undefined) return planNewSandbox(draft, sandbox.attempt, sandbox.rebuild);

  const reset = planReset(input, sandbox.current);
  if (reset !== undefined) return draft.finish({ reset });

  for (const ephemeral of input.pod.spec?.ephemeralContainers ?? []) {
    // Ephemeral containers run once and are never restarted.
    const name = ephemeral.name ?? "";
    if (latestContainer(input.runtime, name) === undefined) draft.start.push({ role: "ephemeral", name, because: "it was added" });
  }
  const init = planInitContainers(draft, sandbox.current);
  if (init.failedBecause !== undefined) return new PlanDraft(input).finish({ killPod: { because: init.failedBecause } });
  if (!init.done) return draft.finish();

  for (const container of input.pod.spec?.containers ?? []) planContainer(draft, "app", container);
  if (
    draft.kept === 0 &&
    draft.start.every((step) => step.role !== "app") &&
    draft.heldBack.every((held) => !isAppContainer(input.pod, held.name))
  ) {
    const running = input.runtime.containers.some((container) => container.state === "running");
    if (running || sandbox.current.ready) return new PlanDraft(input).finish({ killPod: { because: "no container is left to run" } });
  }
  return draft.finish();
}

function planReset({ pod, runtime }: PlanInput, sandbox: SandboxRecord): ResetStep | undefined {
  if (pod.metadata?.deletionTimestamp !== undefined) return undefined;
  for (const container of [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]) {
    const latest = latestContainer(runtime, container.name);
    if (latest?.state !== "exited" || latest.sandboxID !== sandbox.id || !restartsPodAfterExit(container, latest.exitCode)) continue;
    const because = `Container ${container.name} exited with ${latest.exitCode}, all containers will be restarted`;
    return { name: container.name, because };
  }
  return undefined;
}

function isAppContainer(pod: corev1.Pod, name: string): boolean {
  return (pod.spec?.containers ?? []).some((container) => container.name === name);
}

type SandboxJudgement =
  | { readonly rebuild: string; readonly attempt: number; readonly current?: undefined }
  | { readonly rebuild?: undefined; readonly attempt?: undefined; readonly current: SandboxRecord };

function judgeSandbox(pod: corev1.Pod, runtime: PodRuntimeState): SandboxJudgement {
  const latest = runtime.sandboxes[0];
  if (latest === undefined) return { rebuild: "No sandbox for pod can be found. Need to start a new one", attempt: 0 };
  const attempt = latest.attempt + 1;
  if (runtime.sandboxes.filter((sandbox) => sandbox.ready).length > 1)
    return { rebuild: "Multiple sandboxes are ready for pod. Need to reconcile them", attempt };
  if (!latest.ready) return { rebuild: "No ready sandbox for pod can be found. Need to start a new one", attempt };
  const hostNetwork = pod.spec?.hostNetwork === true;
  if (latest.hostNetwork !== hostNetwork) return { rebuild: "Sandbox for pod has changed. Need to start a new one", attempt };
  if (!hostNetwork && latest.ips.length === 0) return { rebuild: "Sandbox for pod has no IP address. Need to start a new one", attempt };
  return { current: latest };
}

function planNewSandbox(draft: PlanDraft, attempt: number, because: string): PodPlan {
  const { pod, runtime } = draft.input;
  const ranBefore = runtime.containers.length > 0;
  const containers = pod.spec?.containers ?? [];
  const inits = pod.spec?.initContainers ?? [];
  // Whatever the old sandbox still holds is stopped even when no new one follows.
  const leftovers =
    runtime.sandboxes.some((sandbox) => sandbox.ready) || runtime.containers.some((container) => container.state === "running");
  const killPod = leftovers || attempt > 0 ? { because } : undefined;
  if (attempt > 0 && ranBefore && pod.spec?.restartPolicy === "Never") return draft.finish({ killPod });
  const toStart = containers.filter(
    ({ name, restartPolicy = pod.spec?.restartPolicy }) => !(restartPolicy === "OnFailure" && hasSucceeded(runtime, name)),
  );
  if (toStart.length === 0) return draft.finish({ killPod: leftovers ? { because } : undefined });
  const first = inits[0];
  if (first !== undefined) draft.wantStart(isRestartableInit(first) ? "sidecar" : "init", first, "the sandbox is new");
  else for (const container of toStart) draft.wantStart("app", container, "the sandbox is new");
  return draft.finish({ killPod, createSandbox: { attempt, because } });
}

function hasSucceeded(runtime: PodRuntimeState, name: string): boolean {
  const latest = latestContainer(runtime, name);
  return latest?.state === "exited" && latest.exitCode === 0;
}
