// Observes the health and the resource usage of one run of a component.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "@lenj/base";
import type { SystemPodState } from "@lenj/kubelet/system-pods";
import { readAdminCredentials } from "../../../../state/drivers/admin-credentials.js";
import { type Component, healthEndpointOf } from "../../../../status/component-flags.js";
import { connectDirectly, probeHealth } from "../../../../status/drivers/probes.js";
import type { LabPaths } from "../../../../topology/config.js";
import type { ProcessSpec } from "../../../../topology/spec.js";

/** Kubernetes' defaults for a probe. One that has failed is repeated sooner. */
const periodMs = 10_000;
const failureThreshold = 3;
/** A slower probe is reported by a later call. */
const awaitedMsMax = 100;
/** USER_HZ is 100 on all of Linux's current architectures. */
const nanoSecondsPerTick = 1e7;

export class ComponentMonitor {
  #problem: string | undefined = "it has not responded yet";
  #failures = failureThreshold;
  #probedAtMs = 0;
  #probe: Promise<void> | undefined;
  #usage: SystemPodState["usage"];

  constructor(
    private readonly component: Component,
    private readonly spec: ProcessSpec,
    private readonly paths: LabPaths,
  ) {}

  /** Why it is not ready. */
  async observeProblem(): Promise<string | undefined> {
    if (this.#failures > 0 || performance.now() - this.#probedAtMs > periodMs)
      this.#probe ??= this.#check().then((problem) => {
        this.#failures = problem === undefined ? 0 : this.#failures + 1;
        this.#problem = this.#failures < failureThreshold ? undefined : problem;
        [this.#probe, this.#probedAtMs] = [undefined, performance.now()];
      });
    if (this.#probe !== undefined) await Promise.race([this.#probe, sleep(awaitedMsMax)]);
    return this.#problem;
  }

  /** CPU usage is the average since the last measurement, or at first since the process started. */
  observeUsage(pid: number, startedAtMs: number): SystemPodState["usage"] {
    const [last, atMs] = [this.#usage ?? { atMs: startedAtMs, cpuNanoSeconds: 0 }, Date.now()];
    if (this.#usage !== undefined && atMs - last.atMs < periodMs) return this.#usage;
    this.#usage = attempt(() => {
      const [stat = "", status = ""] = ["stat", "status"].map((file) => readFileSync(`/proc/${pid}/${file}`, "utf8"));
      // Source: proc_pid_stat(5), utime and stime.
      const [user, system] = stat
        .slice(stat.lastIndexOf(")") + 2)
        .split(" ")
        .slice(11, 13);
      const cpuNanoSeconds = (Number(user) + Number(system)) * nanoSecondsPerTick;
      const nanoCores = Math.round(((cpuNanoSeconds - last.cpuNanoSeconds) * 1_000) / Math.max(1, atMs - last.atMs));
      return { atMs, cpuNanoSeconds, nanoCores, memoryBytes: Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0) * 1_024 };
    });
    return this.#usage;
  }

  async #check(): Promise<string | undefined> {
    const { kind, address } = this.component;
    const hasReadyz = kind === "store" || kind === "apiserver" || kind === "dns";
    const endpoint = hasReadyz ? { address, port: Number(this.spec.health.split(":")[1]) } : healthEndpointOf(this.component);
    if (endpoint === undefined) return undefined;
    // A proxy's /healthz also fails while its node is being removed.
    const path = hasReadyz || kind === "proxy" ? "/readyz" : "/healthz";
    const tls = kind === "apiserver" ? () => readAdminCredentials(this.paths) : !["store", "dns", "proxy"].includes(kind);
    const code = await probeHealth(connectDirectly, endpoint, path, tls);
    // A server that refuses anonymous requests, or lacks that path, has at least responded.
    if (code !== undefined && code < 500) return undefined;
    return `${address}:${endpoint.port}${path} ${code === undefined ? "is not responding" : `returned status ${code}`}`;
  }
}
