// One sync of a running pod: directories, cgroup, volumes, then the steps of its plan. Upstream: Kubelet.SyncPod, kuberuntime SyncPod.
import { delay, emulatedRelease, type Timer } from "@lenj/base";
import { hasChange } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import type { Draft } from "../cri/core/draft.js";
import { describeCRIError } from "../cri/core/errors.js";
import type { cri as wire } from "../cri/core/messages.js";
import { latestContainer, type PodRuntimeState } from "../cri/core/runtime-state.js";
import { sandboxConfig } from "../cri/core/sandbox-config.js";
import { failureEvents, VolumeError } from "../volumes/core/volume-error.js";
import { startContainer } from "./container-starter.js";
import type { Backoff } from "./core/backoff.js";
import { restartingAllContainers, type WaitingReason } from "./core/container-status.js";
import { findPodContainer, shouldStart } from "./core/containers.js";
import type { DownwardFacts } from "./core/env/field-ref.js";
import { PodRejectedError } from "./core/errors.js";
import { formatPod, podIdentity, podKey, podUID } from "./core/identity.js";
import { inOrderOfNode } from "./core/network/address-order.js";
import { hostNetworkHostsFile, hostsFile, kernelHostname, podHostname } from "./core/network/hosts-file.js";
import { podDNS } from "./core/network/resolv-conf.js";
import { planPod } from "./core/plan.js";
import { backoffKey, type ContainerFindings, type PodPlan, type ResetStep } from "./core/plan-draft.js";
import { noteApplied, type ResizeProblem } from "./core/resize.js";
import { probeGraceSeconds } from "./core/termination.js";
import type { UserRange } from "./core/user-range.js";
import type { PodPorts, ReadyVolume } from "./pod-ports.js";
import { type ResizeInput, resizePod } from "./pod-resizer.js";
import { stopContainer, stopPod } from "./pod-stopper.js";

export interface SyncInput extends ResizeInput {
  readonly findings: ContainerFindings;
  readonly backoff: Backoff;
  readonly previous: corev1.PodStatus;
  /** Unlike `signal`, also aborted when the pod is to terminate. It ends only the wait for volumes. */
  readonly interrupt: AbortSignal;
  /** Called when a runtime change affects the pod's status. `seen` is the state to report, if not the newest. */
  readonly onProgress: (waiting: ReadonlyMap<string, WaitingReason>, seen?: PodRuntimeState) => void;
}

export interface SyncOutcome {
  /** Why containers that should run do not, by name. */
  readonly waiting: ReadonlyMap<string, WaitingReason>;
  /** Wall-clock time of the next thing to do; undefined: nothing but the regular sync. */
  readonly retryAtMs: number | undefined;
  /** Why containers could not be given the resources that the pod asks for. */
  readonly resize: ResizeProblem | undefined;
}

/** Retry of a failed start that has no time of its own. Upstream: backOffPeriod. */
const retryMs = 10_000;
const heldRetryMs = 250;

/**
 * How long the status update for a replaced container or a new sandbox is held back, so that it can be merged with the one for the next
 * container start. Upstream relists once a second, and clients rely on not seeing the brief state in between.
 */
const statusDelayMs = 1_000;

/** The kernel takes no longer name. */
const hostnameLengthMax = 64;

export class PodSyncer {
  constructor(readonly ports: PodPorts) {}

  /** Rejects with VolumeError, or with the runtime's error when the sandbox cannot be made. */
  async sync(input: SyncInput): Promise<SyncOutcome> {
    const { pod, interrupt } = input;
    const { ports } = this;
    const problem = pod.spec?.hostNetwork === true ? undefined : ports.networkProblem();
    if (problem !== undefined) {
      ports.events.record(pod, "Warning", "NetworkNotReady", `network is not ready: ${problem}`);
      throw new Error(`network is not ready: ${problem}`);
    }
    await ports.files.prepare(podIdentity(pod));
    const resize = await resizePod(ports, input);
    const facts = this.#facts(pod, input.runtime);
    const warn = (errors: readonly VolumeError[]): void => {
      for (const [reason, message] of failureEvents(errors)) ports.events.record(pod, "Warning", reason, message);
    };
    const { volumes, stale } = await ports.volumes.prepare(facts, interrupt).catch((error: unknown) => {
      if (error instanceof VolumeError) warn([error, ...error.others]);
      throw error;
    });
    warn(stale);
    interrupt.throwIfAborted();
    const nowMs = ports.clock.wallMs();
    const { runtime, findings, backoff, applied } = input;
    // A held container returns when its fault ends, however often it was killed before.
    for (const name of [...(ports.files.heldContainers?.(podUID(pod)) ?? []), ...(ports.files.takeKilledContainers?.(podUID(pod)) ?? [])]) {
      const found = findPodContainer(pod, name);
      if (found !== undefined) backoff.reset(backoffKey(pod, found.container));
    }
    const plan = planPod({ pod, runtime, findings, backoff, nowMs, applied });
    this.#log(pod, plan);
    const outcome = await this.#execute(plan, input, volumes);
    return { ...outcome, resize, retryAtMs: resize === undefined ? outcome.retryAtMs : earliest(outcome.retryAtMs, nowMs + retryMs) };
  }

  async #execute(plan: PodPlan, input: SyncInput, volumes: ReadonlyMap<string, ReadyVolume>): Promise<Omit<SyncOutcome, "resize">> {
    const { pod } = input;
    const { ports } = this;
    const waiting = new Map<string, WaitingReason>();
    let retryAtMs: number | undefined;
    for (const held of plan.heldBack) {
      waiting.set(held.name, { reason: "CrashLoopBackOff", message: held.message });
      retryAtMs = earliest(retryAtMs, held.untilMs);
      if (!hasChange("containerBackOffAwaitsItsEnd", { release: emulatedRelease() }))
        retryAtMs = earliest(retryAtMs, ports.clock.wallMs() + retryMs);
      ports.events.record(
        pod,
        "Warning",
        "BackOff",
        `Back-off restarting failed container ${held.name} in pod ${formatPod(pod)}`,
        held.name,
      );
    }
    const runtime = await this.#stop(plan, input);
    for (const { name } of plan.start.filter(({ name }) => plan.kill.some((step) => step.name === name))) {
      const container = findPodContainer(pod, name)?.container;
      // A container that was killed in order to be replaced has exited, and its restart policy would not restart it. Without this
      // waiting reason the status would show it as finished, and the pod could become Succeeded or Failed.
      if (container !== undefined && !shouldStart(pod, container, latestContainer(runtime, name)))
        waiting.set(name, { reason: "ContainerCreating", message: "", isCertain: true });
    }
    const isReplacing = plan.killPod === undefined && plan.kill.length > 0 && plan.kill.every(({ reason }) => reason === "changed");
    if (!isReplacing && (plan.killPod !== undefined || plan.kill.length > 0)) input.onProgress(waiting);
    if (plan.reset !== undefined) return this.#reset(plan.reset, input);
    let delayedReport: Timer | undefined;
    // Reports `state` rather than the newest one: by then a container may be running whose postStart hook has not finished.
    const reportLater = (state: PodRuntimeState): void => {
      delayedReport ??= ports.clock.after(statusDelayMs, () => input.onProgress(waiting, state));
    };
    if (isReplacing) reportLater(runtime);
    const starting = this.#start(plan, { ...input, runtime, reportLater }, volumes, waiting);
    const dueMs = await starting.finally(() => delayedReport?.cancel());
    return { waiting, retryAtMs: dueMs === undefined ? retryAtMs : earliest(retryAtMs, dueMs) };
  }

  /** Resolves with what the runtime has afterwards. */
  async #stop(plan: PodPlan, input: SyncInput): Promise<PodRuntimeState> {
    const { pod, runtime, signal } = input;
    const { ports } = this;
    if (plan.killPod !== undefined) {
      if (plan.createSandbox !== undefined && plan.createSandbox.attempt > 0)
        ports.events.record(pod, "Normal", "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
      await stopPod(ports, { pod, runtime, graceSeconds: pod.spec?.terminationGracePeriodSeconds ?? 30, signal });
    }
    for (const step of plan.kill) {
      const container = findPodContainer(pod, step.name)?.container;
      await stopContainer(ports, {
        pod,
        container,
        containerID: step.containerID,
        name: step.name,
        graceSeconds: probeGraceSeconds(pod, container, step.reason),
        message: step.because,
        podIP: runtime.sandboxes[0]?.ips[0] ?? "",
        signal,
      });
    }
    return plan.killPod !== undefined || plan.kill.length > 0 ? ports.observer.observe(podUID(pod), signal) : runtime;
  }

  /** Notes in `waiting` what did not start. Resolves with the time of the next thing to do, if there is one. */
  async #start(
    plan: PodPlan,
    input: SyncInput & { readonly reportLater: (seen: PodRuntimeState) => void },
    volumes: ReadonlyMap<string, ReadyVolume>,
    waiting: Map<string, WaitingReason>,
  ): Promise<number | undefined> {
    const { pod, signal } = input;
    const { ports } = this;
    let { runtime } = input;
    let retryAtMs: number | undefined;
    if (plan.createSandbox === undefined && plan.start.length === 0) return undefined;
    const attempt = plan.createSandbox?.attempt ?? runtime.sandboxes[0]?.attempt ?? 0;
    const hasUsers = pod.spec?.hostUsers === false && this.#canMapUsers(pod);
    const users = hasUsers ? await ports.users.rangeOf(podUID(pod)) : undefined;
    const config = this.#sandboxConfig(pod, attempt, users);
    if (plan.createSandbox !== undefined) {
      await this.#createSandbox(pod, config, signal);
      runtime = await ports.observer.observe(podUID(pod), signal);
      // The address is reported with the containers, when all of them have been tried.
      input.reportLater({ ...runtime, sandboxes: runtime.sandboxes.map((sandbox) => ({ ...sandbox, ips: [] })) });
    }
    const sandbox = runtime.sandboxes[0];
    if (sandbox === undefined || plan.start.length === 0) return undefined;
    const facts = this.#facts(pod, runtime);
    const hosts = await this.#writeHostsFile(facts);
    for (const step of plan.start) {
      const found = findPodContainer(pod, step.name);
      if (found === undefined) continue;
      if (ports.files.heldContainers?.(podUID(pod)).includes(step.name)) {
        waiting.set(step.name, { reason: "FaultInjected", message: "a kill fault keeps the container down; see `lenj faults`" });
        retryAtMs = earliest(retryAtMs, ports.clock.wallMs() + heldRetryMs);
        continue;
      }
      if (step.exitedAtMs !== undefined) input.backoff.next(backoffKey(pod, found.container), step.exitedAtMs, ports.clock.wallMs());
      const before = [...(input.previous.containerStatuses ?? []), ...(input.previous.initContainerStatuses ?? [])].find(
        (status) => status.name === step.name,
      );
      noteApplied(input.applied, pod, found.container);
      const failure = await startContainer(ports, {
        facts,
        role: step.role,
        container: found.container,
        runtime,
        sandboxID: sandbox.id,
        sandboxConfig: config,
        volumes,
        hostsFile: hosts,
        users,
        previousRestarts: restartsBefore(before),
        signal,
      });
      runtime = await ports.observer.observe(podUID(pod), signal);
      waiting.delete(step.name);
      if (failure !== undefined) {
        waiting.set(step.name, failure);
        const wallNowMs = ports.clock.wallMs();
        // The sum would lose a tiny rest of the delay, and virtual time would then never reach its end.
        retryAtMs = earliest(
          retryAtMs,
          failure.retryAtMs === undefined
            ? wallNowMs + retryMs
            : wallNowMs + Math.ceil(Math.max(failure.retryAtMs - ports.clock.monotonicMs(), 0)),
        );
      }
    }
    // A sidecar that runs calls for the next step at once.
    return plan.start.some(({ name, role }) => role === "sidecar" && !waiting.has(name)) ? ports.clock.wallMs() : retryAtMs;
  }

  /** Once nothing is left the next sync finds a pod that has yet to begin. Interrupted, it is planned again. */
  async #reset({ name }: ResetStep, { pod, runtime, signal, onProgress }: SyncInput): Promise<Omit<SyncOutcome, "resize">> {
    const { ports } = this;
    const own = runtime.containers.filter((record) => findPodContainer(pod, record.name)?.role !== "ephemeral");
    const kill = { pod, container: undefined, graceSeconds: 0, message: "killing", podIP: "", signal };
    for (const { id, name, state } of own) if (state !== "exited") await stopContainer(ports, { ...kill, containerID: id, name });
    const waiting = new Map<string, WaitingReason>(own.map((record) => [record.name, restartingAllContainers]));
    onProgress(waiting);
    // There is no back-off. Only this keeps a container that exits at once from restarting its pod without a pause.
    await delay(ports.clock, statusDelayMs, signal);
    // The cause goes last: as long as it is there, a restarted kubelet knows what has to be done.
    const order = own.sort((left, right) => Number(left.name === name) - Number(right.name === name));
    for (const container of order) {
      await ports.files.removeLog(podIdentity(pod), container);
      await ports.cri.removeContainer(container.id, { signal });
    }
    await ports.observer.observe(podUID(pod), signal);
    return { waiting: new Map(), retryAtMs: ports.clock.wallMs() };
  }

  async #createSandbox(pod: corev1.Pod, config: Draft<wire.PodSandboxConfig>, signal: AbortSignal): Promise<void> {
    const { ports } = this;
    await ports.devices?.prepare(pod, signal).catch((error: unknown) => {
      const message = `Failed to prepare dynamic resources: prepare dynamic resources: ${(error as Error).message}`;
      if (!signal.aborted && !(error instanceof PodRejectedError))
        ports.events.record(pod, "Warning", "FailedPrepareDynamicResources", message);
      throw error;
    });
    const handler = ports.runtimeHandler(pod.spec?.runtimeClassName);
    try {
      if (handler === undefined) throw new Error(`runtimeclass.node.k8s.io ${JSON.stringify(pod.spec?.runtimeClassName)} not found`);
      if (pod.spec?.hostUsers === false && !this.#canMapUsers(pod))
        throw new Error(
          handler === ""
            ? "can't set `spec.hostUsers: false`, runtime does not support user namespaces"
            : `can't set \`spec.hostUsers: false\`, RuntimeClass handler ${JSON.stringify(handler)} does not support user namespaces`,
        );
      if ((config.hostname ?? "").length > hostnameLengthMax)
        throw new Error(
          `failed to construct FQDN from pod hostname and cluster domain, FQDN ${config.hostname} is too long (${hostnameLengthMax} characters is the max, ${config.hostname?.length} characters requested)`,
        );
      await ports.cri.runPodSandbox(config, handler, { signal });
      const second = pod.spec?.hostNetwork === true ? undefined : ports.secondNetwork?.();
      if (second !== undefined) ports.events.record(pod, "Warning", "TwoPodNetworks", `The node has two pod networks: ${second}`);
    } catch (error) {
      if (!signal.aborted)
        ports.events.record(pod, "Warning", "FailedCreatePodSandBox", `Failed to create pod sandbox: ${describeCRIError(error)}`);
      throw error;
    }
  }

  #canMapUsers(pod: corev1.Pod): boolean {
    return this.ports.runtimeFeatures(this.ports.runtimeHandler(pod.spec?.runtimeClassName)).userNamespaces === true;
  }

  #sandboxConfig(pod: corev1.Pod, attempt: number, users: UserRange | undefined): Draft<wire.PodSandboxConfig> {
    const { settings, events } = this.ports;
    const { dns, problem, omissions } = podDNS(pod, {
      clusterDNS: settings.clusterDNS,
      clusterDomain: settings.clusterDomain,
      node: this.ports.nodeDNS(),
      nodeIPs: settings.nodeIPs,
    });
    if (problem !== undefined) events.record(pod, "Warning", "MissingClusterDNS", problem);
    for (const message of omissions ?? []) events.record(pod, "Warning", "DNSConfigForming", message);
    return sandboxConfig({
      pod,
      attempt,
      dns,
      hostname: kernelHostname(pod, settings.clusterDomain),
      logRoot: settings.podLogRoot,
      cgroupParent: this.ports.cgroups?.pathOf(pod) ?? "",
      pidsMax: settings.podPidsMax,
      users,
    });
  }

  #facts(pod: corev1.Pod, runtime: PodRuntimeState): DownwardFacts {
    const { settings } = this.ports;
    const podIPs = pod.spec?.hostNetwork === true ? settings.nodeIPs : inOrderOfNode(runtime.sandboxes[0]?.ips ?? [], settings.nodeIPs);
    return { pod, podIPs, hostIPs: settings.nodeIPs, allocatable: settings.allocatable };
  }

  async #writeHostsFile(facts: DownwardFacts): Promise<string> {
    const { pod } = facts;
    const { files, settings } = this.ports;
    const aliases = pod.spec?.hostAliases ?? [];
    const text =
      pod.spec?.hostNetwork === true
        ? hostNetworkHostsFile(await files.nodeHosts(), aliases)
        : hostsFile(facts.podIPs, podHostname(pod, settings.clusterDomain), aliases);
    return files.writeHosts(podUID(pod), text);
  }

  #log(pod: corev1.Pod, plan: PodPlan): void {
    if (
      plan.killPod === undefined &&
      plan.createSandbox === undefined &&
      plan.reset === undefined &&
      plan.kill.length === 0 &&
      plan.start.length === 0
    )
      return;
    this.ports.logger.debug("Planned pod", {
      pod: podKey(pod),
      ...(plan.killPod === undefined ? {} : { killPod: plan.killPod.because }),
      ...(plan.createSandbox === undefined ? {} : { createSandbox: plan.createSandbox.because }),
      ...(plan.reset === undefined ? {} : { reset: plan.reset.because }),
      kill: plan.kill.map((step) => `${step.name}: ${step.because}`),
      start: plan.start.map((step) => `${step.name}: ${step.because}`),
    });
  }
}

/** How often a container ran again that the runtime has nothing of any more; undefined: it never ran. */
function restartsBefore(status: corev1.ContainerStatus | undefined): number | undefined {
  if (status?.containerID !== undefined || status?.lastState?.terminated?.containerID !== undefined) return status.restartCount;
  // The status of one that was lost while it ran has counted the restart that is to come.
  return status?.lastState?.terminated === undefined ? undefined : status.restartCount - 1;
}

function earliest(left: number | undefined, right: number): number {
  return left === undefined ? right : Math.min(left, right);
}
