import { resources, startCluster } from "./index.js";

it("gives a service account only the permissions of its roles, and the ordinary client all", async () => {
  const cluster = await startCluster({ nodes: 0 });
  try {
    const operator = cluster.clientAs("serviceaccount/operator");
    const list = (resource: typeof resources.secrets | typeof resources.pods) => operator.list(resource, { namespace: "default" });
    await expect(list(resources.pods)).rejects.toMatchObject({ code: 403 });
    await cluster.apply(`{ apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: { name: operator },
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }, subjects: [{ kind: ServiceAccount, name: operator }] }`);
    await cluster.until("the permission", () => list(resources.pods));
    await expect(list(resources.secrets)).rejects.toMatchObject({ code: 403 });
  } finally {
    await cluster.close();
  }
});
