// The input and the steps of a pod plan (plan.ts), and the draft that collects the steps.
import type { corev1 } from "@lenj/proto/k8s";
import { latestExit, type PodRuntimeState } from "../../cri/core/runtime-state.js";
import { type Backoff, formatDelay } from "./backoff.js";
import { hashContainer } from "./container-hash.js";
import type { ContainerRole } from "./containers.js";
import { formatPod, podUID } from "./identity.js";
import type { AppliedResources } from "./resize.js";

/** What the probes and hooks know of a running container. */
export interface ContainerFindings {
  liveness(containerID: string): ProbeVerdict;
  startup(containerID: string): ProbeVerdict;
}
export type ProbeVerdict = "success" | "failure" | "unknown";

export interface PlanInput {
  readonly pod: corev1.Pod;
  readonly runtime: PodRuntimeState;
  readonly findings: ContainerFindings;
  readonly backoff: Backoff;
  readonly nowMs: number;
  /** What the containers run with; absent: as the pod says. */
  readonly applied?: AppliedResources;
}

export interface StartStep {
  readonly role: ContainerRole;
  readonly name: string;
  readonly because: string;
  /** When the container ended before, in epoch milliseconds: its next wait is longer. Undefined: it never did. */
  readonly exitedAtMs?: number;
}

export interface KillStep {
  readonly containerID: string;
  readonly name: string;
  readonly because: string;
  readonly reason: "changed" | "resize" | "liveness" | "startup" | "unknown";
}

/** The container whose exit restarts all containers of the pod. */
export interface ResetStep {
  readonly name: string;
  readonly because: string;
}

/** A start that has to wait for its back-off. */
export interface HeldBack {
  readonly name: string;
  readonly untilMs: number;
  /** Waiting message of the container status. */
  readonly message: string;
}

export interface PodPlan {
  /** Stop everything of the pod first, sandbox included; undefined: nothing of the kind. */
  readonly killPod: { readonly because: string } | undefined;
  readonly createSandbox: { readonly attempt: number; readonly because: string } | undefined;
  /** Remove all containers and plan again: the pod restarts in the same sandbox. */
  readonly reset: ResetStep | undefined;
  readonly kill: readonly KillStep[];
  readonly start: readonly StartStep[];
  readonly heldBack: readonly HeldBack[];
}

/** Collects steps while the rules are walked. */
export class PlanDraft {
  readonly kill: KillStep[] = [];
  readonly start: StartStep[] = [];
  readonly heldBack: HeldBack[] = [];
  /** Containers that keep running as they are. */
  kept = 0;

  constructor(readonly input: PlanInput) {}

  /** Adds a start, or holds it back (P3). */
  wantStart(role: ContainerRole, container: corev1.Container, because: string): void {
    const { runtime } = this.input;
    const latest = latestExit(runtime, container.name);
    // Upstream removes init containers and sidecars with their sandbox, so their exits in it cause no back-off.
    const exit = role === "app" || latest?.sandboxID === runtime.sandboxes[0]?.id ? latest : undefined;
    const key = backoffKey(this.input.pod, container);
    const untilMs = exit === undefined ? undefined : this.input.backoff.blockedUntilMs(key, exit.finishedAtMs, this.input.nowMs);
    if (untilMs === undefined) {
      this.start.push({ role, name: container.name, because, ...(exit === undefined ? {} : { exitedAtMs: exit.finishedAtMs }) });
      return;
    }
    const delay = formatDelay(this.input.backoff.delayMs(key));
    this.heldBack.push({
      name: container.name,
      untilMs,
      message: `back-off ${delay} restarting failed container=${container.name} pod=${formatPod(this.input.pod)}`,
    });
  }

  finish(more: Partial<Pick<PodPlan, "killPod" | "createSandbox" | "reset">> = {}): PodPlan {
    const { killPod, createSandbox, reset } = more;
    return { killPod, createSandbox, reset, kill: this.kill, start: this.start, heldBack: this.heldBack };
  }
}

/** Restart delays belong to a container definition in a pod: with another image or other resources it starts afresh. */
export function backoffKey(pod: corev1.Pod, container: corev1.Container): string {
  return `${podUID(pod)}/${container.name}/${hashContainer(container)}/${JSON.stringify(container.resources ?? {})}`;
}
