// Fields of one meaning, written by clients that know one of them, both, or change one.
import { builtinResources } from "@lenj/api";
import { parseIPRange } from "../core/ip-range.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const services = "/api/v1/namespaces/default/services";
const merge = { "content-type": "application/merge-patch+json" };

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  const serviceRanges = ["10.96.0.0/16", "fd00::/112"].map((text) => parseIPRange(text));
  test = await startTestAssembly({ declarations: builtinResources, serviceRanges });
  front = new TestFront(test);
});
afterEach(() => test.close());

interface Spec {
  readonly clusterIP: string;
  readonly clusterIPs: readonly string[];
  readonly ipFamilies?: readonly string[];
}

const write = async (method: string, spec: object): Promise<Spec | string> => {
  const url = method === "POST" ? services : `${services}/a`;
  const body = { metadata: { name: "a" }, spec: { ports: [{ port: 80 }], ...spec } };
  const { document } = await front.request(method, url, { body, ...(method === "PATCH" && { headers: merge }) });
  await test.caughtUp();
  const { spec: written, message } = document as { spec?: Spec; message?: string };
  return written ?? (message as string);
};

it("refuses another clusterIP in upstream's words, whichever field it stands in", async () => {
  await write("POST", { clusterIP: "10.96.1.1" });
  const refused = 'Service "a" is invalid: spec.clusterIPs[0]: Invalid value: ["10.96.5.6"]: may not change once set';
  expect(await write("PATCH", { clusterIP: "10.96.5.6" })).toBe(refused);
  expect(await write("PUT", { clusterIP: "10.96.5.6" })).toBe(refused);
  expect(await write("PUT", { clusterIP: "10.96.5.6", clusterIPs: ["10.96.5.6"] })).toBe(refused);
  // Nothing was taken for it.
  expect(test.reader.get({ group: "networking.k8s.io", resource: "ipaddresses" }, undefined, "10.96.5.6")).toBeUndefined();
});

it("keeps both addresses of a service that an old client writes back with one or none", async () => {
  const dual = { ipFamilyPolicy: "RequireDualStack", clusterIPs: ["10.96.1.1", "fd00::1"], clusterIP: "10.96.1.1" };
  const kept = { clusterIP: "10.96.1.1", clusterIPs: ["10.96.1.1", "fd00::1"], ipFamilies: ["IPv4", "IPv6"] };
  expect(await write("POST", dual)).toMatchObject(kept);
  for (const spec of [{}, { clusterIP: "10.96.1.1" }, { clusterIP: "" }]) expect(await write("PUT", spec)).toMatchObject(kept);
  expect(await write("PATCH", { clusterIP: null })).toMatchObject(kept);
});

it.each([
  ["SingleStack", ["IPv4"]],
  ["PreferDualStack", ["IPv4", "IPv6"]],
])("gives a service that wants %s addresses of %j", async (ipFamilyPolicy, ipFamilies) => {
  expect(await write("POST", { ipFamilyPolicy })).toMatchObject({ ipFamilies, clusterIPs: ipFamilies.map(() => expect.any(String)) });
});

it("gives load balancers node ports, unless they do without", async () => {
  const portsOf = (spec: Spec | string): unknown[] =>
    (spec as unknown as { ports: { nodePort?: number }[] }).ports.map((port) => port.nodePort);
  expect(portsOf(await write("POST", { type: "LoadBalancer", allocateLoadBalancerNodePorts: false }))).toEqual([undefined]);
  expect(portsOf(await write("PUT", { type: "LoadBalancer", allocateLoadBalancerNodePorts: true }))).toEqual([expect.any(Number)]);
});

it("takes the single address of a pod and the single range of a node where the plural says otherwise", async () => {
  const pod = { metadata: { name: "p" }, spec: { containers: [{ name: "c", image: "i" }] } };
  await front.request("POST", "/api/v1/namespaces/default/pods", { body: pod });
  await test.caughtUp();
  const status = { podIP: "10.0.0.2", podIPs: [{ ip: "10.0.0.1" }], hostIP: "10.0.0.9" };
  const patched = await front.request("PATCH", "/api/v1/namespaces/default/pods/p/status", { body: { status }, headers: merge });
  expect((patched.document as { status: object }).status).toMatchObject({ podIPs: [{ ip: "10.0.0.2" }] });
  expect(patched.document).not.toHaveProperty("status.hostIPs");
  const node = { metadata: { name: "n" }, spec: { podCIDR: "10.1.0.0/24", podCIDRs: ["10.2.0.0/24"] } };
  const created = await front.request("POST", "/api/v1/nodes", { body: node });
  expect((created.document as { spec: object }).spec).toMatchObject({ podCIDR: "10.1.0.0/24", podCIDRs: ["10.1.0.0/24"] });
});

it("leaves the first address to the Service kubernetes, also before that exists", async () => {
  await test.close();
  test = await startTestAssembly({ declarations: builtinResources, serviceRanges: [parseIPRange("10.96.0.0/30")] });
  front = new TestFront(test);
  expect(await write("POST", {})).toMatchObject({ clusterIP: "10.96.0.2" });
  const body = { metadata: { name: "b" }, spec: { ports: [{ port: 80 }] } };
  expect((await front.request("POST", services, { body })).document).toMatchObject({ message: expect.stringContaining("range is full") });
});
