// How fast pods get their nodes. All of them wait when the scheduler starts, and its start counts: a busy api-server may tell of many bindings
// at once, so that only the first moment and the last are certain.
import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { untilBusy } from "./busy.js";
import type { ControlPlane, Program } from "./control-plane.js";
import { namespace, node, type Workload } from "./workloads.js";

const idleMsMax = 60_000;
const waitMsMax = 120_000;

export interface SchedulingResult {
  readonly podsPerSecond: number;
  /** Pods that got no node before nothing happened any more. */
  readonly left: number;
  /** Milliseconds of processor time for one pod. */
  readonly cpuMs: { readonly scheduler: number; readonly apiserver: number; readonly store: number };
  readonly schedulerBytes: number;
}

export async function createNodes(plane: ControlPlane, count: number): Promise<void> {
  await plane.client.create(resources.namespaces, { metadata: { name: namespace } });
  await plane.fill(
    "Node",
    Array.from({ length: count }, (_, position) => node(position)),
  );
}

/** Leaves the api-server without pods. */
export async function measureScheduling(plane: ControlPlane, program: Program, workload: Workload): Promise<SchedulingResult> {
  const { client } = plane;
  const pods = [...workload.placed, ...workload.waiting];
  await plane.fill("Pod", pods);
  await untilBusy("the api-server has seen all pods", waitMsMax, async () => (await countPods(client)) === pods.length);
  const watch = await BindingWatch.start(client, new Set(workload.waiting.map(({ metadata }) => metadata?.name ?? "")), plane);
  plane.run("scheduler", program.path, [`--kubeconfig=${plane.kubeconfig}`, "--leader-elect=false", "--secure-port=0", ...program.args]);
  try {
    return await watch.result();
  } finally {
    await watch.close();
    await plane.stop("scheduler");
    await plane.removePods(namespace);
    await untilBusy("all pods are gone", waitMsMax, async () => (await countPods(client)) === 0);
  }
}

async function countPods(client: ApiClient): Promise<number> {
  return (await client.list(resources.pods, { namespace })).items.length;
}

/** Sees pods get their nodes, also over a watch that breaks. */
class BindingWatch {
  readonly #informers: InformerFactory;
  readonly #bound = new Set<string>();
  #lastMs = performance.now();
  #start = { ms: 0, bound: 0, usage: { scheduler: 0, apiserver: 0, store: 0 } };

  private constructor(
    client: ApiClient,
    readonly waiting: ReadonlySet<string>,
    readonly plane: ControlPlane,
  ) {
    this.#informers = new InformerFactory({ client, clock: new SystemClock(), random: new SystemRandom() });
  }

  static async start(client: ApiClient, waiting: ReadonlySet<string>, plane: ControlPlane): Promise<BindingWatch> {
    const watch = new BindingWatch(client, waiting, plane);
    const pods = watch.#informers.informer<corev1.Pod>(resources.pods, { namespace });
    pods.addHandler({ onAdd: (pod) => watch.#onPod(pod), onUpdate: (_, pod) => watch.#onPod(pod) });
    watch.#informers.start();
    await pods.whenSynced(AbortSignal.timeout(waitMsMax));
    return watch;
  }

  async result(): Promise<SchedulingResult> {
    this.#lastMs = performance.now();
    this.#start = { ms: this.#lastMs, bound: 0, usage: this.#usage() };
    while (this.#bound.size < this.waiting.size && performance.now() - this.#lastMs < idleMsMax) await sleep(20);
    const { ms, bound, usage } = this.#start;
    const after = this.#usage();
    const measured = Math.max(1, this.#bound.size - bound);
    const cpuMs = (name: keyof typeof after): number => ((after[name] - usage[name]) * 1_000) / measured;
    return {
      podsPerSecond: (measured * 1_000) / (this.#lastMs - ms),
      left: this.waiting.size - this.#bound.size,
      cpuMs: { scheduler: cpuMs("scheduler"), apiserver: cpuMs("apiserver"), store: cpuMs("store") },
      schedulerBytes: this.plane.usage("scheduler").residentBytes,
    };
  }

  close(): Promise<void> {
    return this.#informers.close();
  }

  #onPod({ metadata, spec }: corev1.Pod): void {
    const name = metadata?.name ?? "";
    if (!spec?.nodeName || !this.waiting.has(name) || this.#bound.has(name)) return;
    this.#bound.add(name);
    this.#lastMs = performance.now();
  }

  #usage(): { readonly scheduler: number; readonly apiserver: number; readonly store: number } {
    const of = (name: string): number => this.plane.usage(name).cpuSeconds;
    return { scheduler: of("scheduler"), apiserver: of("apiserver"), store: of("store") };
  }
}
