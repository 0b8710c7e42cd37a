// Migrates the system workloads that an earlier release stored: they avoided fake nodes by a label that new nodes do not have.
import { ignoring } from "@lenj/base";
import { type ApiClient, isNotFound, type KubeObject, resources } from "@lenj/client";

const workloads = [
  [resources.deployments, "coredns"],
  [resources.daemonSets, "kube-proxy"],
] as const;

export async function migrateSystemWorkloads(client: ApiClient, signal: AbortSignal): Promise<void> {
  for (const [resource, name] of workloads) {
    const found = await client.get<KubeObject>(resource, { namespace: "kube-system", name }, { signal }).catch(ignoring(isNotFound));
    const stored = JSON.stringify(found ?? {});
    const migrated = stored.replaceAll('"lenj.dev/pretend"', '"lenj.dev/fake"');
    if (migrated !== stored) await client.update(resource, JSON.parse(migrated) as KubeObject, { signal });
  }
}
