// What every view may need to know of the cluster, as signals.
//
// Owns: the subscriptions that last as long as the page.
import type { ServedResource } from "@lenj/client";
import type { Capabilities } from "@lenj/lab";
import { batch, computed, type Signal, signal } from "@preact/signals";
import { type Finding, findingsOf } from "../../model/health.js";
import type { DashboardMessage, Look, NodeView, PodView } from "../../model/messages.js";
import type { Happening } from "../../model/story.js";
import { buildTree, type Workload, workloadKinds } from "../../model/workloads.js";
import { World } from "../../model/world.js";
import type { Stream } from "../../protocol/calls.js";
import { watchCapabilities, watchKinds, watchLab, watchObjects } from "../../protocol/reads.js";
import type { ConnectionState, DataSource } from "../../protocol/source.js";
import { applyChanges, follow } from "./follow.js";

/** The lab's status arrives twice a second. A connection that is silent for this long counts as lost. */
const silenceMsMax = 20_000;

export class ClusterState {
  readonly #world = new World();
  readonly #stops: (() => void)[] = [];
  readonly #workloads = workloadKinds.map((kind) => ({ kind, objects: signal<readonly Workload[]>() }));
  #silence: ReturnType<typeof setTimeout> | undefined;

  readonly connection = signal<ConnectionState>("connecting");
  readonly look = signal<Look>();
  readonly pods = signal<readonly PodView[]>([]);
  readonly nodes = signal<readonly NodeView[]>([]);
  readonly happenings = signal<readonly Happening[]>([]);
  readonly capabilities = signal<Capabilities>();
  readonly kinds = signal<readonly ServedResource[]>();

  readonly status = computed(() => this.look.value?.status);
  /** The cluster's time. NaN until it is known. */
  readonly nowMs = computed(() => this.look.value?.atMs ?? Number.NaN);
  readonly isSynced = computed(() => this.look.value?.isSynced === true && this.#workloads.every(({ objects }) => objects.value));
  readonly tree = computed(() =>
    buildTree(
      this.#workloads.flatMap(({ objects }) => objects.value ?? []),
      this.pods.value,
    ),
  );

  /** Empty only if the cluster is known to be healthy. */
  readonly findings = computed((): readonly Finding[] => {
    if (this.connection.value === "lost") return [{ tone: "bad", text: "Connection lost" }];
    const found = this.look.value === undefined ? [] : findingsOf(this.look.value, this.nodes.value, this.tree.value.roots);
    return found.length > 0 || this.isSynced.value ? found : [{ tone: "muted", text: "Loading…" }];
  });

  constructor(readonly source: DataSource) {
    this.#stops.push(
      source.onState((state) => (this.connection.value = state)),
      source.subscribe(watchLab, {}, { onReset: () => this.#world.clear(), onItem: (message) => batch(() => this.#onMessage(message)) }),
    );
    this.#keep(this.capabilities, watchCapabilities, {}, (_, latest) => latest);
    this.#keep(this.kinds, watchKinds, {}, (_, latest) => latest);
    for (const { kind, objects } of this.#workloads) this.#keep(objects, watchObjects, kind, applyChanges);
  }

  close(): void {
    clearTimeout(this.#silence);
    for (const stop of this.#stops) stop();
  }

  #keep<Params, Item, T>(
    kept: Signal<T>,
    stream: Stream<Params, Item>,
    params: NoInfer<Params>,
    reduce: (value: T, item: Item) => T,
  ): void {
    this.#stops.push(follow(this.source, stream, params, { initial: kept.peek(), reduce }, ({ value }) => (kept.value = value)));
  }

  #onMessage(message: DashboardMessage): void {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => (this.connection.value = "lost"), silenceMsMax);
    this.connection.value = "connected";
    this.#world.apply(message);
    this.nodes.value = this.#world.nodes;
    this.happenings.value = this.#world.happenings;
    if (message.type === "look") this.look.value = message;
    if (message.type === "pods") this.pods.value = [...this.#world.pods.values()];
  }
}
