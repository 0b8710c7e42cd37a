// What every view may need to know of the cluster, as signals.
//
// Owns: the subscriptions that last as long as the page.
// Each new connection may lead to another cluster, so it starts with nothing known.
import type { ServedResource } from "@lenj/client";
import type { Capabilities } from "@lenj/lab";
import { batch, computed, type Signal, signal } from "@preact/signals";
import { type Freshness, failed, live, loading, worstOf } from "../../model/freshness.js";
import { type Finding, findingsOf } from "../../model/health.js";
import type { DashboardMessage, Look, NodeView, PodView } from "../../model/messages.js";
import type { Happening } from "../../model/story.js";
import { buildTree, type Workload, workloadKinds } from "../../model/workloads.js";
import { World } from "../../model/world.js";
import type { Stream } from "../../protocol/calls.js";
import { watchCapabilities, watchKinds, watchLab, watchObjects } from "../../protocol/reads.js";
import type { DataSource } from "../../protocol/source.js";
import { applyChanges, follow, type Loaded } from "./follow.js";

/** The lab's status arrives twice a second. A connection that is silent for this long counts as lost. */
const silenceMsMax = 20_000;

export class ClusterState {
  readonly #stops: (() => void)[] = [];
  readonly #workloads = workloadKinds.map((kind) => ({ kind, objects: signal<readonly Workload[]>() }));
  #silence: ReturnType<typeof setTimeout> | undefined;

  readonly #lab = signal(loading);
  readonly #others = signal<ReadonlyMap<object, Freshness>>(new Map());

  /** Counts the connections after the first. A component that keeps data must not outlive its generation. */
  readonly generation = signal(0);
  readonly connection = signal(live);
  readonly look = signal<Look>();
  readonly pods = signal<readonly PodView[]>([]);
  readonly nodes = signal<readonly NodeView[]>([]);
  readonly happenings = signal<readonly Happening[]>([]);
  readonly capabilities = signal<Capabilities>();
  readonly kinds = signal<readonly ServedResource[]>();

  readonly status = computed(() => this.look.value?.status);
  /** The cluster's time. NaN until it is known. */
  readonly nowMs = computed(() => this.look.value?.atMs ?? Number.NaN);
  /** Of `status` and `happenings`. */
  readonly labFreshness = computed(() => worstOf([this.connection.value, this.#lab.value]));
  readonly isLabStale = computed(() => "reason" in this.labFreshness.value);
  /** Of everything here, and so of the cluster's objects in general. */
  readonly freshness = computed(() =>
    worstOf([this.labFreshness.value, this.look.value?.objects ?? loading, ...this.#others.value.values()]),
  );
  /** Whether `tree` has been complete. */
  readonly isSynced = computed(() => {
    const objects = this.look.value?.objects ?? loading;
    const hasPods = objects.state === "stale" ? objects.sinceMs !== undefined : objects.state === "live";
    return hasPods && this.#workloads.every(({ objects }) => objects.value);
  });
  readonly tree = computed(() =>
    buildTree(
      this.#workloads.flatMap(({ objects }) => objects.value ?? []),
      this.pods.value,
    ),
  );

  /** Empty only if the cluster is known to be healthy. */
  readonly findings = computed((): readonly Finding[] => {
    const [look, lab, all] = [this.look.value, this.labFreshness.value, this.freshness.value];
    if ("reason" in lab) return [{ tone: "bad", text: lab.reason }];
    const isStale = "reason" in all;
    const found = look === undefined ? [] : findingsOf(look, isStale ? [] : this.nodes.value, isStale ? [] : this.tree.value.roots);
    if (found.length > 0 || all.state === "live") return found;
    return [isStale ? { tone: "warn", text: all.reason } : { tone: "muted", text: "Loading…" }];
  });

  constructor(readonly source: DataSource) {
    let hasConnected = false;
    const reduce = (world: World | undefined, message: DashboardMessage): World => this.#apply(world ?? new World(), message);
    this.#stops.push(
      source.onState((state) => {
        if (state === "lost") this.#onLost(Date.now());
        if (state !== "connected") return;
        this.connection.value = live;
        if (hasConnected) this.generation.value++;
        hasConnected = true;
      }),
      follow(source, watchLab, {}, { initial: undefined, reduce }, (loaded) => batch(() => this.#onLab(loaded))),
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
    const onChange = ({ value, freshness }: Loaded<T>): void =>
      batch(() => {
        kept.value = value;
        if (this.#others.peek().get(kept) !== freshness) this.#others.value = new Map(this.#others.peek()).set(kept, freshness);
      });
    const initial = kept.peek();
    onChange({ value: initial, freshness: loading });
    this.#stops.push(follow(this.source, stream, params, { initial, reduce }, onChange));
  }

  #apply(world: World, message: DashboardMessage): World {
    world.apply(message);
    if (message.type === "pods") this.pods.value = [...world.pods.values()];
    return world;
  }

  #onLab({ value: world, freshness }: Loaded<World | undefined>): void {
    clearTimeout(this.#silence);
    if (freshness.state === "live") {
      this.#silence = setTimeout(() => this.#onLost(Date.now() - silenceMsMax), silenceMsMax);
      this.connection.value = live;
    }
    this.#lab.value = freshness;
    this.look.value = world?.look;
    this.nodes.value = world?.nodes ?? [];
    this.happenings.value = world?.happenings ?? [];
    if (world === undefined) this.pods.value = [];
  }

  #onLost(sinceMs: number): void {
    const previous = this.connection.peek().state === "live" ? this.#lab.peek() : this.connection.peek();
    this.connection.value = failed(previous, "Connection lost", sinceMs);
  }
}
