// What the dashboard's pages are told: looks at the lab while somebody watches, and passes on what changes in the cluster.
//
// Owns:  the informers, the position in the lab's record, the last state, which a page that comes later gets first.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { SystemClock, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import type { ControlClient } from "@lenj/lab/api/drivers/control-client";
import { isNodeReady } from "@lenj/lab/backends/namespaces/drivers/bring-up";
import type { HostFlow } from "@lenj/lab/backends/namespaces/network/host-flows";
import { eventFileOf } from "@lenj/lab/events/drivers/event-log";
import { problemsOf } from "@lenj/lab/status/problems";
import type { corev1 } from "@lenj/proto/k8s";
import type { DashboardMessage, HostRate, NodeView, PodView } from "../model/messages.js";
import { viewPod } from "../model/pod-view.js";
import { parseHappenings } from "../model/story.js";

const lookMs = 500;
/** Changes of pods are gathered for so long. */
const gatherMs = 100;
/** As much of the record's end is told to a new page. */
const storyBytesMax = 64 * 1024;

type Listener = (message: DashboardMessage) => void;

export class DashboardFeed {
  readonly #listeners = new Set<Listener>();
  readonly #pods = new Map<string, PodView>();
  readonly #nodes = new Map<string, NodeView>();
  readonly #changed = new Map<string, PodView | undefined>();
  readonly #informers: InformerFactory;
  #nodesChanged = false;
  #flows: { readonly atMs: number; readonly bytes: ReadonlyMap<string, number> } | undefined;
  #recordOffset: number;
  #timers: NodeJS.Timeout[] = [];
  #looking: Promise<void> | undefined;

  constructor(
    readonly control: ControlClient,
    client: ApiClient,
  ) {
    this.#informers = new InformerFactory({ client, clock: new SystemClock(), random: new SystemRandom() });
    this.#recordOffset = this.#recordSize();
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
    const size = this.#recordSize();
    listener({ type: "story", happenings: parseHappenings(this.#readRecord(Math.max(0, size - storyBytesMax), this.#recordOffset)) });
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.#listeners.clear();
    await this.#looking;
    await this.#informers.close();
  }

  #onPod(pod: corev1.Pod): void {
    const id = pod.metadata?.uid ?? "";
    const view = viewPod(pod, this.#pods.get(id), Date.now());
    this.#pods.set(id, view);
    this.#changed.set(id, view);
  }

  #flush(): void {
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
      const [status, flows] = await Promise.all([this.control.look(), this.control.flows()]);
      this.#tell({ type: "look", atMs: Date.now(), status, problems: problemsOf(status), rates: this.#ratesOf(flows) });
    } catch (error) {
      this.#tell({ type: "look", atMs: Date.now(), problems: [error instanceof Error ? error.message : String(error)], rates: [] });
    }
    const size = this.#recordSize();
    // The record was put aside for a new one.
    if (size < this.#recordOffset) this.#recordOffset = 0;
    const text = this.#readRecord(this.#recordOffset, size);
    const whole = text.slice(0, text.lastIndexOf("\n") + 1);
    this.#recordOffset += Buffer.byteLength(whole);
    if (whole !== "") this.#tell({ type: "story", happenings: parseHappenings(whole) });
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

  #recordSize(): number {
    return statSync(eventFileOf(this.control.lab.paths), { throwIfNoEntry: false })?.size ?? 0;
  }

  #readRecord(from: number, to: number): string {
    if (to <= from) return "";
    const bytes = Buffer.alloc(to - from);
    const file = openSync(eventFileOf(this.control.lab.paths), "r");
    try {
      return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, from)).toString("utf8");
    } finally {
      closeSync(file);
    }
  }
}

const viewNode = (node: corev1.Node): NodeView => ({
  name: node.metadata?.name ?? "",
  isReady: isNodeReady(node),
  isCordoned: node.spec?.unschedulable === true,
  isPretend: node.metadata?.labels?.["lenj.dev/pretend"] === "true",
});
