// Puts into the record of a lab what the cluster answers to faults: who leads the store and the controllers now, which nodes are Ready,
// steps of rollouts, evictions.
//
// Stores say in their logs that they have another leader, and watches tell the rest. Where the logs are somebody else's, it looks each second.
import { statSync, watch } from "node:fs";
import { type Clock, readFilePart, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, type KubeObject, resources } from "@lenj/client";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import type { LabStatus } from "../../api/control.js";
import { isNodeReady } from "../../status/node-ready.js";
import { changeOf, toldReasons } from "../cluster-events.js";
import { changesBetween } from "../status-changes.js";
import type { EventLog } from "./event-log.js";

/** A replica says that it leads before its metrics do. */
const settleMs = 150;
const lookMs = 1_000;
/** As much of what a store wrote since the last look is searched. */
const readBytesMax = 64 * 1024;

export interface RecordOptions {
  readonly status: () => Promise<LabStatus>;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly events: EventLog;
  /** Folder of the processes' logs, if they are files here. */
  readonly logs?: string;
}

/** Returns the function that stops. */
export function recordAnswers({ status, client, clock, events, logs }: RecordOptions): () => Promise<void> {
  let last: LabStatus | undefined;
  let looking: Promise<void> = Promise.resolve();
  let timer: NodeJS.Timeout | undefined;
  const look = async (): Promise<void> => {
    const found = await status();
    for (const { subject, text } of last === undefined ? [] : changesBetween(last, found)) events.add(subject, text);
    last = found;
  };
  const lookSoon = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined;
      looking = looking.then(look).catch(() => {}); // The next change is another occasion.
    }, settleMs);
  };
  const logged = logs === undefined ? lookAlways(lookSoon) : watchStoreLogs(logs, lookSoon);
  const informers = new InformerFactory({ client, clock, random: new SystemRandom() });
  const nodes = informers.informer<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/pretend!=true", transform: keepConditions });
  nodes.addHandler({
    onUpdate: (before, after) => {
      if (isNodeReady(before) !== isNodeReady(after)) lookSoon();
    },
  });
  for (const reason of toldReasons) {
    const tell = (event: corev1.Event): void => {
      const { subject, text } = changeOf(event);
      events.add(subject, text);
    };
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
      const holder = spec?.holderIdentity ?? "";
      if (holder !== "" && holder !== before.spec?.holderIdentity) events.add(metadata?.name ?? "", `is led by ${holder}`);
    },
  });
  informers.start();
  lookSoon();
  return async () => {
    logged();
    clearTimeout(timer);
    await informers.close();
    await looking;
  };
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
    if (readPart(file, from, size).includes("Leader changed")) onChange();
  });
  watcher.on("error", () => watcher.close());
  return () => watcher.close();
}

const readPart = (file: string, from: number, to: number): string => readFilePart(file, from, to - from).toString("utf8");
