// Polls whether the container runtime can run pods.
//
// Owns:  what the node says of its runtime; telling the runtime the range of its pods' addresses.
// H1. An unresponsive runtime is tolerated for half a minute: its containers keep running, and it may only be restarting.
// H2. A runtime without a pod CIDR is sent it before its status is used, however often it has lost it.
// H3. That also holds for a runtime that has not responded since the kubelet started. Upstream's kubelet does not start without it.
// Source: pkg/kubelet/runtime.go, updateRuntimeUp.
import { type Clock, type Logger, pause, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { CgroupDriver } from "../cgroups/core/cgroup.js";
import type { RuntimeControl, RuntimeObserver } from "../cri/container-runtime.js";
import { describeCRIError } from "../cri/core/errors.js";
import type { cri as wire } from "../cri/core/messages.js";
import type { NodeLimit } from "./core/node-status.js";

/** The node is not ready if the last relist is older than this. Upstream: relistThreshold. */
const listHealthyWithinMs = 180_000;
/** While something is wrong. */
const troubledIntervalMs = 900;
/** A runtime silent for longer makes the node not ready. Upstream: maxWaitForContainerRuntime. */
const silentForMs = 30_000;
/** Such a runtime refuses every control group that this kubelet names, so no pod would start. */
const otherDriver = (theirs: string, ours: string): string =>
  `the container runtime manages cgroups with ${theirs} and this kubelet with ${ours}: restart the kubelet to adopt the runtime's cgroup driver`;

export class RuntimeHealth {
  #runtimeProblem: string | undefined = "container runtime status check may not have completed yet";
  #cgroupProblem: string | undefined;
  #networkProblem: string | undefined = "container runtime network not ready: the runtime's status has not been checked yet";
  #lastOutputMs = Number.NEGATIVE_INFINITY;
  #firstCheckMs: number | undefined;
  /** The last status request got no response. */
  #isSilent = false;
  #sentPodCIDR = "";
  #name = "unknown";
  #version = "";
  #handlers: corev1.NodeRuntimeHandler[] = [];
  #features: corev1.NodeFeatures = {};
  #limits: readonly NodeLimit[] | undefined;

  constructor(
    readonly options: {
      readonly cri: RuntimeControl;
      readonly observer: Pick<RuntimeObserver, "lastListMs">;
      readonly clock: Clock;
      readonly logger: Logger;
      /** Polling interval while healthy; undefined: only when `check` is called. */
      readonly intervalMs: number | undefined;
      /** Who makes the pods' cgroups; undefined: they have none of the kubelet's. */
      readonly cgroupDriver: CgroupDriver | undefined;
      /** Ranges of the node's pods, joined by commas; empty while the node has none. */
      readonly podCIDR: () => string;
      /** Called when readiness changes or the runtime responds again, so that failed work can be retried. */
      readonly onChange: () => void;
    },
  ) {}

  /** Scheme of container IDs. */
  get name(): string {
    return this.#name;
  }

  /** "containerd://1.6.20". */
  get nodeVersion(): string {
    return `${this.#name}://${this.#version}`;
  }

  get features(): corev1.NodeFeatures {
    return this.#features;
  }

  /** The runtime's false conditions; undefined until it has responded. */
  get limits(): readonly NodeLimit[] | undefined {
    return this.#limits;
  }

  get handlers(): readonly corev1.NodeRuntimeHandler[] {
    return this.#handlers;
  }

  get networkProblem(): string | undefined {
    return this.#networkProblem;
  }

  /** H3. Nothing is known about the runtime yet, so its problems are no reason to withdraw the node's readiness. */
  get isAwaited(): boolean {
    const nowMs = this.options.clock.monotonicMs();
    return this.#limits === undefined && nowMs - (this.#firstCheckMs ?? nowMs) <= silentForMs;
  }

  /** Why the node is not ready; empty when it is. */
  problems(): string[] {
    return [this.#runtimeProblem, this.#cgroupProblem, this.#networkProblem, this.observerProblem()].filter(
      (problem) => problem !== undefined,
    );
  }

  observerProblem(): string | undefined {
    const { clock, observer } = this.options;
    const ageMs = observer.lastListMs === undefined ? 0 : clock.monotonicMs() - observer.lastListMs;
    if (ageMs <= listHealthyWithinMs) return undefined;
    return `PLEG is not healthy: pleg was last seen active ${Math.round(ageMs / 1000)}s ago; threshold is ${listHealthyWithinMs / 1000}s`;
  }

  start(tasks: TaskGroup): void {
    const { intervalMs } = this.options;
    if (intervalMs === undefined) return;
    tasks.run("runtime health", async (signal) => {
      while (!signal.aborted) {
        await this.check(signal);
        const waitMs = this.#isSilent || this.problems().length > 0 ? troubledIntervalMs : intervalMs;
        await pause(this.options.clock, waitMs, signal);
      }
    });
  }

  /** Asks now. Never rejects: silence is a finding. */
  async check(signal?: AbortSignal): Promise<void> {
    const { cri, clock, logger, cgroupDriver } = this.options;
    const before = this.problems().join();
    const wasSilent = this.#isSilent;
    this.#firstCheckMs ??= clock.monotonicMs();
    try {
      if (this.#version === "") {
        const version = await cri.version({ signal, timeoutMs: 5_000 });
        const theirs = await cri.cgroupDriver({ signal, timeoutMs: 5_000 });
        const isOther = theirs !== undefined && cgroupDriver !== undefined && theirs !== cgroupDriver;
        this.#cgroupProblem = isOther ? otherDriver(theirs, cgroupDriver) : undefined;
        this.#name = version.runtimeName;
        this.#version = version.runtimeVersion;
      }
      let response = await cri.status({ signal, timeoutMs: 10_000 });
      if (await this.#sendPodCIDR(conditionProblem(response, "NetworkReady") !== undefined, signal))
        response = await cri.status({ signal, timeoutMs: 10_000 });
      this.#lastOutputMs = clock.monotonicMs();
      this.#isSilent = false;
      const runtime = conditionProblem(response, "RuntimeReady");
      const network = conditionProblem(response, "NetworkReady");
      this.#runtimeProblem = runtime === undefined ? undefined : `container runtime not ready: ${runtime}`;
      this.#networkProblem = network === undefined ? undefined : `container runtime network not ready: ${network}`;
      this.#limits = response.status?.conditions.filter(({ status }) => !status) ?? [];
      this.#features = { supplementalGroupsPolicy: response.features?.supplementalGroupsPolicy === true };
      this.#handlers = response.runtimeHandlers.map((handler) => ({
        name: handler.name,
        features: {
          recursiveReadOnlyMounts: handler.features?.recursiveReadOnlyMounts === true,
          userNamespaces: handler.features?.userNamespaces === true,
        },
      }));
    } catch (error) {
      if (signal?.aborted === true) return;
      logger.debug("Container runtime is not responding", { error: describeCRIError(error) });
      this.#isSilent = true;
      // The next start of the runtime may be another version.
      this.#version = "";
      if (clock.monotonicMs() - this.#lastOutputMs > silentForMs) this.#runtimeProblem = "container runtime is down";
    }
    if (this.problems().join() !== before || (wasSilent && !this.#isSilent)) this.options.onChange();
  }

  /** H2. Returns true if the pod CIDR was sent. */
  async #sendPodCIDR(hasNoNetwork: boolean, signal: AbortSignal | undefined): Promise<boolean> {
    const { cri, logger, podCIDR: range } = this.options;
    const podCIDR = range();
    if (podCIDR === "" || (podCIDR === this.#sentPodCIDR && !hasNoNetwork)) return false;
    await cri.updateRuntimeConfig(podCIDR, { signal });
    if (podCIDR !== this.#sentPodCIDR) logger.info("Updated the runtime's pod CIDR", { podCIDR });
    this.#sentPodCIDR = podCIDR;
    return true;
  }
}

function conditionProblem(response: wire.StatusResponse, type: string): string | undefined {
  const condition = response.status?.conditions.find((candidate) => candidate.type === type);
  return condition?.status === true
    ? undefined
    : `${type}=false reason:${condition?.reason ?? "Unknown"} message:${condition?.message ?? ""}`;
}
