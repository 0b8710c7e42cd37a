// The `watchLab` stream: polls the lab while a page is subscribed, and passes on changes of nodes and pods in batches.
//
// Owns: the watches, the stream of the lab's events, and the last state, which a new subscriber gets first.
import { Quantity } from "@lenj/apimachinery";
import { messageOf, pause, startDeadline, whenAborted } from "@lenj/base";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import { findProblems, formatProblem, type HostFlow, LabError, type LabStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { type Freshness, failed, live, loading, worstOf } from "../model/freshness.js";
import type { DashboardMessage, HostRate, NodeView, PodView } from "../model/messages.js";
import { viewPod } from "../model/pod-view.js";
import type { Happening } from "../model/story.js";
import type { ReadAccess } from "./access.js";
import { batchMs } from "./object-streams.js";
import { listAndWatch, type WatchListener } from "./watch.js";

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
  readonly #sources: Record<"nodes" | "pods", Freshness> = { nodes: loading, pods: loading };
  /** When the API server last responded. */
  #respondedMs: number | undefined;
  #nodesChanged = false;
  #flows: { readonly atMs: number; readonly bytes: ReadonlyMap<string, number> } | undefined;
  #story: Happening[] = [];
  readonly #untold: Happening[] = [];
  readonly #closed = new AbortController();
  #loops: Promise<void>[] = [];
  #rates: HostRate[] = [];

  constructor(readonly access: ReadAccess) {}

  start(): void {
    this.#loops = [
      this.#watch<corev1.Pod>("pods", resources.pods, {
        onList: (pods) => {
          const listed = new Set(pods.map(({ metadata }) => metadata?.uid));
          for (const id of this.#pods.keys()) if (!listed.has(id)) this.#onPodGone(id);
          for (const pod of pods) this.#onPod(pod);
        },
        onPut: (pod) => this.#onPod(pod),
        onDelete: ({ metadata }) => this.#onPodGone(metadata?.uid ?? ""),
      }),
      this.#watch<corev1.Node>("nodes", resources.nodes, {
        onList: (nodes) => {
          this.#nodes.clear();
          this.#nodesChanged = true;
          for (const node of nodes) this.#onNode(node);
        },
        onPut: (node) => this.#onNode(node),
        onDelete: ({ metadata }) => {
          this.#nodes.delete(metadata?.name ?? "");
          this.#nodesChanged = true;
        },
      }),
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
  }

  #watch<T extends KubeObject>(source: "nodes" | "pods", resource: GroupVersionResource, listener: WatchListener<T>): Promise<void> {
    const { realClock } = this.access;
    const onList = (objects: readonly T[]): void => {
      listener.onList(objects);
      this.#sources[source] = live;
      this.#respondedMs = realClock.wallMs();
    };
    return this.#repeat(lookMs, () =>
      listAndWatch(this.access, resource, { signal: this.#closed.signal }, { ...listener, onList }).catch((error: unknown) => {
        this.#sources[source] = failed(this.#sources[source], `Cannot watch ${source}: ${messageOf(error)}`, realClock.wallMs());
      }),
    );
  }

  #onNode(node: corev1.Node): void {
    const view = viewNode(node);
    if (JSON.stringify(this.#nodes.get(view.name)) === JSON.stringify(view)) return;
    this.#nodes.set(view.name, view);
    this.#nodesChanged = true;
  }

  #onPodGone(id: string): void {
    this.#pods.delete(id);
    this.#changed.set(id, undefined);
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
        for await (const { timeMs, code, subject, text } of this.access.lab.events({
          sinceMs,
          follow: true,
          signal: this.#closed.signal,
        })) {
          sinceMs = timeMs + 1;
          this.#untold.push({ atMs: timeMs, code, subject, text });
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
        whenAborted(deadline.signal).then(() => Promise.reject(new Error("The lab is not responding"))),
      ]);
      this.#rates = this.#ratesOf(flows);
      this.#flush();
      const found = findProblems(status);
      const problems = found.map((problem) => ({ text: formatProblem(problem), subject: problem.subject }));
      const describedFaults = found.flatMap(({ faultIds = [] }) => faultIds);
      const objects = this.#observeObjects(status);
      this.#tell({ type: "look", atMs: clock.wallMs(), status, objects, problems, describedFaults, rates: this.#rates });
    } catch (error) {
      const reason = messageOf(error);
      const objects: Freshness = { state: "stale", reason, sinceMs: this.#respondedMs };
      this.#tell({ type: "look", atMs: clock.wallMs(), objects, problems: [{ text: reason, subject: "lab" }], rates: [] });
    } finally {
      deadline.cancel();
    }
  }

  /** The watches of an API server that is paused, partitioned or without a store stay open, so only the lab's probe shows that. */
  #observeObjects({ apiAnswers }: LabStatus): Freshness {
    const watches = Object.values(this.#sources);
    if (!apiAnswers && this.access.isBehindAPIServer)
      return worstOf([{ state: "stale", reason: "The API server is not responding", sinceMs: this.#respondedMs }, ...watches]);
    const freshness = worstOf(watches);
    if (freshness.state === "live") this.#respondedMs = this.access.realClock.wallMs();
    return freshness;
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
  isReady: isReady(node),
  pressures: (node.status?.conditions ?? [])
    .filter(({ type, status }) => type.endsWith("Pressure") && status === "True")
    .map(({ type }) => type),
  allocatable: { cpu: allocatableOf(node, "cpu"), memory: allocatableOf(node, "memory"), pods: allocatableOf(node, "pods") },
  isCordoned: node.spec?.unschedulable === true,
  isFake: node.metadata?.labels?.["lenj.dev/fake"] === "true",
});
