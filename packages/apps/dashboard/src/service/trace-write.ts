// Follows one write through the cluster: each replica of the store and the api-server tell when they have it.
import { type Clock, delay } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import type { WriteTrace } from "../model/messages.js";
import type { ClusterAccess, StoreMember } from "./access.js";

const name = "life-of-a-write";
const namespace = "default";
const key = `/registry/configmaps/${namespace}/${name}`;
/** A replica that is paused or cut off is not waited for longer. */
const waitMsMax = 3_000;

/** Creates a ConfigMap, watches it arrive everywhere, and removes it. */
export async function traceWrite({ lab, client, clock, openStores }: ClusterAccess): Promise<WriteTrace> {
  const end = new AbortController();
  const stores = openStores?.() ?? [];
  const expired = (): Promise<undefined> => delay(clock, waitMsMax, end.signal).then(() => undefined);
  try {
    const { processes } = await lab.status();
    const leader = processes.find(({ role }) => role === "leader")?.name ?? "";
    await client.delete(resources.configMaps, { namespace, name }).catch(() => {}); // Of a trace that was cut short.
    const watches = stores.map((store) => arrivalAt(store.client, clock, end.signal));
    const watched = watchedArrival(client, clock, end.signal);
    await Promise.race([Promise.all([...watches, watched].map(({ ready }) => ready)), expired()]);
    const sentMs = clock.monotonicMs();
    const made = await client.create<KubeObject>(resources.configMaps, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name, namespace },
    });
    const answeredMs = clock.monotonicMs() - sentMs;
    const arrivals = await Promise.all([...watches, watched].map(({ arrived }) => Promise.race([arrived, expired()])));
    const replicas = stores.flatMap((store, position) => {
      const atMs = arrivals[position];
      return atMs === undefined ? [] : [{ name: store.name, atMs: atMs - sentMs }];
    });
    return {
      command: `kubectl create configmap ${name}`,
      key,
      leader,
      answeredMs,
      revision: made.metadata?.resourceVersion ?? "",
      replicas: replicas.sort((a, b) => a.atMs - b.atMs),
      watchedMs: (arrivals.at(-1) ?? clock.monotonicMs()) - sentMs,
    };
  } finally {
    end.abort();
    await client.delete(resources.configMaps, { namespace, name }).catch(() => {}); // The next trace tries again.
    await Promise.all(stores.map((store) => store.client.close()));
  }
}

interface Arrival {
  /** Once the watch is there. */
  readonly ready: Promise<void>;
  readonly arrived: Promise<number | undefined>;
}

function arrivalAt(store: StoreMember["client"], clock: Clock, signal: AbortSignal): Arrival {
  return arrival(async (onReady) => {
    for await (const { created, events } of store.watch({ key: new TextEncoder().encode(key), filters: ["noDelete"], signal })) {
      if (created) onReady();
      if (events.length > 0) return clock.monotonicMs();
    }
    return undefined;
  });
}

function watchedArrival(client: ApiClient, clock: Clock, signal: AbortSignal): Arrival {
  return arrival(async (onReady) => {
    const selection = { namespace, fieldSelector: `metadata.name=${name}`, signal };
    const follow = async (options: object): Promise<number | undefined> => {
      for await (const { type } of client.watch(resources.configMaps, { ...selection, ...options })) {
        if (type === "BOOKMARK") onReady();
        if (type === "ADDED") return clock.monotonicMs();
      }
      return undefined;
    };
    const atMs = await follow({ sendInitialEvents: true, allowBookmarks: true }).catch(() => undefined);
    if (atMs !== undefined || signal.aborted) return atMs;
    // Not every kube-apiserver streams lists. A round trip then gives the watch time to begin.
    void client.list(resources.configMaps, selection).then(onReady, onReady);
    return await follow({});
  });
}

function arrival(watch: (onReady: () => void) => Promise<number | undefined>): Arrival {
  let onReady = (): void => {};
  const ready = new Promise<void>((resolve) => {
    onReady = () => resolve();
  });
  return { ready, arrived: watch(onReady).catch(() => undefined) };
}
