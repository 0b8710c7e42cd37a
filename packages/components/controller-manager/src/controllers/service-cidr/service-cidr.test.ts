// Ranges of Services on a real api-server: when they serve, and when they may go.
import { resources } from "@lenj/client";
import type { networkingv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createServiceCIDRController } from "./controller.js";
import { serviceCIDRs } from "./plan.js";

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startTestCluster({ controllers: [createServiceCIDRController] });
});
afterEach(() => cluster.close());

const create = (name: string, ...cidrs: string[]): Promise<unknown> =>
  cluster.client.create(serviceCIDRs, { metadata: { name }, spec: { cidrs } });
const find = (name: string): Promise<networkingv1.ServiceCIDR | undefined> =>
  cluster.client.get<networkingv1.ServiceCIDR>(serviceCIDRs, { name }).catch(() => undefined);
const readiness = async (name: string): Promise<string | undefined> => {
  const { status, reason, message } = (await find(name))?.status?.conditions?.find(({ type }) => type === "Ready") ?? {};
  return status && `${status} ${reason}: ${message}`;
};
const service = (name: string, clusterIP: string): Promise<unknown> =>
  cluster.client.create(resources.services, { metadata: { name, namespace: "default" }, spec: { clusterIP, ports: [{ port: 80 }] } });

it("gives out addresses of a range once it is ready, and none when it is on its way out", async () => {
  await expect(service("early", "10.77.0.9")).rejects.toThrow("failed to allocate IP 10.77.0.9");
  await create("more", "10.77.0.0/24");
  await cluster.pass();
  expect(await readiness("more")).toBe("True : Kubernetes Service CIDR is ready");
  expect((await find("more"))?.metadata?.managedFields).toContainEqual(
    expect.objectContaining({ manager: "service-cidr-controller", operation: "Apply", subresource: "status" }),
  );
  await service("web", "10.77.0.9");
  await cluster.client.delete(serviceCIDRs, { name: "more" });
  await cluster.pass(20_000);
  const why = "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR";
  expect(await readiness("more")).toBe(`False Terminating: ${why}`);
  await expect(service("late", "10.77.0.10")).rejects.toThrow("failed to allocate IP 10.77.0.10");
  await cluster.client.delete(resources.services, { namespace: "default", name: "web" });
  await cluster.pass(20_000);
  expect(await find("more")).toBeUndefined();
});

it("lets a range go whose addresses lie in a wider one, after its time of grace", async () => {
  await create("narrow", "10.77.0.0/24");
  await cluster.pass();
  await service("web", "10.77.0.9");
  await create("wide", "10.77.0.0/16");
  await cluster.pass();
  await cluster.client.delete(serviceCIDRs, { name: "narrow" });
  await cluster.pass(5_000);
  expect(await find("narrow")).toBeDefined();
  await cluster.pass(10_000);
  expect(await find("narrow")).toBeUndefined();
});
