// Warnings about expressions, in upstream's words.
import type { KubeObject } from "@lenj/client";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createPolicyStatusController } from "./controller.js";
import { policies } from "./plan.js";

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startTestCluster({ controllers: [createPolicyStatusController] });
});
afterEach(() => cluster.close());

async function warningsOf(resource: string, ...expressions: string[]): Promise<string[]> {
  const rule = { apiGroups: ["apps", "example.com"], apiVersions: ["v1"], resources: [resource], operations: ["CREATE"] };
  const spec = {
    matchConstraints: { resourceRules: [rule] },
    variables: [{ name: "wanted", expression: "object.spec.replicas" }],
    validations: expressions.map((expression) => ({ expression })),
  };
  await cluster.client.create(policies, { metadata: { name: "p" }, spec } as admissionregistrationv1.ValidatingAdmissionPolicy);
  for (;;) {
    await cluster.pass(1_000);
    const { status } = await cluster.client.get<admissionregistrationv1.ValidatingAdmissionPolicy>(policies, { name: "p" });
    if (status?.observedGeneration === 1)
      return (status.typeChecking?.expressionWarnings ?? []).map(({ fieldRef, warning }) => `${fieldRef}: ${warning}`);
    // The schemas are loaded from disk.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

it("finds fields and types that the objects do not have", async () => {
  const [missing, wrong, ...others] = await warningsOf(
    "deployments",
    "object.spec.replicsa <= 5",
    "variables.wanted == 'three'",
    "object.spec.replicas <= 5 && object.spec.template.spec.containers.all(c, c.image != '')",
    "object.metadata.creationTimestamp < timestamp('2030-01-01T00:00:00Z')",
  );
  expect(missing).toContain("spec.validations[0].expression: apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replicsa'");
  expect(wrong).toContain("found no matching overload for '_==_' applied to '(int, string)'");
  expect(others).toEqual([]);
});

it("knows the fields of the namespace", async () => {
  expect(await warningsOf("deployments", "namespaceObject.labels.size() > 0")).toEqual([
    expect.stringContaining("undefined field 'labels'"),
  ]);
});

it("has nothing to say where any resource may come", async () => {
  expect(await warningsOf("*", "object.spec.replicsa <= 5")).toEqual([]);
});

it("knows the metadata of custom objects, of which their definitions say nothing", async () => {
  const spec = { type: "object", properties: { replicas: { type: "integer" } } };
  const schema = { openAPIV3Schema: { type: "object", properties: { metadata: { type: "object" }, spec } } };
  await cluster.client.create({ group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" }, {
    metadata: { name: "crontabs.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { kind: "CronTab", plural: "crontabs" },
      versions: [{ name: "v1", served: true, storage: true, schema }],
    },
  } as KubeObject);
  const [missing, ...others] = await warningsOf(
    "crontabs",
    "object.spec.retries < 2",
    "object.spec.replicas > 1 && 'app' in object.metadata.labels && object.metadata.namespace != 'default'",
  );
  expect(missing).toContain("undefined field 'retries'");
  expect(others).toEqual([]);
});

it("applies the status as upstream's field manager", async () => {
  await warningsOf("deployments", "true");
  const { metadata } = await cluster.client.get(policies, { name: "p" });
  expect(metadata?.managedFields?.filter(({ subresource }) => subresource === "status")).toMatchObject([
    { manager: "validatingadmissionpolicy-status", operation: "Apply" },
  ]);
});
