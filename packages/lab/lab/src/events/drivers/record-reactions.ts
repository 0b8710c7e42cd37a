// Records how the cluster reacts to faults: new leaders of the store and the controllers, outages of the API, node readiness, rollouts
// and evictions.
//
// A store member is read when it logs a change of leader, or each second if its log is not a file here. Watches tell the rest.
import { statSync, watch } from "node:fs";
import { attempt, type Clock, readFilePart, SystemRandom, singleFlight } from "@lenj/base";
import { type ApiClient, InformerFactory, type KubeObject, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import type { NewEvent } from "../../api/lab-client.js";
import type { StoreStatus } from "../../status/store-status.js";
import { type ReadLinks, watchAPI } from "../api-watch.js";
import { changeOf, toldReasons } from "../cluster-events.js";
import type { EventFeed } from "../event-feed.js";
import { leaseChange, nodeChange, storeChanges } from "../status-changes.js";

/** A replica says that it leads before its metrics do. */
const settleMs = 150;
const lookMs = 1_000;
/** In a lab where nothing has happened for this long, the leaders' renewals of their Leases, two seconds apart, show that the API works. */
const quietMs = 60_000;
const renewalAgeMsMax = 2_200;
/** Lenj's, and etcd's. */
const leaderLines = /Leader changed|(elected|changed|lost) leader/;
/** As much of what a store wrote since the last look is searched. */
const readBytesMax = 64 * 1024;

/** Reads all members at once, and reports each as it responds: one that hangs must not delay the others. */
export type ReadStores = (onRead: (name: string, status: StoreStatus) => void) => Promise<unknown>;

export interface RecordOptions {
  readonly readStores?: ReadStores;
  readonly readLinks?: ReadLinks;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly events: EventFeed;
  /** Folder of the processes' logs, if they are files here. */
  readonly logs?: string;
  /** For a lab whose own nodes are fake. Otherwise fake nodes are left out, because there may be a thousand. */
  readonly isOwnNode?: (name: string) => boolean;
}

/** Returns the function that stops. */
export function recordAnswers({ readStores, readLinks, client, clock, events, logs, isOwnNode }: RecordOptions): () => Promise<void> {
  const record = (event: NewEvent): void => void events.add(event);
  const stopped = new AbortController();
  if (readStores !== undefined) watchStores(readStores, logs, record, stopped.signal);
  let renewedMs = Number.NEGATIVE_INFINITY;
  const isSeenWorking = (): boolean => clock.wallMs() - events.lastMs > quietMs && clock.monotonicMs() - renewedMs < renewalAgeMsMax;
  const watching = watchAPI({ client, clock, pauseMs: lookMs, readLinks, isSeenWorking, onChange: record, signal: stopped.signal });
  const informers = new InformerFactory({ client, clock, random: new SystemRandom() });
  const selector = isOwnNode === undefined ? { labelSelector: "lenj.dev/fake!=true" } : {};
  informers.informer<corev1.Node>(resources.nodes, { ...selector, transform: keepConditions }).addHandler({
    onUpdate: (before, after) => {
      const name = after.metadata?.name ?? "";
      if (isReady(before) !== isReady(after) && (isOwnNode?.(name) ?? true)) record(nodeChange(name, isReady(after)));
    },
  });
  for (const reason of toldReasons) {
    const tell = (event: corev1.Event): void => record(changeOf(event));
    informers.informer<corev1.Event>(resources.events, { fieldSelector: `reason=${reason}` }).addHandler({
      onAdd: (event, isInInitialList) => {
        if (!isInInitialList) tell(event);
      },
      // The same once more is counted in the event that is there.
      onUpdate: (_, event) => tell(event),
    });
  }
  informers.informer<coordinationv1.Lease>(resources.leases, { namespace: "kube-system" }).addHandler({
    onUpdate: (before, { metadata, spec }) => {
      renewedMs = clock.monotonicMs();
      const holder = spec?.holderIdentity ?? "";
      if (holder !== "" && holder !== before.spec?.holderIdentity) record(leaseChange(metadata?.name ?? "", holder));
    },
  });
  informers.start();
  return async () => {
    stopped.abort();
    await Promise.all([informers.close(), watching]);
  };
}

function watchStores(readStores: ReadStores, logs: string | undefined, record: (event: NewEvent) => void, signal: AbortSignal): void {
  const known = new Map<string, { readonly round: number; readonly status: StoreStatus }>();
  let rounds = 0;
  let timer: NodeJS.Timeout | undefined;
  const look = (): Promise<unknown> => {
    const round = rounds++;
    return readStores((name, status) => {
      const last = known.get(name);
      if (signal.aborted || (last !== undefined && last.round > round)) return;
      known.set(name, { round, status });
      if (round > 0) storeChanges(name, last?.status, status).forEach(record);
    }).catch(() => {}); // The next change is another occasion.
  };
  const lookSoon = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined;
      void look();
    }, settleMs);
  };
  const stop = logs === undefined ? lookAlways(singleFlight(look)) : watchStoreLogs(logs, lookSoon);
  void look();
  signal.addEventListener("abort", () => {
    stop();
    clearTimeout(timer);
  });
}

const keepConditions = ({ metadata, status }: corev1.Node): KubeObject & corev1.Node => ({
  metadata: { name: metadata?.name ?? "", resourceVersion: metadata?.resourceVersion ?? "" },
  status: { conditions: status?.conditions ?? [] },
});

function lookAlways(look: () => void): () => void {
  const timer = setInterval(look, lookMs);
  return () => clearInterval(timer);
}

/** Calls when a store's log says that the leader changed. */
function watchStoreLogs(folder: string, onChange: () => void): () => void {
  const read = new Map<string, number>();
  const watcher = watch(folder, (_, name) => {
    if (name === null || !/^store-\d+\.log$/.test(name)) return;
    const file = `${folder}/${name}`;
    const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    const from = Math.max(Math.min(read.get(name) ?? size - 1_024, size), size - readBytesMax, 0);
    read.set(name, size);
    if (leaderLines.test(readPart(file, from, size))) onChange();
  });
  watcher.on("error", () => watcher.close());
  return () => watcher.close();
}

/** Empty if the file was deleted. */
const readPart = (file: string, from: number, to: number): string =>
  attempt(() => readFilePart(file, from, to - from).toString("utf8")) ?? "";
