// One APIService for each group and version that this server has, as clients of kube-aggregator expect.
// Source: k8s.io/kube-aggregator pkg/controllers/autoregister.
import { hasReason, semanticEqual } from "@lenj/apimachinery";
import { type Clock, ignoring, type Logger, Notifier, pause, type TaskGroup, whenAborted } from "@lenj/base";
import type { apiregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader, ObjectWriter, PostStartHook } from "../auth/ports.js";
import type { DiscoveryGroup } from "../core/discovery.js";
import { builtinPriorities, customPriorities, type Priorities } from "../core/group-priorities.js";
import type { LiveResources } from "../resources/live-resources.js";

type APIService = apiregistrationv1.APIService & KubeObject;

const resource = { group: "apiregistration.k8s.io", resource: "apiservices" } as const;
const managedLabel = "kube-aggregator.kubernetes.io/automanaged";
const managed = "onstart";

/** Makes what is missing, mends what differs and takes away what an older server left. */
export function apiServicesHook(groups: () => readonly DiscoveryGroup[]): PostStartHook {
  return {
    name: "kube-apiserver-autoregistration",
    run: async ({ reader, writer, signal }) => {
      const wanted = new Map(
        groups()
          .flatMap(apiServicesOf)
          .map((service) => [service.metadata?.name ?? "", service]),
      );
      for (const [name, service] of wanted) {
        const found = reader.get<APIService>(resource, undefined, name);
        if (found === undefined) await unlessOvertaken(writer.create(resource, undefined, service, signal));
        else if (isManaged(found) && !semanticEqual(found.spec, service.spec))
          await unlessOvertaken(writer.update(resource, undefined, { ...found, spec: service.spec } as APIService, signal));
      }
      for (const found of reader.list<APIService>(resource)) {
        const name = found.metadata?.name ?? "";
        if (isManaged(found) && !wanted.has(name)) await unlessOvertaken(writer.delete(resource, undefined, name, signal));
      }
    },
  };
}

/** An APIService that a user pointed at a Service is theirs from then on, even if it still has the label. */
function isManaged({ metadata, spec }: APIService): boolean {
  return metadata?.labels?.[managedLabel] === managed && spec?.service === undefined;
}

function apiServicesOf({ name: group, versions }: DiscoveryGroup): APIService[] {
  return versions.flatMap(({ version }) => {
    const priorities = builtinPriorities(group, version);
    return priorities === undefined ? [] : apiServiceOf({ group, version }, priorities, managed);
  });
}

interface FollowTools {
  readonly live: LiveResources;
  readonly reader: ObjectReader;
  readonly writer: ObjectWriter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The caches are filled. */
  readonly warm: Promise<void>;
}

/** Label of those that come and go with the definitions of custom resources. */
const followed = "true";
const retryMs = 1_000;

/** One APIService for each group and version of custom resources, for as long as there is one. Source: controllers/crdregistration. */
export function followDefinitions(tasks: TaskGroup, { live, reader, writer, clock, logger, warm }: FollowTools): void {
  const sync = async (signal: AbortSignal): Promise<void> => {
    const wanted = new Map<string, APIService>();
    for (const [group, resources] of live.current.byGroup) {
      const custom = resources.filter(({ declaration }) => declaration.definition !== undefined);
      for (const version of new Set(custom.map(({ declaration }) => declaration.gvk.version)))
        wanted.set(`${version}.${group}`, apiServiceOf({ group, version }, customPriorities, followed));
    }
    for (const [name, service] of wanted)
      if (reader.get(resource, undefined, name) === undefined) await unlessOvertaken(writer.create(resource, undefined, service, signal));
    for (const { metadata } of reader.list<APIService>(resource)) {
      const name = metadata?.name ?? "";
      if (metadata?.labels?.[managedLabel] === followed && !wanted.has(name))
        await unlessOvertaken(writer.delete(resource, undefined, name, signal));
    }
  };
  tasks.run("api services of custom resources", async (signal) => {
    const changes = new Notifier();
    const stops = [live.observe(() => changes.notify()), reader.observe(resource, () => changes.notify())];
    await Promise.race([warm, whenAborted(signal)]);
    while (!signal.aborted) {
      try {
        await sync(signal);
        await changes.wait(clock, undefined, signal);
      } catch (error) {
        if (signal.aborted) break;
        logger.warn("Cannot reconcile the APIServices of custom resources, will retry", { error, retryMs });
        await pause(clock, retryMs, signal);
      }
    }
    for (const stop of stops) stop();
  });
}

function apiServiceOf({ group, version }: { group: string; version: string }, priorities: Priorities, label: string): APIService {
  return {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: `${version}.${group}`, labels: { [managedLabel]: label } },
    // As stored, so that a restart finds nothing to write: a broken webhook would refuse that write.
    spec: { ...(group !== "" && { group }), version, ...priorities },
  };
}

/** Another api-server may do the same at the same time. */
async function unlessOvertaken(write: Promise<unknown>): Promise<void> {
  await write.catch(ignoring(hasReason("AlreadyExists"), hasReason("Conflict"), hasReason("NotFound")));
}
