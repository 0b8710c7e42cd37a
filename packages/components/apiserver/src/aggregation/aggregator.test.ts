// Discovery with extension servers, whose responses the test decides.

import { builtinResources } from "@lenj/api";
import { silentLogger, TaskGroup } from "@lenj/base";
import { type AggregatedDiscovery, aggregatedDiscovery, groupDeclarations } from "../core/discovery.js";
import type { Relay } from "../proxy/relay.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { Aggregator } from "./aggregator.js";
import type { APIService } from "./availability.js";
import { resourcesOfLegacy } from "./remote-group.js";

const apiServices = { group: "apiregistration.k8s.io", resource: "apiservices" };
const { signal } = new AbortController();
let test: TestAssembly;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
});
afterEach(() => test.close());

async function register(group: string, version: string, groupPriorityMinimum: number, versionPriority: number): Promise<void> {
  const spec = { group, version, groupPriorityMinimum, versionPriority, service: { namespace: "default", name: "s" } };
  await test.writer.create<APIService>(apiServices, undefined, { metadata: { name: `${version}.${group}` }, spec }, signal);
  await test.caughtUp();
}

const get = async <T>(path: string, accept = "application/json"): Promise<T> =>
  (await new TestFront(test).request("GET", path, { headers: { accept } })).document;

it("orders groups and versions by their priorities, in both forms", async () => {
  await register("z.test", "v1", 19_000, 1);
  await register("z.test", "v1alpha1", 1, 2);
  await register("a.test", "v1", 1, 1);
  const { items } = await get<AggregatedDiscovery>("/apis", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
  const names = items.map(({ metadata }) => metadata.name);
  expect([...names.slice(0, 3), names.at(-1)]).toEqual(["apiregistration.k8s.io", "z.test", "apps", "a.test"]);
  expect((await get<{ groups: { name: string }[] }>("/apis")).groups.map(({ name }) => name)).toEqual(names);
  expect(await get("/apis/z.test")).toMatchObject({ preferredVersion: { version: "v1alpha1" } });
  expect((await get<{ paths: string[] }>("/")).paths).toContain("/apis/z.test/v1");
});

it("orders the groups of CRDs by name", () => {
  const custom = (group: string) => ({ ...builtinResources[0], gvk: { group, version: "v1", kind: "K" }, definition: {} }) as never;
  const { items } = aggregatedDiscovery(groupDeclarations([custom("b.test"), custom("a.test")]));
  expect(items.map(({ metadata }) => metadata.name)).toEqual(["a.test", "b.test"]);
});

it("refuses discovery in a form that it does not have", async () => {
  expect(await get("/api", "application")).toMatchObject({ code: 406 });
});

const things = { resource: "things", scope: "Cluster", verbs: ["get"] };
const onlyAggregated = {
  kind: "APIGroupDiscoveryList",
  items: [{ metadata: { name: "a.test" }, versions: [{ version: "v1", resources: [things] }] }],
};

it.each([
  ["aggregated discovery alone", JSON.stringify(onlyAggregated), { freshness: "Current", resources: [things] }],
  ["no discovery", "", { freshness: "Stale", resources: [] }],
])("finds a server with %s available", async (_, apis, listed) => {
  const spec = { type: "ExternalName", externalName: "localhost" };
  await test.writer.create({ group: "", resource: "services" }, "default", { metadata: { name: "s" }, spec } as object, signal);
  await register("a.test", "v1", 1, 1);
  const relay: Partial<Relay> = { get: async ({ path }) => ({ code: 200, text: path === "/apis" ? apis : "" }) };
  const writes: unknown[] = [];
  const writer = { update: async (...args: unknown[]) => writes.push(args[2]) } as never;
  const aggregator = new Aggregator({
    ...test,
    writer,
    relay: relay as Relay,
    logger: silentLogger,
    client: undefined,
    connectTimeoutMs: 0,
  });
  const tasks = new TaskGroup();
  aggregator.start(tasks);
  while (writes.length === 0) await new Promise(setImmediate);
  await tasks.close();
  expect(writes[0]).toMatchObject({ status: { conditions: [{ type: "Available", status: "True" }] } });
  expect(aggregator.versions).toMatchObject([listed]);
});

it("finds a server unavailable as soon as its Service is gone", async () => {
  const services = { group: "", resource: "services" };
  await test.writer.create(
    services,
    "default",
    { metadata: { name: "s" }, spec: { type: "ExternalName", externalName: "localhost" } } as object,
    signal,
  );
  await register("a.test", "v1", 1, 1);
  const relay: Partial<Relay> = { get: async () => ({ code: 200, text: JSON.stringify(onlyAggregated) }) };
  const writes: unknown[] = [];
  const writer = { update: async (...args: unknown[]) => writes.push(args[2]) } as never;
  const tasks = new TaskGroup();
  new Aggregator({ ...test, writer, relay: relay as Relay, logger: silentLogger, client: undefined, connectTimeoutMs: 0 }).start(tasks);
  while (writes.length === 0) await new Promise(setImmediate);
  await test.writer.delete(services, "default", "s", signal);
  await test.caughtUp();
  await new Promise(setImmediate);
  await tasks.close();
  expect(writes.at(-1)).toMatchObject({ status: { conditions: [{ status: "False", reason: "ServiceNotFound" }] } });
});

it("lists a subresource of legacy discovery that has no resource", () => {
  expect(
    resourcesOfLegacy({ resources: [{ name: "pods/requests", namespaced: true, kind: "MetricValueList", verbs: ["get"] }] }),
  ).toMatchObject([
    {
      resource: "pods",
      scope: "Namespaced",
      responseKind: { kind: "" },
      subresources: [{ subresource: "requests", responseKind: { group: "", version: "", kind: "MetricValueList" } }],
    },
  ]);
});
