import { parseIPRange } from "@lenj/base";
import { decide, type Incoming } from "../decide.js";
import { type ProxyPlan, type ProxyView, planProxy } from "../plan.js";
import type { Condition, Gateway, GatewayRoute, Listener, RouteRule } from "./types.js";
import type { Policy } from "./unsupported.js";

const http: Listener = { name: "http", port: 80, protocol: "HTTP" };
const https = (name: string, hostname: string, secret = "good"): Listener => ({
  name,
  hostname,
  port: 443,
  protocol: "HTTPS",
  tls: { certificateRefs: [{ name: secret }] },
});
const metadata = (name: string) => ({ namespace: "shop", name, uid: name });
const gateway = (name: string, spec: Partial<Gateway["spec"]> = {}): Gateway => ({
  metadata: metadata(name),
  spec: { gatewayClassName: "lenj", listeners: [http], ...spec },
});
const to = (name: string, more: RouteRule = {}): RouteRule => ({ backendRefs: [{ name, port: 80 }], ...more });
const route = (parent: string, rules: RouteRule[], sectionName?: string): GatewayRoute => ({
  metadata: metadata("route"),
  spec: { parentRefs: [{ name: parent, ...(sectionName !== undefined && { sectionName }) }], rules },
});

const plan = (view: Partial<ProxyView>): ProxyPlan =>
  planProxy(
    {
      ingresses: [],
      ingressClasses: [],
      gateways: [],
      httpRoutes: [],
      grpcRoutes: [],
      grants: [],
      policies: [],
      assigned: new Map(),
      address: "10.0.0.80",
      gatewayRange: parseIPRange("10.0.8.0/30"),
      gatewayClasses: [{ metadata: { name: "lenj" }, spec: { controllerName: "lenj.dev/gateway" } }],
      service: (_, name) => ({ spec: { ports: [{ port: 80, ...(name === "odd" && { appProtocol: "kubernetes.io/odd" }) }] } }),
      certificateProblem: ({ name }) => (name === "good" ? undefined : "missing"),
      secretData: () => undefined,
      namespaceLabels: () => ({}),
      portProblem: () => undefined,
      ...view,
    },
    0,
  );

interface Status {
  readonly conditions?: readonly Condition[];
  readonly listeners?: readonly (Status & { readonly attachedRoutes: number })[];
  readonly parents?: readonly Status[];
}
const statusOf = ({ statuses }: ProxyPlan, name: string): Status =>
  statuses.find(({ object }) => object.metadata?.name === name)?.status ?? {};
/** The conditions that are false, other than Conflicted. */
const faults = (status: Status | undefined): string[] | undefined =>
  status?.conditions?.filter((one) => one.status === "False" && one.type !== "Conflicted").map(({ type, reason }) => `${type} ${reason}`);

/** The Service that gets a request at the first Gateway address, or the proxy's own status. */
function result({ sites }: ProxyPlan, more: Partial<Incoming>): string | number | undefined {
  const site = sites.get("10.0.8.1");
  const incoming: Incoming = {
    port: 80,
    scheme: "http",
    serverName: "",
    clientAddress: "",
    host: "a.test",
    method: "GET",
    target: "/",
    headers: {},
  };
  const outcome = site && decide({ ...incoming, ...more }, { site, random: () => 0, hasEndpoint: () => false }).outcome;
  return outcome && ("backend" in outcome ? outcome.backend.target.service : outcome.statusCode);
}

describe("addresses", () => {
  it("stay with their Gateways, by the last plan or by the status", () => {
    const later = { ...gateway("b"), status: { addresses: [{ value: "10.0.8.1" }] } };
    const expected = { a: "10.0.8.2", b: "10.0.8.1" };
    expect(Object.fromEntries(plan({ gateways: [gateway("a"), later] }).assigned)).toEqual(expected);
    expect(Object.fromEntries(plan({ gateways: [gateway("a"), gateway("b")], assigned: new Map([["b", "10.0.8.1"]]) }).assigned)).toEqual(
      expected,
    );
  });

  it("can be requested, and can run out", () => {
    const planned = plan({ gateways: [gateway("a"), gateway("b"), gateway("c", { addresses: [{ value: "10.0.8.1" }] })] });
    expect(Object.fromEntries(planned.assigned)).toEqual({ a: "10.0.8.2", c: "10.0.8.1" });
    expect(faults(statusOf(planned, "b"))).toEqual(["Programmed AddressNotAssigned"]);
  });
});

it.each<[Partial<Gateway["spec"]>, string[]]>([
  [{}, []],
  [{ allowedListeners: { namespaces: { from: "None" } } } as object, []],
  [{ allowedListeners: { namespaces: { from: "All" } } } as object, ["Accepted UnsupportedValue", "Programmed Invalid"]],
  [{ tls: { backend: { clientCertificateRef: { name: "a" } } } } as object, ["Accepted UnsupportedValue", "Programmed Invalid"]],
  [
    { listeners: [{ ...https("tls", "a.test"), tls: { certificateRefs: [{ name: "good" }], options: { "a.test/min-version": "1.3" } } }] },
    ["Accepted ListenersNotValid", "Programmed Invalid"],
  ],
  [{ infrastructure: { parametersRef: { kind: "Nothing", name: "none" } } }, ["Accepted InvalidParameters", "Programmed Invalid"]],
  [{ addresses: [{ type: "Hostname", value: "a.test" }] }, ["Accepted UnsupportedAddress", "Programmed Invalid"]],
  [{ addresses: [{ value: "192.0.2.1" }] }, ["Programmed AddressNotUsable"]],
  [{ listeners: [{ ...http, protocol: "TCP" }] }, ["Accepted ListenersNotValid", "Programmed Invalid"]],
  [
    { listeners: [https("tls", "a.test")], tls: { frontend: { default: { validation: {} } } } },
    ["Accepted ListenersNotValid", "Programmed Invalid"],
  ],
])("a Gateway with %j has the faults %j, and serves only without any", (spec, expected) => {
  const planned = plan({ gateways: [gateway("a", spec)], httpRoutes: [route("a", [to("web")])] });
  expect(faults(statusOf(planned, "a"))).toEqual(expected);
  expect(result(planned, {}) === "web").toBe(expected.length === 0);
});

it("a route attaches to a listener whose certificate is missing", () => {
  const planned = plan({
    gateways: [gateway("a", { listeners: [https("tls", "a.test", "not-yet")] })],
    httpRoutes: [route("a", [to("web")])],
  });
  const [listener] = statusOf(planned, "a").listeners ?? [];
  expect([listener?.attachedRoutes, faults(listener)]).toEqual([1, ["ResolvedRefs InvalidCertificateRef", "Programmed Invalid"]]);
  expect([faults(statusOf(planned, "route").parents?.[0]), planned.sites.get("10.0.8.1")?.ports.size]).toEqual([[], 0]);
});

it("a request gets only the routes of its most specific listener, which must be that of its TLS server name", () => {
  const listeners = [https("any", "*.test"), https("a", "a.test")];
  const planned = plan({ gateways: [gateway("a", { listeners })], httpRoutes: [route("a", [to("web")], "any")] });
  const of = (serverName: string, host: string) => result(planned, { port: 443, scheme: "https", serverName, host });
  expect([of("b.test", "c.test"), of("a.test", "a.test"), of("a.test", "b.test")]).toEqual(["web", 404, 421]);
});

it.each<[RouteRule, string[]]>([
  [to("odd"), ["ResolvedRefs UnsupportedProtocol"]],
  [to("web", { filters: [{ type: "ExtensionRef" }] }), ["Accepted UnsupportedValue"]],
  [{ backendRefs: [{ name: "web", port: 80, filters: [{ type: "ExtensionRef" }] }] }, ["Accepted UnsupportedValue"]],
])("a route with the rule %j has the faults %j", (rule, expected) =>
  expect(faults(statusOf(plan({ gateways: [gateway("a")], httpRoutes: [route("a", [rule])] }), "route").parents?.[0])).toEqual(expected),
);

const policy = (spec: NonNullable<Policy["spec"]>, more: Partial<Policy> = {}): Policy => ({
  kind: "SomePolicy",
  metadata: metadata("strict"),
  isForGateways: true,
  spec,
  ...more,
});
const admin = (more: RouteRule = {}, annotations = {}): GatewayRoute => ({
  ...route("a", [to("admin", { matches: [{ path: { value: "/admin" } }], ...more })]),
  metadata: { ...metadata("admin"), labels: { a: "b" }, annotations },
});
const withAdmin = (own: GatewayRoute, ...policies: Policy[]): ProxyPlan =>
  plan({ gateways: [gateway("a")], httpRoutes: [own, route("a", [to("web")])], policies });
const ofAdmin = { kind: "Service", name: "admin" };

it.each<[string, ProxyPlan]>([
  ["rules[].retry", withAdmin(admin({ retry: {} }))],
  ["rules[].sessionPersistence", withAdmin(admin({ sessionPersistence: { type: "Cookie" } }))],
  ["ExternalAuth", withAdmin(admin({ filters: [{ type: "ExternalAuth" }] }))],
  ["konghq.com/plugins", withAdmin(admin({}, { "konghq.com/plugins": "limit" }))],
  ["SomePolicy strict applies to Service", withAdmin(admin(), policy({ targetRefs: [ofAdmin] }))],
  ["SomePolicy strict applies to HTTPRoute", withAdmin(admin(), policy({ targetRef: { kind: "HTTPRoute", name: "admin" } }))],
  ["HTTPRoute admin", withAdmin(admin(), policy({ targetSelectors: [{ kind: "HTTPRoute", matchLabels: { a: "b" } }] }))],
])("%s closes its route, whose requests reach no other route", (name, planned) => {
  expect([result(planned, { target: "/admin" }), result(planned, {})]).toEqual([503, "web"]);
  expect(statusOf(planned, "admin").parents?.[0]?.conditions?.[0]).toMatchObject({
    status: "False",
    message: expect.stringContaining(name),
  });
  expect(statusOf(planned, "a").listeners?.[0]?.attachedRoutes).toBe(1);
});

it.each<[string, Policy]>([
  ["another namespace", policy({ targetRefs: [ofAdmin] }, { metadata: { namespace: "other", name: "a" } })],
  ["another port", policy({ targetRefs: [{ ...ofAdmin, sectionName: "other" }] })],
  ["another listener", policy({ targetRefs: [{ kind: "Gateway", name: "a", sectionName: "other" }] })],
  ["a service mesh", policy({ targetRefs: [ofAdmin] }, { isForGateways: false })],
])("a policy for %s closes nothing", (_, one) => expect(result(withAdmin(admin(), one), { target: "/admin" })).toBe("admin"));

it.each<Partial<ProxyView>>([
  { policies: [policy({ targetRefs: [{ kind: "Gateway", name: "a" }] })] },
  { policies: [policy({ targetRefs: [{ kind: "GatewayClass", name: "lenj" }] })] },
  { gatewayClasses: [{ metadata: { name: "lenj" }, spec: { controllerName: "lenj.dev/gateway", parametersRef: { name: "a" } } }] },
])("a Gateway is not served with %j", (view) => {
  const planned = plan({ gateways: [gateway("a")], httpRoutes: [route("a", [to("web")])], ...view });
  expect([result(planned, {}) === "web", faults(statusOf(planned, "a"))?.at(-1)]).toEqual([false, "Programmed Invalid"]);
});

it("a GRPCRoute matches by service, then method, then headers, and leaves other requests to HTTPRoutes", () => {
  const rules = [
    to("rest"),
    to("method", { matches: [{ method: { method: "GetEverything" } }] }),
    to("service", { matches: [{ method: { service: "a.Cart" } }] }),
    to("both", { matches: [{ method: { service: "a.Cart", method: "Add" } }] }),
    to("header", { matches: [{ method: { service: "a.Cart", method: "Add" }, headers: [{ name: "v", value: "2" }] }] }),
    to("pattern", { matches: [{ method: { type: "RegularExpression", service: "^b\\..+$" } }] }),
  ];
  const planned = plan({ gateways: [gateway("a")], grpcRoutes: [route("a", rules)], httpRoutes: [route("a", [to("web")])] });
  const of = (target: string, headers = {}) =>
    result(planned, { target, headers: { "content-type": "application/grpc+proto", ...headers } });
  const targets = ["/a.Cart/Add", "/a.Cart/AddAll", "/a.Cart/GetEverything", "/c/GetEverything", "/b.X/Y", "/aXCart/Add"];
  expect(targets.map((target) => of(target))).toEqual(["both", "service", "service", "method", "pattern", "rest"]);
  expect([of("/a.Cart/Add", { v: "2" }), result(planned, { target: "/a.Cart/Add" })]).toEqual(["header", "web"]);
});
