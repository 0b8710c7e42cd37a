// Objects that exist in every cluster: system namespaces, the service range, the two highest priority classes.
import { isStatusError } from "@lenj/apimachinery";
import type { GroupResource, KubeObject, ObjectReader, ObjectWriter, PostStartHook } from "../auth/ports.js";
import type { DefaultServiceCIDR } from "../services/service-ranges.js";

const namespaces = { group: "", resource: "namespaces" } as const;
const priorityClasses = { group: "scheduling.k8s.io", resource: "priorityclasses" } as const;

export const systemNamespaces = ["kube-system", "kube-public", "kube-node-lease", "default"] as const;

const systemPriorityClasses = [
  {
    name: "system-node-critical",
    value: 2_000_001_000,
    description: "Used for system critical pods that must not be moved from their current node.",
  },
  {
    name: "system-cluster-critical",
    value: 2_000_000_000,
    description: "Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.",
  },
] as const;

export const namespacesHook: PostStartHook = {
  name: "start-system-namespaces-controller",
  repeatMs: 60_000,
  run: async ({ reader, writer, signal }) => {
    for (const name of systemNamespaces) await ensureNamespace(reader, writer, name, signal);
  },
};

export const priorityClassesHook: PostStartHook = {
  name: "scheduling/bootstrap-system-priority-classes",
  run: async ({ reader, writer, signal }) => {
    for (const { name, ...fields } of systemPriorityClasses) {
      const object = { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name }, ...fields };
      await ensure(reader, writer, priorityClasses, object, signal);
    }
  },
};

export const systemObjectHooks = (serviceCIDR: DefaultServiceCIDR): PostStartHook[] => [
  namespacesHook,
  priorityClassesHook,
  { name: "start-kubernetes-service-cidr-controller", run: ({ signal }) => serviceCIDR.ensure(signal) },
];

export function ensureNamespace(reader: ObjectReader, writer: ObjectWriter, name: string, signal: AbortSignal): Promise<void> {
  return ensure(reader, writer, namespaces, { apiVersion: "v1", kind: "Namespace", metadata: { name } }, signal);
}

/** Creates a cluster-scoped object unless it exists. */
export async function ensure(
  reader: ObjectReader,
  writer: ObjectWriter,
  resource: GroupResource,
  object: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  if (reader.get(resource, undefined, object.metadata?.name ?? "") !== undefined) return;
  try {
    await writer.create(resource, undefined, object, signal);
  } catch (error) {
    // Another api-server was quicker.
    if (!isStatusError(error, "AlreadyExists")) throw error;
  }
}
