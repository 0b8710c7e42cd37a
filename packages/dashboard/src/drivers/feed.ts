// What the dashboard's pages are told: looks at the lab while somebody watches, and passes on what changes in the cluster.
//
// Owns:  the informers, the stream of the lab's events, the last state, which a page that comes later gets first.
import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import { LabError } from "@lenj/lab/api/errors";
import type { LabClient } from "@lenj/lab/api/lab-client";
import type { HostFlow } from "@lenj/lab/backends/namespaces/network/host-flows";
import { problemsOf } from "@lenj/lab/status/problems";
import type { corev1 } from "@lenj/proto/k8s";
import type { DashboardMessage, HostRate, NodeView, PodView } from "../model/messages.js";
import { viewPod } from "../model/pod-view.js";
import type { Happening } from "../model/story.js";

const lookMs = 500;
/** Changes of pods are gathered for so long. */
const gatherMs = 100;
/** A new page gets this many of the latest events. */
const storyLengthMax = 1_000;

type Listener = (message: DashboardMessage) => void;

export class DashboardFeed {
  readonly #listeners = new Set<Listener>();
  readonly #pods = new Map<string, PodView>();
  readonly #nodes = new Map<string, NodeView>();
  readonly #changed = new Map<string, PodView | undefined>();
  readonly #informers: InformerFactory;
  #nodesChanged = false;
  #flows: { readonly atMs: number; readonly bytes: ReadonlyMap<string, number> } | undefined;
  #story: Happening[] = [];
  readonly #untold: Happening[] = [];
  #following: Promise<void> | undefined;
  readonly #closed = new AbortController();
  #timers: NodeJS.Timeout[] = [];
  #looking: Promise<void> | undefined;

  constructor(
    readonly lab: LabClient,
    client: ApiClient,
  ) {
    this.#informers = new InformerFactory({ client, clock: new SystemClock(), random: new SystemRandom() });
  }

  start(): void {
    this.#informers.informer<corev1.Pod>(resources.pods).addHandler({
      onAdd: (pod) => this.#onPod(pod),
      onUpdate: (_, pod) => this.#onPod(pod),
      onDelete: ({ metadata }) => {
        this.#pods.delete(metadata?.uid ?? "");
        this.#changed.set(metadata?.uid ?? "", undefined);
      },
    });
    const onNode = (node: corev1.Node): void => {
      const view = viewNode(node);
      if (JSON.stringify(this.#nodes.get(view.name)) === JSON.stringify(view)) return;
      this.#nodes.set(view.name, view);
      this.#nodesChanged = true;
    };
    this.#informers.informer<corev1.Node>(resources.nodes).addHandler({
      onAdd: onNode,
      onUpdate: (_, node) => onNode(node),
      onDelete: ({ metadata }) => {
        this.#nodes.delete(metadata?.name ?? "");
        this.#nodesChanged = true;
      },
    });
    this.#informers.start();
    this.#following = this.#followEvents();
    this.#timers = [
      setInterval(() => this.#flush(), gatherMs),
      setInterval(() => {
        if (this.#listeners.size > 0) this.#looking ??= this.#look().finally(() => (this.#looking = undefined));
      }, lookMs),
    ];
  }

  /** Tells `listener` everything that is known, then what changes. The result ends it. */
  subscribe(listener: Listener): () => void {
    this.#flush();
    listener({ type: "nodes", nodes: [...this.#nodes.values()] });
    listener({ type: "pods", changed: [...this.#pods.values()], gone: [] });
    listener({ type: "story", happenings: this.#story });
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.#listeners.clear();
    this.#closed.abort();
    await Promise.all([this.#looking, this.#following]);
    await this.#informers.close();
  }

  #onPod(pod: corev1.Pod): void {
    const id = pod.metadata?.uid ?? "";
    const view = viewPod(pod, this.#pods.get(id), Date.now());
    this.#pods.set(id, view);
    this.#changed.set(id, view);
  }

  /** Reconnects while the lab is down. */
  async #followEvents(): Promise<void> {
    const { signal } = this.#closed;
    let sinceMs = 0;
    while (!signal.aborted) {
      try {
        for await (const { timeMs, subject, text } of this.lab.events({ sinceMs, follow: true, signal })) {
          sinceMs = timeMs + 1;
          this.#untold.push({ atMs: timeMs, subject, text });
        }
      } catch {
        // The status reports a lab that is down.
      }
      await sleep(lookMs, undefined, { signal }).catch(() => {}); // Closed.
    }
  }

  #flush(): void {
    if (this.#untold.length > 0) {
      const happenings = this.#untold.splice(0).slice(-storyLengthMax);
      this.#story = [...this.#story, ...happenings].slice(-storyLengthMax);
      this.#tell({ type: "story", happenings });
    }
    if (this.#nodesChanged) this.#tell({ type: "nodes", nodes: [...this.#nodes.values()] });
    this.#nodesChanged = false;
    if (this.#changed.size === 0) return;
    const changed = [...this.#changed.values()].filter((pod) => pod !== undefined);
    const gone = [...this.#changed].flatMap(([id, pod]) => (pod === undefined ? [id] : []));
    this.#changed.clear();
    this.#tell({ type: "pods", changed, gone });
  }

  async #look(): Promise<void> {
    try {
      const [status, flows] = await Promise.all([this.lab.status(), this.lab.flows().catch(noneIfUnsupported)]);
      this.#tell({ type: "look", atMs: Date.now(), status, problems: problemsOf(status), rates: this.#ratesOf(flows) });
    } catch (error) {
      this.#tell({ type: "look", atMs: Date.now(), problems: [error instanceof Error ? error.message : String(error)], rates: [] });
    }
  }

  #ratesOf(flows: readonly HostFlow[]): HostRate[] {
    const [atMs, before] = [performance.now(), this.#flows];
    this.#flows = { atMs, bytes: new Map(flows.map(({ from, to, bytes }) => [`${from} ${to}`, bytes])) };
    if (before === undefined) return [];
    return flows.flatMap(({ from, to, bytes }) => {
      const grown = bytes - (before.bytes.get(`${from} ${to}`) ?? 0);
      return grown <= 0 ? [] : [{ from, to, bytesPerSecond: Math.round((grown * 1_000) / (atMs - before.atMs)) }];
    });
  }

  #tell(message: DashboardMessage): void {
    for (const listener of this.#listeners) listener(message);
  }
}

function noneIfUnsupported(error: unknown): HostFlow[] {
  if (error instanceof LabError && error.code === "UNIMPLEMENTED") return [];
  throw error;
}

const viewNode = (node: corev1.Node): NodeView => ({
  name: node.metadata?.name ?? "",
  isReady: node.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true,
  isCordoned: node.spec?.unschedulable === true,
  isPretend: node.metadata?.labels?.["lenj.dev/pretend"] === "true",
});
