// The roles and bindings that exist in every cluster. Made, and mended, at each start.
//
// P1. What a hook finds it extends by what is missing and takes nothing away, unless the object opted out of it.
// Upstream: the rbac/bootstrap-roles post-start hook.

import { isStatusError, semanticEqual } from "@lenj/apimachinery";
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
import { missingRights } from "./coverage.js";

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

async function ensureRole(tools: Tools, resource: string, kind: string, role: BootstrapRole): Promise<void> {
  const object = {
    ...shell(kind, role),
    rules: role.rules ?? [],
    ...(role.aggregationRule === undefined ? {} : { aggregationRule: role.aggregationRule }),
  } as rbacv1.ClusterRole;
  await ensure(tools, { group: rbacGroup, resource }, role.namespace, object as KubeObject, (found) => {
    const { rules: stored, aggregationRule, ...rest } = found as rbacv1.ClusterRole;
    const rules = stored ?? [];
    const missing = (object.rules ?? []).filter((rule) => missingRights(rules, [rule]).length > 0);
    const selectors = aggregationRule?.clusterRoleSelectors ?? [];
    const lost = object.aggregationRule?.clusterRoleSelectors?.filter((wanted) => !selectors.some((one) => semanticEqual(one, wanted)));
    return {
      ...rest,
      rules: [...rules, ...missing],
      ...(lost && { aggregationRule: { clusterRoleSelectors: [...selectors, ...lost] } }),
    } as KubeObject;
  });
}

async function ensureBinding(tools: Tools, resource: string, kind: string, binding: BootstrapBinding): Promise<void> {
  const object = { ...shell(kind, binding), roleRef: binding.roleRef, subjects: binding.subjects ?? [] } as rbacv1.ClusterRoleBinding;
  await ensure(tools, { group: rbacGroup, resource }, binding.namespace, object as KubeObject, (found) => {
    const present = (found as rbacv1.ClusterRoleBinding).subjects ?? [];
    const key = (subject: rbacv1.Subject): string => [subject.kind, subject.name, subject.namespace].join("/");
    const known = new Set(present.map(key));
    const missing = (object.subjects ?? []).filter((subject) => !known.has(key(subject)));
    return { ...found, subjects: [...present, ...missing] } as KubeObject;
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
  extend?: (found: KubeObject) => KubeObject,
): Promise<void> {
  const found = reader.get(resource, namespace, object.metadata?.name ?? "");
  try {
    if (found === undefined) await writer.create(resource, namespace, object);
    else if (extend !== undefined && found.metadata?.annotations?.[autoupdate] !== "false") {
      const [roleRef, wantedRef] = [found, object].map((one) => (one as rbacv1.RoleBinding).roleRef);
      if (roleRef?.name !== wantedRef?.name || roleRef?.kind !== wantedRef?.kind) {
        // A binding's role cannot be updated.
        await writer.delete(resource, namespace, object.metadata?.name ?? "");
        await writer.create(resource, namespace, object);
        return;
      }
      const labels = { ...object.metadata?.labels, ...found.metadata?.labels };
      const annotations = { ...object.metadata?.annotations, ...found.metadata?.annotations };
      const extended = { ...extend(found), metadata: { ...found.metadata, labels, annotations } };
      if (!semanticEqual(extended, found)) await writer.update(resource, namespace, extended);
    }
  } catch (error) {
    // Another api-server was faster.
    if (!isStatusError(error, "AlreadyExists") && !isStatusError(error, "Conflict")) throw error;
  }
}
