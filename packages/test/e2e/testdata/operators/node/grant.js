// Gives a user a role in another namespace while an AccessGrant exists. Owner references cannot cross namespaces, so a label links the two.
import { apply, BUG, controller, ignoreNotFound, objects, watch } from "./lib.js";

const LABEL = "example.com/grant";
const apiGroup = "rbac.authorization.k8s.io";
const type = { apiVersion: `${apiGroup}/v1`, kind: "RoleBinding" };

const grants = controller("AccessGrant", "accessgrants", async (grant, key) => {
  const { items } = await objects.list(
    type.apiVersion,
    type.kind,
    undefined,
    undefined,
    undefined,
    undefined,
    undefined,
    `${LABEL}=${key}`,
  );
  for (const { metadata, roleRef } of items) {
    if (metadata.namespace === grant?.spec.namespace && roleRef.name === grant.spec.role) continue;
    await objects.delete({ ...type, metadata }).catch(ignoreNotFound);
  }
  if (!grant) return;
  await apply({
    ...type,
    metadata: { name: key, namespace: grant.spec.namespace, labels: { [LABEL]: key } },
    roleRef: { apiGroup, kind: "ClusterRole", name: grant.spec.role },
    subjects: [{ apiGroup, kind: "User", name: grant.spec.user }],
  });
  await grants.setStatus(grant, { phase: "Granted" });
});

if (!BUG) watch(type.apiVersion, type.kind, "rolebindings", (binding) => grants.enqueue(binding.metadata.labels[LABEL]), LABEL);
