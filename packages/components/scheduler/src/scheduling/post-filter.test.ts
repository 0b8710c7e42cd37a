import { resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { resourceClaims } from "@lenj/scheduler-framework/cache";
import { parseExtenders } from "@lenj/scheduler-framework/config";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import { pod, start, type TestLoop } from "../testing/test-loop.js";
import { Extender, type ExtenderTransport } from "./extender.js";

let loop: TestLoop;
afterEach(() => loop.close());

const conditionOf = (name: string) => loop.read(name)?.status?.conditions?.find(({ type }) => type === "PodScheduled");
const claimStatus = () => loop.client.objects<resourcev1.ResourceClaim>(resourceClaims)[0]?.status;
const needsClaim = { resourceClaims: [{ name: "card", resourceClaimName: "c" }] };
const slowDevice = { bindingConditions: ["Attached"], bindingFailureConditions: ["Broken"] };

/** One device on each of the nodes, and a claim for one. */
async function seedDevices(nodes: readonly string[], { device = {}, request = {}, status = {} }): Promise<void> {
  const { client } = loop;
  await client.seed({ ...resourceClaims, resource: "deviceclasses" }, { metadata: { name: "gpu" }, spec: {} } as object);
  for (const name of nodes) {
    const pool = { name, generation: 1, resourceSliceCount: 1 };
    const spec = { driver: "example.com", pool, nodeName: name, devices: [{ name: "d", ...device }] };
    await client.seed({ ...resourceClaims, resource: "resourceslices" }, { metadata: { name }, spec } as object);
  }
  const requests = [{ name: "r", exactly: { deviceClassName: "gpu", allocationMode: "ExactCount", count: 1, ...request } }];
  await client.seed(resourceClaims, { metadata: { name: "c", namespace: "shop" }, spec: { devices: { requests } }, status } as object);
  await loop.pass(0);
}

it("deallocates an idle claim whose node has no room for the pod", async () => {
  loop = await start(["n1", "n2"]);
  const nodeSelector = { nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] }] };
  const results = [{ request: "r", driver: "example.com", pool: "n1", device: "d" }];
  await seedDevices(["n1", "n2"], { status: { allocation: { nodeSelector, devices: { results } } } });
  await loop.client.seed(resources.pods, pod("filler", 0, "1", { nodeName: "n1" }), pod("p", 0, "500m", needsClaim));
  await loop.pass(2_000);
  expect(loop.read("p")?.spec?.nodeName).toBe("n2");
});

it("reports a selector that fails as an error, and not as a lack of devices", async () => {
  loop = await start(["n1"]);
  await seedDevices(["n1"], { request: { selectors: [{ cel: { expression: 'device.attributes["example.com"].absent' } }] } });
  await loop.client.seed(resources.pods, pod("p", 0, "0", needsClaim));
  await loop.pass(0);
  const message = /^running "DynamicResources" filter plugin: claim shop\/c: selector #0: CEL runtime error/;
  expect(conditionOf("p")).toMatchObject({ reason: "SchedulerError", message: expect.stringMatching(message) });
});

it("allocates again when a device misses its binding conditions", async () => {
  loop = await start(["n1"]);
  await seedDevices(["n1"], { device: slowDevice });
  await loop.client.seed(resources.pods, pod("p", 0, "0", needsClaim));
  await loop.pass(0);
  expect(loop.events).toEqual(["BindingConditionsPending p"]);
  const first = claimStatus()?.allocation?.allocationTimestamp;
  await loop.pass(601_000);
  expect(claimStatus()?.reservedFor ?? []).toEqual([]);
  for (const ms of [2_000, 2_000]) await loop.pass(ms);
  expect(claimStatus()?.allocation?.allocationTimestamp).toEqual(expect.not.stringMatching(String(first)));
  expect(claimStatus()?.reservedFor).toMatchObject([{ name: "p" }]);
});

it("takes the node from a victim that still waits for its devices, and does not delete it", async () => {
  loop = await start(["n1"]);
  await seedDevices(["n1"], { device: slowDevice });
  await loop.client.seed(resources.pods, pod("low", 0, "1", needsClaim));
  await loop.pass(0);
  await loop.client.seed(resources.pods, pod("high", 9));
  for (const ms of [200, 2_000]) await loop.pass(ms);
  expect(loop.events).toContain("Preempted low");
  expect([loop.read("high")?.spec?.nodeName, loop.read("low")?.status?.phase]).toEqual(["n1", "Pending"]);
});

it("ends its message as upstream does, without preemption and for a missing PVC", async () => {
  loop = await start(["n1"], [], [{ schedulerName: "mild", plugins: defaultPlugins, isPreempting: false }]);
  const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "data" } }];
  await loop.client.seed(resources.pods, pod("large", 0, "2", { schedulerName: "mild" }), pod("bare", 0, "0", { volumes }));
  await loop.pass(0);
  expect(conditionOf("large")?.message).toBe("0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate");
  expect(conditionOf("bare")?.message).toBe('0/1 nodes are available: persistentvolumeclaim "data" not found. not found');
});

it("tries all nodes if an extender refuses the nominated one, and binds by itself if an ignorable extender fails to", async () => {
  const settings = { urlPrefix: "http://extender", filterVerb: "filter", bindVerb: "bind", nodeCacheCapable: true, ignorable: true };
  const answer: ExtenderTransport = (verb, body) =>
    Promise.resolve(
      verb === "bind" ? { Error: "no" } : { NodeNames: (body as { NodeNames: string[] }).NodeNames.filter((name) => name !== "n1") },
    );
  loop = await start(
    ["n1", "n2"],
    parseExtenders([settings], Number).map((one) => new Extender(one, answer)),
  );
  await loop.client.seed<corev1.Pod>(resources.pods, { ...pod("p", 0), status: { phase: "Pending", nominatedNodeName: "n1" } });
  await loop.pass(0);
  expect(loop.read("p")?.spec?.nodeName).toBe("n2");
});

it("leaves a lesser pod its nomination while the victims that both need are already terminating", async () => {
  loop = await start(["n1"]);
  for (const [name, priority] of Object.entries({ low: 1, middle: 2, high: 3 })) {
    await loop.client.seed(resources.pods, pod(name, priority));
    await loop.pass(2_000);
  }
  expect(["middle", "high"].map((name) => loop.read(name)?.status?.nominatedNodeName)).toEqual(["n1", "n1"]);
});
