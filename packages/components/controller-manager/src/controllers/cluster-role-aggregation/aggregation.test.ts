import { resources } from "@lenj/client";
import type { rbacv1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createClusterRoleAggregationController } from "./controller.js";

const reading = (resource: string): rbacv1.PolicyRule => ({ apiGroups: [""], resources: [resource], verbs: ["get"] });
const part = (name: string, label: string, ...rules: rbacv1.PolicyRule[]): rbacv1.ClusterRole => ({
  metadata: { name, labels: { [label]: "true" } },
  rules,
});
const aggregated = (name: string, of: string, labels: Record<string, string> = {}): rbacv1.ClusterRole =>
  ({ metadata: { name, labels }, aggregationRule: { clusterRoleSelectors: [{ matchLabels: { [of]: "true" } }] } }) as rbacv1.ClusterRole;

describe("cluster role aggregation", () => {
  it("gathers the rules of selected roles once each, through several steps, and follows their changes", async () => {
    const { client, pass, close } = await startTestCluster({
      controllers: [createClusterRoleAggregationController],
      seed: (fake) =>
        fake.seed(
          resources.clusterRoles,
          aggregated("admin", "to-admin"),
          aggregated("view", "to-view", { "to-admin": "true" }),
          part("b", "to-view", reading("pods"), reading("services")),
          part("a", "to-view", reading("secrets"), reading("pods")),
          part("other", "to-nobody", reading("nodes")),
        ),
    });
    const held = (name: string) =>
      client
        .objects<rbacv1.ClusterRole>(resources.clusterRoles)
        .find(({ metadata }) => metadata?.name === name)
        ?.rules?.map(({ resources: [resource] = [] }) => resource);
    await pass(1_000);
    expect([held("view"), held("admin")]).toEqual([
      ["secrets", "pods", "services"],
      ["secrets", "pods", "services"],
    ]);
    const writes = client.calls.length;
    await pass(60_000);
    expect(client.calls.length).toBe(writes);
    await client.delete(resources.clusterRoles, { name: "a" });
    await pass(1_000);
    expect(held("admin")).toEqual(["pods", "services"]);
    const { metadata } = await client.get(resources.clusterRoles, { name: "admin" });
    expect(metadata?.managedFields).toContainEqual(
      expect.objectContaining({ manager: "clusterrole-aggregation-controller", operation: "Apply" }),
    );
    await close();
  });
});
