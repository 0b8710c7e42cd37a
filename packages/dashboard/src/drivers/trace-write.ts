// Follows one write through the cluster: each replica of the store and the api-server tell when they have it.
import { readFileSync } from "node:fs";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import { createEtcdClient } from "@lenj/etcd-client";
import type { LabClient } from "@lenj/lab/api/lab-client";
import type { Lab } from "@lenj/lab/state/drivers/lab-state";
import type { WriteTrace } from "../model/messages.js";

const name = "life-of-a-write";
const namespace = "default";
const key = `/registry/configmaps/${namespace}/${name}`;
/** A replica that is paused or cut off is not waited for longer. */
const waitMsMax = 3_000;

/** Makes a ConfigMap, watches it arrive everywhere, and removes it. */
export async function traceWrite({ config, paths }: Lab, lab: LabClient, client: ApiClient): Promise<WriteTrace> {
  const pem = (file: string): Buffer => readFileSync(`${paths.pki}/etcd/${file}`);
  const end = new AbortController();
  const stores = config.ports.stores.map((port, position) => ({
    name: `store-${position + 1}`,
    client: createEtcdClient({
      endpoints: [`https://127.0.0.1:${port}`],
      tls: { ca: pem("ca.crt"), cert: pem("client.crt"), key: pem("client.key") },
    }),
  }));
  try {
    const { processes } = await lab.status();
    const leader = processes.find(({ role }) => role === "leader")?.name ?? "";
    await client.delete(resources.configMaps, { namespace, name }).catch(() => {}); // Of a trace that was cut short.
    const watches = stores.map((store) => arrivalAt(store.client, end.signal));
    const watched = watchedArrival(client, end.signal);
    await Promise.race([Promise.all([...watches, watched].map(({ ready }) => ready)), expired()]);
    const sentMs = performance.now();
    const made = await client.create<KubeObject>(resources.configMaps, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name, namespace },
    });
    const answeredMs = performance.now() - sentMs;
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
      watchedMs: (arrivals.at(-1) ?? performance.now()) - sentMs,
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

function arrivalAt(store: ReturnType<typeof createEtcdClient>, signal: AbortSignal): Arrival {
  return arrival(async (onReady) => {
    for await (const { created, events } of store.watch({ key: Buffer.from(key), filters: ["noDelete"], signal })) {
      if (created) onReady();
      if (events.length > 0) return performance.now();
    }
    return undefined;
  });
}

function watchedArrival(client: ApiClient, signal: AbortSignal): Arrival {
  return arrival(async (onReady) => {
    const options = { namespace, fieldSelector: `metadata.name=${name}`, sendInitialEvents: true, allowBookmarks: true, signal };
    for await (const { type } of client.watch(resources.configMaps, options)) {
      if (type === "BOOKMARK") onReady();
      if (type === "ADDED") return performance.now();
    }
    return undefined;
  });
}

function arrival(watch: (onReady: () => void) => Promise<number | undefined>): Arrival {
  let onReady = (): void => {};
  const ready = new Promise<void>((resolve) => {
    onReady = () => resolve();
  });
  return { ready, arrived: watch(onReady).catch(() => undefined) };
}

const expired = (): Promise<undefined> => new Promise((resolve) => setTimeout(() => resolve(undefined), waitMsMax).unref());
