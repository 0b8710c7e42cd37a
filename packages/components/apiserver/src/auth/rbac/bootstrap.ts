// The roles and bindings that exist in every cluster. Made, and mended, at each start.
//
// P1. What a hook finds it extends by what is missing and takes nothing away, unless the object opted out of it.
// Upstream: the rbac/bootstrap-roles post-start hook.
import { isStatusError } from "@lenj/apimachinery";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { GroupResource, KubeObject, ObjectReader, ObjectWriter, PostStartHook } from "../ports.js";
import {
  type BootstrapBinding,
  type BootstrapRole,
  clusterRoleBindings,
  clusterRoles,
  roleBindings,
  roles,
} from "./bootstrap-policy/index.js";

const rbacGroup = "rbac.authorization.k8s.io";
const autoupdate = "rbac.authorization.kubernetes.io/autoupdate";
const common = { labels: { "kubernetes.io/bootstrapping": "rbac-defaults" }, annotations: { [autoupdate]: "true" } };
const concurrentWritesMax = 16;

interface Tools {
  readonly reader: ObjectReader;
  readonly writer: ObjectWriter;
}

export const createRolesHook = (isWanted: (object: { readonly name: string }) => boolean): PostStartHook => ({
  name: "rbac/bootstrap-roles",
  run: async (tools) => {
    await inheritPublicBinding(tools);
    await inBatches(clusterRoles.filter(isWanted), (role) => ensureRole(tools, "clusterroles", "ClusterRole", role));
    await inBatches(clusterRoleBindings.filter(isWanted), (binding) =>
      ensureBinding(tools, "clusterrolebindings", "ClusterRoleBinding", binding),
    );
    await inBatches(roles.filter(isWanted), (role) => ensureRole(tools, "roles", "Role", role));
    await inBatches(roleBindings.filter(isWanted), (binding) => ensureBinding(tools, "rolebindings", "RoleBinding", binding));
  },
});

export const rolesHook: PostStartHook = createRolesHook(() => true);

/** Whoever closed discovery to anonymous clients must not have the public paths opened by a start. */
async function inheritPublicBinding(tools: Tools): Promise<void> {
  const resource = { group: rbacGroup, resource: "clusterrolebindings" };
  const found = tools.reader.get<rbacv1.ClusterRoleBinding>(resource, undefined, "system:discovery");
  if (found === undefined) return;
  const name = "system:public-info-viewer";
  const { labels, annotations } = found.metadata ?? {};
  const binding = { ...found, metadata: { name, labels, annotations }, roleRef: { ...found.roleRef, name } };
  await ensure(tools, resource, undefined, binding as KubeObject);
}

/** The store replicates and syncs concurrent writes together. */
async function inBatches<T>(items: readonly T[], write: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += concurrentWritesMax) await Promise.all(items.slice(at, at + concurrentWritesMax).map(write));
}

/** The same before and after storage, which orders the fields and drops empty lists. */
const keyOfRule = ({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: rbacv1.PolicyRule): string =>
  JSON.stringify([verbs, apiGroups, resources, resourceNames, nonResourceURLs].map((list) => list ?? []));

async function ensureRole(tools: Tools, resource: string, kind: string, role: BootstrapRole): Promise<void> {
  const object = {
    ...shell(kind, role),
    rules: role.rules ?? [],
    ...(role.aggregationRule === undefined ? {} : { aggregationRule: role.aggregationRule }),
  } as rbacv1.ClusterRole;
  await ensure(tools, { group: rbacGroup, resource }, role.namespace, object as KubeObject, (found) => {
    const present = (found as rbacv1.ClusterRole).rules ?? [];
    const known = new Set(present.map(keyOfRule));
    const missing = (object.rules ?? []).filter((rule) => !known.has(keyOfRule(rule)));
    // An aggregated role's rules are its parts' business.
    return missing.length === 0 || object.aggregationRule !== undefined
      ? undefined
      : ({ ...found, rules: [...present, ...missing] } as KubeObject);
  });
}

async function ensureBinding(tools: Tools, resource: string, kind: string, binding: BootstrapBinding): Promise<void> {
  const object = { ...shell(kind, binding), roleRef: binding.roleRef, subjects: binding.subjects ?? [] } as rbacv1.ClusterRoleBinding;
  await ensure(tools, { group: rbacGroup, resource }, binding.namespace, object as KubeObject, (found) => {
    const present = (found as rbacv1.ClusterRoleBinding).subjects ?? [];
    const key = (subject: rbacv1.Subject): string => [subject.kind, subject.name, subject.namespace].join("/");
    const known = new Set(present.map(key));
    const missing = (object.subjects ?? []).filter((subject) => !known.has(key(subject)));
    return missing.length === 0 ? undefined : ({ ...found, subjects: [...present, ...missing] } as KubeObject);
  });
}

function shell(
  kind: string,
  { name, namespace, labels }: { readonly name: string; readonly namespace?: string; readonly labels?: Readonly<Record<string, string>> },
): KubeObject {
  return {
    apiVersion: `${rbacGroup}/v1`,
    kind,
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      labels: { ...common.labels, ...labels },
      annotations: { ...common.annotations },
    },
  };
}

async function ensure(
  { reader, writer }: Tools,
  resource: GroupResource,
  namespace: string | undefined,
  object: KubeObject,
  extend?: (found: KubeObject) => KubeObject | undefined,
): Promise<void> {
  const found = reader.get(resource, namespace, object.metadata?.name ?? "");
  try {
    if (found === undefined) await writer.create(resource, namespace, object);
    else if (found.metadata?.annotations?.[autoupdate] !== "false") {
      const extended = extend?.(found);
      if (extended !== undefined) await writer.update(resource, namespace, extended);
    }
  } catch (error) {
    // Another api-server was faster.
    if (!isStatusError(error, "AlreadyExists") && !isStatusError(error, "Conflict")) throw error;
  }
}
