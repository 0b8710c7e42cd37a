// `lenj why pod/web-0`: one chain of causes, down to the process and the line of its log.
import { existsSync, readFileSync } from "node:fs";
import { SystemClock, silentLogger } from "@lenj/base";
import {
  type ApiClient,
  type ClientConfig,
  createApiClient,
  type GroupVersionResource,
  isNotFound,
  type KubeObject,
  loadKubeconfig,
  qualifiedResource,
  resources,
} from "@lenj/client";
import { explain, parseAbout } from "@lenj/explain";
import { formatCause, outputSourcesOf } from "@lenj/explain/cause";
import { readContainerOutput } from "@lenj/explain/drivers/container-output";
import { findLine } from "@lenj/explain/log-line";
import { ClusterView, viewed } from "@lenj/explain/view";
import { readStatus } from "@lenj/lab/api/drivers/connect";
import { logFileOf } from "@lenj/lab/backends/supervision/drivers/lab-supervisor";
import { discoverResources } from "@lenj/lab/host/drivers/served-resources";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";

const listTimeoutMs = 30_000;

export async function why(about: string, options: { readonly state: string; readonly namespace: string }): Promise<void> {
  const { kind, name } = parseAbout(about);
  const lab = readOwnLab(options.state);
  // The status of a Compose lab needs access to Docker; the API alone does not.
  const status = await (lab.config.containers === undefined ? readStatus(lab) : readStatus(lab).catch(() => undefined));
  const config = await loadKubeconfig(`${lab.paths.state}/kubeconfig`);
  const client = await createApiClient(config, { clock: new SystemClock(), logger: silentLogger });
  try {
    const objects = new Map(await Promise.all(viewed.map((resource) => list(client, resource))));
    const view = new ClusterView(objects, status);
    for (const resource of kind.custom ?? [])
      await list(client, resource).then(
        (listed) => objects.set(...listed),
        (error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)),
      );
    if (kind.resource === resources.ingresses) objects.set(...(await list(client, resources.secrets, options.namespace)));
    if (kind.resource === resources.namespaces && view.get(resources.namespaces, undefined, name)?.metadata?.deletionTimestamp)
      for (const [id, items] of await listContent(client, config, name)) if (!objects.has(id)) objects.set(id, items);
    const cause = explain(about, options.namespace, view);
    const outputs = await Promise.all(
      outputSourcesOf(cause).map(async (source) => [source, await readContainerOutput(config, source)] as const),
    );
    process.stdout.write(
      formatCause(cause, (decider) => findLine(readLog(logFileOf(lab.paths, decider.process)), decider), new Map(outputs)),
    );
  } finally {
    await client.close();
  }
}

async function list(client: ApiClient, resource: GroupVersionResource, namespace?: string): Promise<[string, KubeObject[]]> {
  const { items } = await client.list<KubeObject>(resource, {
    signal: AbortSignal.timeout(listTimeoutMs),
    ...(namespace && { namespace }),
  });
  return [qualifiedResource(resource), items];
}

/** Everything in a namespace that can be listed. The namespace's own conditions report an API that does not respond. */
async function listContent(client: ApiClient, config: ClientConfig, namespace: string): Promise<[string, KubeObject[]][]> {
  const served = await discoverResources(config);
  const deletable = served.filter(({ namespaced, verbs }) => namespaced && verbs.includes("list") && verbs.includes("delete"));
  const lists = await Promise.allSettled(deletable.map((resource) => list(client, resource, namespace)));
  return lists.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/** Fake nodes and nodes on remote hosts have no log file here. */
function readLog(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
