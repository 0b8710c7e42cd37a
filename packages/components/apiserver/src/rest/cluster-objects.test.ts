// What every cluster shows of itself: the health of its processes, its API services, addresses in use.
import { builtinResources } from "@lenj/api";
import { apiServicesHook } from "../bootstrap/api-services.js";
import { clusterAuthenticationHook } from "../bootstrap/cluster-authentication.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
const { signal } = new AbortController();
beforeEach(async () => {
  const health = { isHealthy: true, message: "ok", error: "" };
  test = await startTestAssembly({
    declarations: builtinResources,
    components: new Map([
      ["scheduler", () => Promise.resolve({ isHealthy: false, message: "refused", error: "" })],
      ["etcd-0", () => Promise.resolve(health)],
    ]),
  });
  front = new TestFront(test);
});
afterEach(() => test.close());

interface Listed {
  readonly items: {
    readonly metadata: { readonly name: string };
    readonly spec: object;
    readonly status: object;
    readonly conditions: object[];
  }[];
  readonly rows: { readonly cells: unknown[] }[];
  readonly message: string;
}
const get = async (url: string, accept = "application/json"): Promise<Listed> =>
  (await front.request("GET", url, { headers: { accept } })).document;

it("componentstatuses tell the health of the processes around the server", async () => {
  const table = await get("/api/v1/componentstatuses", "application/json;as=Table;v=v1;g=meta.k8s.io");
  expect(table.rows.map(({ cells }) => cells)).toEqual([
    ["scheduler", "Unhealthy", "refused", ""],
    ["etcd-0", "Healthy", "ok", ""],
  ]);
  expect(await get("/api/v1/componentstatuses/etcd-0")).toMatchObject({ conditions: [{ type: "Healthy", status: "True", message: "ok" }] });
  expect((await get("/api/v1/componentstatuses/none")).message).toBe('componentstatuses "none" not found');
});

it("apiservices has each group and version, and none that is gone", async () => {
  const stale = {
    metadata: { name: "v1beta1.batch", labels: { "kube-aggregator.kubernetes.io/automanaged": "onstart" } },
    spec: { group: "batch", version: "v1beta1", groupPriorityMinimum: 1, versionPriority: 1 },
  };
  expect((await front.request("POST", "/apis/apiregistration.k8s.io/v1/apiservices", { body: stale })).code).toBe(201);
  await test.caughtUp();
  const hook = apiServicesHook(() => test.handlerContext.resources().groups);
  await hook.run({ reader: test.reader, writer: test.writer, signal });
  await test.caughtUp();
  const { items } = await get("/apis/apiregistration.k8s.io/v1/apiservices");
  const names = items.map(({ metadata }) => metadata.name);
  expect(names).toEqual(expect.arrayContaining(["v1.", "v1.apps", "v1.autoscaling", "v2.autoscaling"]));
  expect(names).not.toContain("v1beta1.batch");
  expect(items.find(({ metadata }) => metadata.name === "v2.autoscaling")).toMatchObject({
    spec: { group: "autoscaling", version: "v2", groupPriorityMinimum: 17_500, versionPriority: 30 },
    status: { conditions: [{ type: "Available", status: "True", reason: "Local" }] },
  });
});

it("leaves the APIService of metrics.k8s.io to metrics-server, also where an earlier release registered it", async () => {
  const path = "/apis/apiregistration.k8s.io/v1/apiservices";
  const name = "v1beta1.metrics.k8s.io";
  const metadata = { name, labels: { "kube-aggregator.kubernetes.io/automanaged": "onstart" } };
  const spec = { group: "metrics.k8s.io", version: "v1beta1", groupPriorityMinimum: 100, versionPriority: 100 };
  const codeAfterStart = async (existing?: object): Promise<number> => {
    if (existing !== undefined) expect((await front.request("POST", path, { body: { metadata, spec: existing } })).code).toBe(201);
    await test.caughtUp();
    await apiServicesHook(() => test.handlerContext.resources().groups).run({ reader: test.reader, writer: test.writer, signal });
    await test.caughtUp();
    return (await front.request("GET", `${path}/${name}`)).code;
  };
  expect(test.handlerContext.resources().groups.map((group) => group.name)).toContain("metrics.k8s.io");
  expect(await codeAfterStart()).toBe(404);
  expect(await codeAfterStart(spec)).toBe(404);
  // Taken over by `kubectl apply` or `helm install --take-ownership`, which leave the label in place.
  expect(await codeAfterStart({ ...spec, service: { namespace: "kube-system", name: "metrics-server" } })).toBe(200);
  await front.request("DELETE", `${path}/${name}`);
});

it("extension servers learn whom to believe, from every api-server", async () => {
  const pem = (text: string): string => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`;
  for (const name of ["one", "two", "one"]) {
    await clusterAuthenticationHook(() => ({ clientCA: pem(name), requestHeader: undefined })).run({
      reader: test.reader,
      writer: test.writer,
      signal,
    });
    await test.caughtUp();
  }
  expect(await get("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")).toMatchObject({
    data: { "client-ca-file": pem("one") + pem("two") },
  });
});

it("an IPAddress is named by an address of either family, in its one canonical form", async () => {
  const create = async (name: string): Promise<unknown> => {
    const body = { metadata: { name }, spec: { parentRef: { resource: "services", name: "a", namespace: "b" } } };
    const { code, document } = await front.request("POST", "/apis/networking.k8s.io/v1/ipaddresses", { body });
    return code === 201 ? code : (document as Listed).message.replace(/^.* is invalid: /, "");
  };
  expect(await create("fe80::42:1dff:fe84:f9e2")).toBe(201);
  expect(await create("10.0.0.1")).toBe(201);
  expect(await create("FE80:0::1")).toBe('metadata.name: Invalid value: "FE80:0::1": must be in canonical form ("fe80::1")');
  expect(await create("::ffff:10.0.0.1")).toContain("must not be an IPv4-mapped IPv6 address");
  expect(await create("web")).toContain("must be a valid IP address");
});

it("stores a new claim without its phase, so only the first empty patch is a write", async () => {
  const path = "/api/v1/namespaces/default/persistentvolumeclaims";
  const body = { metadata: { name: "c" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
  const versionOf = async (...request: Parameters<TestFront["request"]>): Promise<string> =>
    ((await front.request(...request)).document as { metadata: { resourceVersion: string } }).metadata.resourceVersion;
  const patch = (): Promise<string> =>
    versionOf("PATCH", `${path}/c`, { body: {}, headers: { "content-type": "application/merge-patch+json" } });
  const [created, first, second] = [await versionOf("POST", path, { body }), await patch(), await patch()];
  expect(first).not.toBe(created);
  expect(second).toBe(first);
});
