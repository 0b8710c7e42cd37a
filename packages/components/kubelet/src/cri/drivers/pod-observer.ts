// Pod observer (upstream's PLEG): the runtime state of each pod, updated by relisting and by the runtime's events, if it sends any.
//
// Owns:  the state of every pod in the runtime, the listing loop, the event stream.
// Not:   acting on changes; `onChange` names the pods that changed and their workers decide.
// L1. An observation that began before another never replaces it.
// L2. With an event stream listing is only a safety net (every 10 s); without one it happens every second.
// L3. What is kept of a container changes only with its state, as do addresses of sandboxes: both are asked for once,
//     or not at all when an event has already reported them.
// L4. All callers that arrive during a relist share the next one, so many concurrent pods cost few relists.
// Source: pkg/kubelet/pleg (generic and evented).
import { setImmediate as turn } from "node:timers/promises";
import { type Clock, getOrInsert, type Logger, Notifier, pause, type TaskGroup, unlessAborted } from "@lenj/base";
import type * as wire from "@lenj/proto/cri";
import { PodSandboxState } from "@lenj/proto/cri";
import type { ObservedRuntime } from "../../kubelet-ports.js";
import { labels } from "../../pods/core/identity.js";
import { criErrorCode, criUnimplemented, ignoreGone } from "../core/errors.js";
import { type ContainerRecord, emptyRuntimeState, type PodRuntimeState, type SandboxRecord } from "../core/runtime-state.js";
import type { CRIClient } from "./cri-client.js";
import type { RuntimeEvent } from "./events.js";
import { containerStateOf, readContainerRecord, readSandboxRecord } from "./records.js";

const listIntervalMs = 1_000;
const listIntervalWithEventsMs = 10_000;
const eventRetryMs = 10_000;

interface Cached {
  readonly sequence: number;
  readonly fingerprint: string;
  readonly state: PodRuntimeState;
}

interface Listing {
  sandboxes: wire.PodSandbox[];
  containers: wire.Container[];
}

/** A listing that has not begun. */
interface Round {
  readonly uids: Set<string>;
  /** Those of them that events have named. */
  readonly named: Set<string>;
  /** The pods that a caller is waiting for. They need no change notification. */
  readonly asked: Set<string>;
  readonly done: Promise<{ readonly sequence: number; readonly listings: ReadonlyMap<string, Listing> }>;
}

const nothing: Listing = { sandboxes: [], containers: [] };

export class PodObserver implements ObservedRuntime {
  readonly #cache = new Map<string, Cached>();
  readonly #containers = new Map<string, ContainerRecord>();
  readonly #sandboxes = new Map<string, SandboxRecord>();
  /** Statuses from events that have not been read yet, by ID (L3). */
  readonly #eventSandboxes = new Map<string, wire.PodSandboxStatus>();
  readonly #eventContainers = new Map<string, wire.ContainerStatus>();
  #round: Round | undefined;
  #lastRound: Promise<unknown> = Promise.resolve();
  #sequence = 0;
  #hasEvents = false;
  readonly #changed = new Notifier();
  #lastListMs: number | undefined;
  #onChange: (uid: string) => void = () => {};

  constructor(
    readonly options: {
      readonly cri: CRIClient;
      readonly clock: Clock;
      readonly logger: Logger;
      /** A complete listing ended; both in monotonic milliseconds. */
      readonly onListed?: (startedMs: number, endedMs: number) => void;
    },
  ) {}

  get lastListMs(): number | undefined {
    return this.#lastListMs;
  }

  get(uid: string): PodRuntimeState | undefined {
    return this.#cache.get(uid)?.state;
  }

  all(): PodRuntimeState[] {
    return [...this.#cache.values()].map((cached) => cached.state);
  }

  /** `onChange` is called after the new state can be read. */
  async start(tasks: TaskGroup, onChange: (uid: string) => void): Promise<void> {
    await this.relist().catch((error: unknown) =>
      this.options.logger.warn("Container runtime is not responding yet", { error: (error as Error).message }),
    );
    this.#onChange = onChange;
    tasks.run("pod observer", (signal) => this.#listLoop(signal));
    tasks.run("container events", (signal) => this.#eventLoop(signal));
  }

  /** Fetches the current state of one pod. Does not call `onChange`, because the caller gets the result. */
  async observe(uid: string, signal?: AbortSignal): Promise<PodRuntimeState> {
    const round = this.#join(uid);
    round.asked.add(uid);
    const { sequence, listings } = await unlessAborted(round.done, signal);
    const listing = listings.get(uid) ?? nothing;
    const state = await this.#read(uid, listing, signal);
    this.#store(uid, sequence, fingerprintOf(listing), state);
    return this.#cache.get(uid)?.state ?? state;
  }

  /** L4. The listing begins after this call. */
  #join(uid: string): Round {
    if (this.#round === undefined) {
      const uids = new Set<string>();
      const done = this.#lastRound.then(async () => {
        // A call's response and its event arrive together.
        await turn();
        this.#round = undefined;
        const sequence = ++this.#sequence;
        const [only] = uids;
        const selector: Record<string, string> = uids.size === 1 && only !== undefined ? { [labels.podUID]: only } : {};
        const { cri } = this.options;
        const [sandboxes, containers] = await Promise.all([cri.listPodSandboxes(selector), cri.listContainers(selector)]);
        return { sequence, listings: groupByPod(sandboxes, containers, uids) };
      });
      this.#lastRound = done.catch(() => undefined);
      this.#round = { uids, named: new Set(), asked: new Set(), done };
    }
    this.#round.uids.add(uid);
    return this.#round;
  }

  /** Lists everything and re-reads the pods that changed. */
  async relist(signal?: AbortSignal): Promise<void> {
    const sequence = ++this.#sequence;
    const { cri, clock } = this.options;
    const startedMs = clock.monotonicMs();
    const [sandboxes, containers] = await Promise.all([cri.listPodSandboxes({}, { signal }), cri.listContainers({}, { signal })]);
    const listings = groupByPod(sandboxes, containers);
    const changed: string[] = [];
    for (const [uid, listing] of listings) {
      const fingerprint = fingerprintOf(listing);
      const cached = this.#cache.get(uid);
      if (cached !== undefined && (cached.fingerprint === fingerprint || cached.sequence > sequence)) continue;
      const state = await this.#read(uid, listing, signal);
      if (this.#store(uid, sequence, fingerprint, state)) changed.push(uid);
    }
    for (const [uid, cached] of this.#cache) {
      if (listings.has(uid) || cached.sequence > sequence) continue;
      this.#cache.delete(uid);
      changed.push(uid);
    }
    this.#forget(sandboxes, containers);
    this.#lastListMs = clock.monotonicMs();
    this.options.onListed?.(startedMs, this.#lastListMs);
    for (const uid of changed) this.#onChange(uid);
  }

  async #listLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.relist(signal);
      } catch (error) {
        if (signal.aborted) return;
        this.options.logger.debug("Failed to list sandboxes and containers", { error: (error as Error).message });
      }
      await pause(this.options.clock, listIntervalMs, signal);
      if (this.#hasEvents) await this.#changed.wait(this.options.clock, listIntervalWithEventsMs - listIntervalMs, signal);
    }
  }

  async #eventLoop(signal: AbortSignal): Promise<void> {
    const { cri, clock, logger } = this.options;
    while (!signal.aborted) {
      try {
        // A runtime without events refuses at once; one with events holds the stream open, so openness is the proof.
        const proof = clock.after(1_000, () => {
          this.#hasEvents = true;
        });
        try {
          await cri.followEvents((event) => this.#onEvent(event, signal), signal);
        } finally {
          proof.cancel();
        }
      } catch (error) {
        if (criErrorCode(error) === criUnimplemented) {
          logger.info("Container runtime does not support events, relisting every second");
          return;
        }
      }
      this.#hasEvents = false;
      this.#changed.notify();
      await pause(clock, eventRetryMs, signal);
    }
  }

  #onEvent(event: RuntimeEvent, signal: AbortSignal): void {
    this.#hasEvents = true;
    if (event.kind === "created") return;
    const uid = event.kind === "changed" ? (event.sandbox?.labels[labels.podUID] ?? event.sandbox?.metadata?.uid) : undefined;
    // What is removed is so by this kubelet, as a rule, which knows.
    if (event.kind !== "changed" || event.sandbox === undefined || uid === undefined) return this.#changed.notify();
    // A runtime may report a sandbox before it has an IP address.
    if (event.sandbox.network?.ip || event.sandbox.state !== PodSandboxState.SANDBOX_READY)
      this.#eventSandboxes.set(event.sandbox.id, event.sandbox);
    for (const container of event.containers) this.#eventContainers.set(container.id, container);
    if (this.#round?.named.has(uid) !== true) void this.#look(uid, signal);
  }

  /** An event has named the pod. */
  async #look(uid: string, signal: AbortSignal): Promise<void> {
    try {
      const round = this.#join(uid);
      round.named.add(uid);
      const { sequence, listings } = await round.done;
      if (round.asked.has(uid)) return;
      const listing = listings.get(uid) ?? nothing;
      if (this.#store(uid, sequence, fingerprintOf(listing), await this.#read(uid, listing, signal))) this.#onChange(uid);
    } catch {
      this.#changed.notify();
    }
  }

  // L1. True when the state is newer than what was known and differs from it.
  #store(uid: string, sequence: number, fingerprint: string, state: PodRuntimeState): boolean {
    const cached = this.#cache.get(uid);
    if (cached !== undefined && cached.sequence > sequence) return false;
    this.#cache.set(uid, { sequence, fingerprint, state });
    return cached?.fingerprint !== fingerprint;
  }

  async #read(uid: string, listing: Listing, signal: AbortSignal | undefined): Promise<PodRuntimeState> {
    const sandboxes = await Promise.all(listing.sandboxes.map((item) => this.#readSandbox(item, signal)));
    const containers = await Promise.all(listing.containers.map((item) => this.#readContainer(item, signal)));
    const identity = [...listing.sandboxes, ...listing.containers][0]?.labels ?? {};
    return {
      ...emptyRuntimeState(uid, identity[labels.podNamespace] ?? "", identity[labels.podName] ?? ""),
      sandboxes: sandboxes.filter(isKnown).sort((left, right) => right.createdAtMs - left.createdAtMs || right.attempt - left.attempt),
      containers: containers
        .filter(isKnown)
        .sort((left, right) => right.createdAtMs - left.createdAtMs || right.restartCount - left.restartCount),
    };
  }

  async #readSandbox(item: wire.PodSandbox, signal: AbortSignal | undefined): Promise<SandboxRecord | undefined> {
    const ready = item.state === PodSandboxState.SANDBOX_READY;
    const known = this.#sandboxes.get(item.id);
    if (known !== undefined && known.ready === ready && (known.ips.length > 0 || known.hostNetwork || !ready)) return known;
    const status = take(this.#eventSandboxes, item) ?? (await this.options.cri.podSandboxStatus(item.id, { signal }).catch(ignoreGone));
    const record = status === undefined ? undefined : readSandboxRecord(status);
    if (record !== undefined) this.#sandboxes.set(item.id, record);
    return record;
  }

  async #readContainer(item: wire.Container, signal: AbortSignal | undefined): Promise<ContainerRecord | undefined> {
    const known = this.#containers.get(item.id);
    if (known !== undefined && known.state === containerStateOf(item.state)) return known;
    const status = take(this.#eventContainers, item) ?? (await this.options.cri.containerStatus(item.id, { signal }).catch(ignoreGone));
    if (status === undefined) return undefined;
    const record = await readContainerRecord(item, status);
    this.#containers.set(item.id, record);
    return record;
  }

  #forget(sandboxes: readonly wire.PodSandbox[], containers: readonly wire.Container[]): void {
    const alive = new Set([...sandboxes, ...containers].map((item) => item.id));
    for (const map of [this.#containers, this.#sandboxes, this.#eventContainers, this.#eventSandboxes]) {
      for (const id of map.keys()) if (!alive.has(id)) map.delete(id);
    }
  }
}

/** The status that an event reported for a listed item, if its state matches. */
function take<Status extends { readonly state: number }>(
  told: Map<string, Status>,
  item: { readonly id: string; readonly state: number },
): Status | undefined {
  const status = told.get(item.id);
  told.delete(item.id);
  return status?.state === item.state ? status : undefined;
}

/** `only` absent: all pods. */
function groupByPod(
  sandboxes: readonly wire.PodSandbox[],
  containers: readonly wire.Container[],
  only?: ReadonlySet<string>,
): Map<string, Listing> {
  const listings = new Map<string, Listing>();
  const of = (uid: string): Listing => {
    return getOrInsert(listings, uid, () => ({ sandboxes: [], containers: [] }));
  };
  // Containers without our labels belong to someone else (crictl users).
  for (const sandbox of sandboxes) {
    const uid = sandbox.labels[labels.podUID] ?? sandbox.metadata?.uid;
    if (uid !== undefined && only?.has(uid) !== false && sandbox.labels[labels.podName] !== undefined) of(uid).sandboxes.push(sandbox);
  }
  for (const container of containers) {
    const uid = container.labels[labels.podUID];
    if (uid !== undefined && only?.has(uid) !== false) of(uid).containers.push(container);
  }
  return listings;
}

function fingerprintOf(listing: Listing): string {
  return [...listing.sandboxes.map((item) => `s${item.id}:${item.state}`), ...listing.containers.map((item) => `c${item.id}:${item.state}`)]
    .sort()
    .join(",");
}

function isKnown<T>(value: T | undefined): value is T {
  return value !== undefined;
}
