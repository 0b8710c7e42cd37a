// Explains an object of a running cluster: reads what `explain` needs, and the container logs that its result refers to.

import { type Clock, startDeadline } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject, qualifiedResource, resources } from "@lenj/client";
import { isOptionalResource } from "@lenj/client/optional-resources";
import { getRaw, readDiscovery } from "@lenj/client/raw/read";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import type { LabStatus } from "@lenj/lab";
import { type Cause, type OutputSource, outputSourcesOf } from "./cause.js";
import { explain, parseAbout } from "./index.js";
import { ClusterView, viewed } from "./view.js";

const logTimeoutMs = 5_000;

export interface LiveCluster {
  readonly client: ApiClient;
  readonly transport: RawTransport;
  readonly status?: LabStatus | undefined;
  /** Limits the wait for the log of a node that does not respond. */
  readonly clock?: Clock;
}

type Listed = [resource: string, items: KubeObject[]];

export async function readClusterView(
  { client, status }: Pick<LiveCluster, "client" | "status">,
  signal: AbortSignal,
): Promise<ClusterView> {
  const read = (resource: GroupVersionResource): Promise<Listed> =>
    list(client, resource, { signal }).catch((error: unknown) =>
      isNotFound(error) && isOptionalResource(resource) ? [qualifiedResource(resource), []] : Promise.reject(error),
    );
  return new ClusterView(new Map(await Promise.all(viewed.map(read))), status);
}

export async function explainLive(
  cluster: LiveCluster,
  about: string,
  namespace: string,
  signal: AbortSignal,
): Promise<{ readonly cause: Cause; readonly outputs: ReadonlyMap<OutputSource, readonly string[]> }> {
  const { kind, name } = parseAbout(about);
  const view = await readClusterView(cluster, signal);
  const more: Listed[] = [];
  for (const resource of kind.custom ?? [])
    await list(cluster.client, resource, { signal }).then(
      (listed) => more.push(listed),
      (error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)),
    );
  if (kind.resource === resources.ingresses) more.push(await list(cluster.client, resources.secrets, { namespace, signal }));
  if (kind.resource === resources.namespaces && view.get(resources.namespaces, undefined, name)?.metadata?.deletionTimestamp)
    more.push(...(await listContent(cluster, name, signal)).filter(([id]) => !view.objects.has(id)));
  const cause = explain(about, namespace, new ClusterView(new Map([...view.objects, ...more]), cluster.status));
  const outputs = await Promise.all(
    outputSourcesOf(cause).map(async (source) => [source, await readOutput(cluster, source, signal)] as const),
  );
  return { cause, outputs: new Map(outputs) };
}

async function list(
  client: ApiClient,
  resource: GroupVersionResource,
  options: { namespace?: string; signal: AbortSignal },
): Promise<Listed> {
  // Node.js warns of a leak when more than ten requests listen to one signal.
  const { items } = await client.list<KubeObject>(resource, { ...options, signal: AbortSignal.any([options.signal]) });
  return [qualifiedResource(resource), items];
}

/** Everything in a namespace that can be listed. The namespace's own conditions report an API that does not respond. */
async function listContent({ client, transport }: LiveCluster, namespace: string, signal: AbortSignal): Promise<Listed[]> {
  const { resources: served } = await readDiscovery(transport, signal);
  const deletable = served.filter(({ namespaced, verbs }) => namespaced && verbs.includes("list") && verbs.includes("delete"));
  const lists = await Promise.allSettled(deletable.map((resource) => list(client, resource, { namespace, signal })));
  return lists.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/** Empty if the log cannot be read: the node may be down, or fake. */
async function readOutput({ transport, clock }: LiveCluster, source: OutputSource, signal: AbortSignal): Promise<string[]> {
  const { namespace, pod, container, previous } = source;
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&previous=${previous}&tailLines=5&limitBytes=4096`;
  const deadline = clock && startDeadline(clock, logTimeoutMs, AbortSignal.any([signal]));
  const text = await getRaw(transport, { path, signal: deadline?.signal ?? signal })
    .then(readBody)
    .catch(() => "");
  deadline?.cancel();
  return text.split(/\r?\n/).filter((line) => line.trim() !== "");
}
