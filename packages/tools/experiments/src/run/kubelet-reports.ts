// Asks the kubelets whether the Ready pods of the API are really healthy.
//
// The API lags behind a kubelet that was cut off from it, and Ready lags behind a container until its probe has failed often enough.
import { objectName } from "@lenj/client";
import type { LabStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { containersOf } from "../journal/changes.js";
import { seconds } from "../judge/findings.js";
import { compileSeriesSelector } from "../metrics.js";
import { isServing, stableMs, type WorkloadObjects } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { withTimeout } from "./waiting.js";

const readTimeoutMs = 2_000;
const probeKinds = [
  ["readinessProbe", "Readiness"],
  ["livenessProbe", "Liveness"],
] as const;

/** By then a probe that always fails has reached its threshold. */
const verdictMsOf = ({ periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 }: corev1.Probe): number =>
  1_000 * (failureThreshold * Math.max(periodSeconds, timeoutSeconds) + timeoutSeconds);

/** A container that has exited by itself may do so again at the same age. */
const outlivedMsOf = (lifeMs: number): number => 1.25 * lifeMs + 5_000;

const readySinceOf = ({ status }: corev1.Pod): number =>
  Date.parse(String(status?.conditions?.find(({ type }) => type === "Ready")?.lastTransitionTime));

export class KubeletReports {
  /** What the last observation could not confirm yet. */
  unconfirmed: readonly string[] = [];
  readonly #nodes: ReadonlySet<string>;
  readonly #earlier: ReadonlySet<string | undefined>;
  readonly #readySinceMs: ReadonlyMap<string | undefined, number>;
  /** By container ID and kind of probe: its successes when it was first seen. */
  readonly #successes = new Map<string, number>();

  /** `calmSinceMs` is the wall-clock time at which the last fault or step ended. */
  constructor(
    readonly ports: Pick<RunPorts, "clock" | "readPath">,
    { backend, nodes }: Pick<LabStatus, "backend" | "nodes">,
    before: WorkloadObjects,
    readonly calmSinceMs: number,
  ) {
    // Fake nodes run nothing that could fail by itself.
    this.#nodes = new Set(backend === "namespaces" || backend === "compose" ? nodes.map(({ name }) => name) : []);
    this.#readySinceMs = new Map(before.pods.map((pod) => [pod.metadata?.uid, readySinceOf(pod)]));
    this.#earlier = new Set(
      before.pods
        .flatMap(containersOf)
        .flatMap(({ containerID, lastState }) => [containerID, lastState?.terminated?.containerID ?? containerID]),
    );
  }

  /** Returns `listed` with the status that its kubelet has for each Ready pod. */
  async observe(listed: WorkloadObjects): Promise<WorkloadObjects> {
    const serving = listed.pods.filter(isServing);
    const known = new Map<corev1.Pod, corev1.Pod>();
    const observeNode = async (node: string): Promise<string[]> => {
      const pods = serving.filter(({ spec }) => spec?.nodeName === node);
      if (pods.length === 0) return [];
      const { items } = JSON.parse(await this.#read(node, "pods")) as { items?: corev1.Pod[] | null };
      const byUID = new Map((items ?? []).map((own) => [own.metadata?.uid, own]));
      let metrics: Promise<string> | undefined;
      const readProbes = (): Promise<string> => (metrics ??= this.#read(node, "metrics/probes"));
      const observePod = async (pod: corev1.Pod): Promise<string[]> => {
        const { uid, annotations, namespace, name } = pod.metadata ?? {};
        // A mirror pod's annotation holds the UID of its static pod.
        const own = byUID.get(uid) ?? byUID.get(annotations?.["kubernetes.io/config.mirror"] ?? "");
        if (own?.status === undefined) return [`whether pod ${namespace}/${name} runs (the kubelet of ${node} does not report it)`];
        known.set(pod, { ...pod, status: own.status });
        return [...this.#findRelapses(own), ...(await this.#findUnconfirmed(own, readProbes))];
      };
      return (await Promise.all(pods.map(observePod))).flat();
    };
    const found = [...this.#nodes].map((node) =>
      observeNode(node).catch((error: Error) => [`the pods on ${node} as its kubelet sees them (${error.message})`]),
    );
    this.unconfirmed = (await Promise.all(found)).flat();
    return { ...listed, pods: listed.pods.map((pod) => known.get(pod) ?? pod) };
  }

  /** A pod in a loop of restarts or of readiness is Ready for a part of each round, whatever its exit codes. */
  #findRelapses(pod: corev1.Pod): string[] {
    const nowMs = this.ports.clock.wallMs();
    const exits = containersOf(pod).flatMap(({ name, state, lastState }) => {
      const { containerID, startedAt, finishedAt } = lastState?.terminated ?? {};
      const [fromMs = 0, untilMs = 0, restartedMs = 0] = [startedAt, finishedAt, state?.running?.startedAt].map((time) =>
        Date.parse(String(time)),
      );
      const isOwn = untilMs > this.calmSinceMs + 1_000 && !this.#earlier.has(containerID);
      return isOwn && nowMs - restartedMs < outlivedMsOf(untilMs - fromMs)
        ? `whether container ${name} of pod ${objectName(pod)} keeps running (without a fault, it last exited after ${seconds(untilMs - fromMs)})`
        : [];
    });
    const sinceMs = readySinceOf(pod);
    const isFresh = sinceMs > (this.#readySinceMs.get(pod.metadata?.uid) ?? 0) && nowMs - sinceMs < stableMs;
    const isProbed = pod.spec?.containers?.some(({ readinessProbe }) => readinessProbe !== undefined);
    return isFresh && isProbed ? [...exits, `whether pod ${objectName(pod)} stays Ready (it has just become so)`] : exits;
  }

  async #findUnconfirmed(pod: corev1.Pod, readProbes: () => Promise<string>): Promise<string[]> {
    const { uid, namespace, name: podName } = pod.metadata ?? {};
    const nowMs = this.ports.clock.wallMs();
    const found: string[] = [];
    for (const { name, containerID, state } of containersOf(pod).filter(({ state }) => state?.running !== undefined)) {
      const what = `container ${name} of pod ${namespace}/${podName}`;
      const startedMs = Date.parse(String(state?.running?.startedAt));
      if (!this.#earlier.has(containerID) && nowMs - startedMs < stableMs)
        found.push(`whether ${what} keeps running (it has just started)`);
      const spec = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].find((one) => one.name === name);
      for (const [field, kind] of probeKinds) {
        const probe = spec?.[field];
        if (!probe || nowMs > Math.max(this.calmSinceMs, startedMs + 1_000 * (probe.initialDelaySeconds ?? 0)) + verdictMsOf(probe))
          continue;
        // A new container becomes Ready only by passing this probe.
        if (kind === "Readiness" && startedMs >= this.calmSinceMs) continue;
        const labels = `pod_uid="${uid}",container="${name}",probe_type="${kind}",result="successful"`;
        const [count = 0] = compileSeriesSelector(`prober_probe_total{${labels}}`)(await readProbes());
        const first = Math.min(count, this.#successes.get(`${containerID} ${kind}`) ?? count);
        this.#successes.set(`${containerID} ${kind}`, first);
        if (count === first) found.push(`the ${field} of ${what} (it has not succeeded since the end)`);
      }
    }
    return found;
  }

  #read(node: string, path: string): Promise<string> {
    const { clock, readPath } = this.ports;
    return withTimeout(clock, readTimeoutMs, new AbortController().signal, (signal) =>
      readPath(`/api/v1/nodes/${node}/proxy/${path}`, signal),
    );
  }
}
