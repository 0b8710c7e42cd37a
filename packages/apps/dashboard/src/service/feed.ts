// The `watchLab` stream: polls the lab while a page is subscribed, and passes on changes of nodes and pods in batches.
//
// Owns: the informers, the stream of the lab's events, and the last state, which a new subscriber gets first.
import { Quantity } from "@lenj/apimachinery";
import { messageOf, pause, startDeadline, whenAborted } from "@lenj/base";
import { type InformerFactory, resources } from "@lenj/client";
import { type HostFlow, LabError, problemsOf } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { DashboardMessage, HostRate, NodeView, PodView } from "../model/messages.js";
import { viewPod } from "../model/pod-view.js";
import type { Happening } from "../model/story.js";
import type { ReadAccess } from "./access.js";
import { batchMs, createInformers } from "./object-streams.js";

const lookMs = 500;
/** A lab whose status takes longer is reported as not responding. */
const statusTimeoutMs = 15_000;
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
  readonly #closed = new AbortController();
  #loops: Promise<void>[] = [];
  #rates: HostRate[] = [];

  constructor(readonly access: ReadAccess) {
    this.#informers = createInformers(access);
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
    this.#loops = [
      this.#followEvents(),
      this.#repeat(batchMs, () => this.#flush()),
      this.#repeat(lookMs, () => (this.#listeners.size > 0 ? this.#look() : undefined)),
    ];
  }

  /** Tells `listener` everything that is known, then what changes. The result ends it. */
  subscribe(listener: Listener): () => void {
    this.#flush();
    listener({ type: "nodes", nodes: [...this.#nodes.values()] });
    listener({ type: "pods", changed: [...this.#pods.values()], gone: [] });
    listener({ type: "story", happenings: this.#story });
    this.#listeners.add(listener);
    void this.#look();
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#listeners.clear();
    this.#closed.abort();
    await Promise.all(this.#loops);
    await this.#informers.close();
  }

  #onPod(pod: corev1.Pod): void {
    const id = pod.metadata?.uid ?? "";
    const view = viewPod(pod, this.#pods.get(id), this.access.clock.wallMs());
    this.#pods.set(id, view);
    this.#changed.set(id, view);
  }

  /** Reconnects while the lab is down. */
  #followEvents(): Promise<void> {
    let sinceMs = 0;
    return this.#repeat(lookMs, async () => {
      try {
        for await (const { timeMs, subject, text } of this.access.lab.events({ sinceMs, follow: true, signal: this.#closed.signal })) {
          sinceMs = timeMs + 1;
          this.#untold.push({ atMs: timeMs, subject, text });
        }
      } catch {
        // The status reports a lab that is down.
      }
    });
  }

  async #repeat(pauseMs: number, work: () => Promise<void> | void): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await work();
      await pause(this.access.realClock, pauseMs, signal);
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
    const { lab, clock, realClock } = this.access;
    const deadline = startDeadline(realClock, statusTimeoutMs, this.#closed.signal);
    try {
      const [status, flows] = await Promise.race([
        Promise.all([lab.status(), lab.flows().catch(noneIfUnsupported)]),
        whenAborted(deadline.signal).then(() => Promise.reject(new Error("the lab is not responding"))),
      ]);
      this.#rates = this.#ratesOf(flows);
      this.#flush();
      const isSynced = this.#informers.hasSynced;
      this.#tell({ type: "look", atMs: clock.wallMs(), status, isSynced, problems: problemsOf(status), rates: this.#rates });
    } catch (error) {
      this.#tell({ type: "look", atMs: clock.wallMs(), problems: [messageOf(error)], rates: [] });
    } finally {
      deadline.cancel();
    }
  }

  #ratesOf(flows: readonly HostFlow[]): HostRate[] {
    const [atMs, before] = [this.access.clock.monotonicMs(), this.#flows];
    // Virtual time is paused.
    if (atMs === before?.atMs) return this.#rates;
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

const allocatableOf = ({ status }: corev1.Node, resource: string): number =>
  Quantity.parse(status?.allocatable?.[resource] ?? 0).toNumber();

const viewNode = (node: corev1.Node): NodeView => ({
  name: node.metadata?.name ?? "",
  isReady: node.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true,
  pressures: (node.status?.conditions ?? [])
    .filter(({ type, status }) => type.endsWith("Pressure") && status === "True")
    .map(({ type }) => type),
  allocatable: { cpu: allocatableOf(node, "cpu"), memory: allocatableOf(node, "memory"), pods: allocatableOf(node, "pods") },
  isCordoned: node.spec?.unschedulable === true,
  isPretend: node.metadata?.labels?.["lenj.dev/pretend"] === "true",
});
