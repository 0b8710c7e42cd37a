import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { planEndpoints } from "../endpoints/plan.js";
import { resolveTargetPort } from "./endpoint.js";
import { type ObservedService, planEndpointSlices } from "./plan.js";

const service = (spec: Partial<corev1.ServiceSpec> = {}, metadata: corev1.Service["metadata"] = {}): corev1.Service => ({
  metadata: { name: "web", namespace: "shop", uid: "svc", labels: { app: "web" }, ...metadata },
  spec: { clusterIP: "10.0.0.1", ipFamilies: ["IPv4"], ports: [{ port: 80, targetPort: 8080 }], ...spec } as corev1.ServiceSpec,
});

interface PodFacts {
  readonly ips?: string[];
  readonly ready?: boolean;
  readonly deleting?: boolean;
  readonly phase?: corev1.PodPhase;
  readonly spec?: Partial<corev1.PodSpec>;
}

function pod(
  name: string,
  { ips = [`10.1.0.${name.length}`], ready = true, deleting = false, phase = "Running", spec }: PodFacts = {},
): corev1.Pod {
  return {
    metadata: { name, namespace: "shop", uid: `uid-${name}`, ...(deleting && { deletionTimestamp: "2026-01-01T00:00:00Z" }) },
    spec: { nodeName: "n1", containers: [{ name: "c" }], ...spec },
    status: { phase, podIPs: ips.map((ip) => ({ ip })), conditions: [{ type: "Ready", status: ready ? "True" : "False" }] },
  };
}

const nodes = new Map([["n1", { metadata: { name: "n1", labels: { "topology.kubernetes.io/zone": "z1" } } }]]);
const observe = (pods: corev1.Pod[], about: Partial<ObservedService> = {}): ObservedService => ({
  service: service(),
  pods,
  slices: [],
  nodes,
  endpointsPerSliceMax: 2,
  ...about,
});
/** As the api-server would keep it. */
const kept = (slices: readonly discoveryv1.EndpointSlice[]): discoveryv1.EndpointSlice[] =>
  slices.map((slice, at) => ({ ...slice, metadata: { ...slice.metadata, name: `web-${at}` } }));
const addresses = (slices: readonly discoveryv1.EndpointSlice[]): string[][] =>
  slices.map(({ endpoints }) => (endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []));

describe("planEndpointSlices()", () => {
  it("hints at the clients that ready endpoints are meant for, as the Service's traffic distribution says", () => {
    const hints = (trafficDistribution?: string) =>
      planEndpointSlices(
        observe([pod("a"), pod("bb", { ready: false })], {
          service: service(trafficDistribution === undefined ? {} : { trafficDistribution }),
        }),
      ).create.flatMap((slice) => (slice.endpoints ?? []).map((endpoint) => endpoint.hints));
    const zone = { forZones: [{ name: "z1" }] };
    expect([undefined, "PreferClose", "PreferSameZone", "PreferSameNode"].map(hints)).toEqual([
      [undefined, undefined],
      [zone, undefined],
      [zone, undefined],
      [{ ...zone, forNodes: [{ name: "n1" }] }, undefined],
    ]);
  });

  it("makes slices that say who is ready, where, and for which Service", () => {
    const { create } = planEndpointSlices(observe([pod("a"), pod("bb", { ready: false })]));
    expect(create).toEqual([
      {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: {
          generateName: "web-",
          namespace: "shop",
          labels: {
            app: "web",
            "kubernetes.io/service-name": "web",
            "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
          },
          ownerReferences: [{ apiVersion: "v1", kind: "Service", name: "web", uid: "svc", controller: true, blockOwnerDeletion: true }],
        },
        addressType: "IPv4",
        ports: [{ name: "", protocol: "TCP", port: 8080 }],
        endpoints: [
          {
            addresses: ["10.1.0.1"],
            conditions: { ready: true, serving: true, terminating: false },
            targetRef: { kind: "Pod", namespace: "shop", name: "a", uid: "uid-a" },
            nodeName: "n1",
            zone: "z1",
          },
          {
            addresses: ["10.1.0.2"],
            conditions: { ready: false, serving: false, terminating: false },
            targetRef: { kind: "Pod", namespace: "shop", name: "bb", uid: "uid-bb" },
            nodeName: "n1",
            zone: "z1",
          },
        ],
      },
    ]);
  });

  it.each<[PodFacts, boolean, object | undefined]>([
    [{ deleting: true }, false, { ready: false, serving: true, terminating: true }],
    [{ deleting: true, ready: false }, false, { ready: false, serving: false, terminating: true }],
    [{ ready: false }, true, { ready: true, serving: false, terminating: false }],
    [{ phase: "Succeeded" }, false, undefined],
    [{ phase: "Failed" }, false, undefined],
    [{ ips: [] }, false, undefined],
    [{ ips: ["fd00::1"] }, false, undefined],
  ])("of a pod %j (published unready: %s) says %j", (facts, publishNotReadyAddresses, conditions) => {
    const { create } = planEndpointSlices(observe([pod("a", facts)], { service: service({ publishNotReadyAddresses }) }));
    expect(create[0]?.endpoints?.[0]?.conditions).toEqual(conditions);
  });

  it("writes as few slices as possible for new endpoints", () => {
    const before = kept(planEndpointSlices(observe([pod("a"), pod("bb"), pod("ccc")])).create);
    expect(addresses(before)).toEqual([["10.1.0.1", "10.1.0.2"], ["10.1.0.3"]]);
    const pods = [pod("a"), pod("bb"), pod("ccc"), pod("dddd"), pod("eeeee")];
    const { create, update, remove } = planEndpointSlices(observe(pods, { slices: before }));
    expect([addresses(create), addresses(update), remove]).toEqual([[["10.1.0.4", "10.1.0.5"]], [], []]);
    const one = planEndpointSlices(observe(pods.slice(0, 4), { slices: before }));
    expect([one.create, addresses(one.update)]).toEqual([[], [["10.1.0.3", "10.1.0.4"]]]);
  });

  it("replaces the slices of an earlier Service of the same name", () => {
    const slices = kept(planEndpointSlices(observe([pod("a")])).create);
    const { create, update, remove } = planEndpointSlices(observe([pod("a")], { slices, service: service({}, { uid: "later" }) }));
    expect([addresses(create), update, remove]).toEqual([[["10.1.0.1"]], [], slices]);
  });

  it("updates the slices of a terminating Service, but creates none", () => {
    const slices = kept(planEndpointSlices(observe([pod("a")])).create);
    const terminating = service({}, { deletionTimestamp: "2026-01-01T00:00:00Z" });
    const { create, update } = planEndpointSlices(observe([pod("bb"), pod("ccc"), pod("dddd")], { slices, service: terminating }));
    expect([create, addresses(update)]).toEqual([[], [["10.1.0.4"]]]);
  });

  it("changes nothing where everything is as it should be, whatever the order", () => {
    const slices = kept(planEndpointSlices(observe([pod("a"), pod("bb"), pod("ccc")])).create);
    expect(planEndpointSlices(observe([pod("ccc"), pod("bb"), pod("a")], { slices }))).toEqual({ create: [], update: [], remove: [] });
  });

  it("keeps one empty slice, and removes what is empty or of another family", () => {
    const slices = kept(planEndpointSlices(observe([pod("a"), pod("bb"), pod("ccc")])).create);
    const none = planEndpointSlices(observe([], { slices }));
    expect([none.create, addresses(none.update), none.remove]).toEqual([[], [[]], [slices[1]]]);
    const fewer = planEndpointSlices(observe([pod("a"), pod("bb")], { slices }));
    expect([fewer.create, fewer.update, fewer.remove]).toEqual([[], [], [slices[1]]]);
    const other = planEndpointSlices(observe([], { slices, service: service({ ipFamilies: ["IPv6"] }) }));
    expect([other.create.map(({ addressType }) => addressType), other.remove]).toEqual([["IPv6"], slices]);
  });

  it("gives each family of a dual-stack Service slices of its own", () => {
    const dual = planEndpointSlices(
      observe([pod("a", { ips: ["10.1.0.1", "fd00::1"] })], { service: service({ ipFamilies: ["IPv4", "IPv6"] }) }),
    );
    expect(dual.create.map(({ addressType, endpoints }) => [addressType, endpoints?.[0]?.addresses])).toEqual([
      ["IPv4", ["10.1.0.1"]],
      ["IPv6", ["fd00::1"]],
    ]);
  });

  it("keeps pods apart whose named ports differ", () => {
    const named = (number: number): Partial<corev1.PodSpec> => ({
      containers: [{ name: "c", ports: [{ name: "http", containerPort: number }] }],
    });
    const pods = [pod("a", { spec: named(8080) }), pod("bb", { spec: named(9090) })];
    const { create } = planEndpointSlices(observe(pods, { service: service({ ports: [{ name: "web", port: 80, targetPort: "http" }] }) }));
    expect(create.map(({ ports, endpoints }) => [ports?.[0]?.port, endpoints?.[0]?.addresses?.[0]])).toEqual([
      [8080, "10.1.0.1"],
      [9090, "10.1.0.2"],
    ]);
  });

  it("names pods of a headless Service that ask for it", () => {
    const spec = { hostname: "db-0", subdomain: "web" };
    const { create } = planEndpointSlices(
      observe([pod("a", { spec }), pod("bb", { spec: { hostname: "x" } })], { service: service({ clusterIP: "None" }) }),
    );
    expect(create[0]?.endpoints?.map(({ hostname }) => hostname)).toEqual(["db-0", undefined]);
    expect(create[0]?.metadata?.labels).toMatchObject({ "service.kubernetes.io/headless": "" });
  });
});

it("lists ports in the orders of Kubernetes 1.36, not in the Service's", () => {
  const ports: corev1.ServicePort[] = [
    { name: "http", port: 80 },
    { name: "https", port: 443 },
    { name: "grpc", port: 9000, appProtocol: "grpc" },
    { name: "dns", port: 53, protocol: "UDP" },
    { name: "metrics", port: 9090 },
    { name: "admin", port: 81 },
  ];
  const [subset] = planEndpoints(service({ ports }), [pod("a")]).subsets ?? [];
  const [slice] = planEndpointSlices(observe([pod("a")], { service: service({ ports }) })).create;
  expect(subset?.ports?.map(({ name }) => name)).toEqual(["grpc", "http", "https", "metrics", "admin", "dns"]);
  expect(slice?.ports?.map(({ name }) => name)).toEqual(["dns", "https", "admin", "grpc", "http", "metrics"]);
});

it("tells what is spoken on a port", () => {
  const ports = [{ port: 80, targetPort: 8080, appProtocol: "kubernetes.io/h2c" }];
  expect(planEndpointSlices(observe([pod("a")], { service: service({ ports }) })).create[0]?.ports).toMatchObject([
    { port: 8080, appProtocol: "kubernetes.io/h2c" },
  ]);
});

describe("resolveTargetPort()", () => {
  const target = pod("a", {
    spec: {
      containers: [
        {
          name: "c",
          ports: [
            { name: "dns", containerPort: 53, protocol: "UDP" },
            { name: "dns", containerPort: 5353 },
          ],
        },
      ],
      initContainers: [{ name: "sidecar", restartPolicy: "Always", ports: [{ name: "metrics", containerPort: 9090 }] }],
    },
  });
  it.each<[corev1.ServicePort, number | undefined]>([
    [{ port: 80 }, 80],
    [{ port: 80, targetPort: 8080 }, 8080],
    [{ port: 80, targetPort: "dns" }, 5353],
    [{ port: 80, targetPort: "dns", protocol: "UDP" }, 53],
    [{ port: 80, targetPort: "metrics" }, 9090],
    [{ port: 80, targetPort: "none" }, undefined],
  ])("of %j is %d", (port, number) => {
    expect(resolveTargetPort(port, target)).toBe(number);
  });
});

describe("planEndpoints()", () => {
  it("lists ready and other pods apart, without those that end", () => {
    const pods = [pod("bb", { ready: false }), pod("a"), pod("ccc", { deleting: true }), pod("dddd", { phase: "Failed" })];
    const { subsets, metadata } = planEndpoints(service(), pods);
    expect(metadata).toMatchObject({
      name: "web",
      namespace: "shop",
      labels: { app: "web", "endpoints.kubernetes.io/managed-by": "endpoint-controller" },
    });
    expect(subsets).toEqual([
      {
        addresses: [{ ip: "10.1.0.1", nodeName: "n1", targetRef: { kind: "Pod", namespace: "shop", name: "a", uid: "uid-a" } }],
        notReadyAddresses: [{ ip: "10.1.0.2", nodeName: "n1", targetRef: { kind: "Pod", namespace: "shop", name: "bb", uid: "uid-bb" } }],
        ports: [{ port: 8080, protocol: "TCP" }],
      },
    ]);
  });

  it("leaves out a pod that has none of the named ports, but not if the Service has no ports", () => {
    expect(planEndpoints(service({ ports: [{ port: 80, targetPort: "http" }] }), [pod("a")]).subsets).toEqual([]);
    expect(planEndpoints(service({ clusterIP: "None", ports: [] }), [pod("a")]).subsets).toHaveLength(1);
  });

  it("lists the addresses of the Service's primary family, sorted by IP", () => {
    const pods = [pod("a", { ips: ["10.1.0.9", "fd00::9"] }), pod("b", { ips: ["10.1.0.8", "fd00::8"] })];
    const { subsets } = planEndpoints(service({ ipFamilies: ["IPv6", "IPv4"] }), pods);
    expect(subsets).toMatchObject([{ addresses: [{ ip: "fd00::8" }, { ip: "fd00::9" }] }]);
  });

  it("has each port in one subset", () => {
    const ports = [
      { name: "admin", port: 81, targetPort: "admin" },
      { name: "web", port: 80 },
    ];
    const admin = pod("a", { spec: { containers: [{ name: "c", ports: [{ name: "admin", containerPort: 9 }] }] } });
    expect(planEndpoints(service({ ports }), [admin, pod("bb")]).subsets).toMatchObject([
      { addresses: [{ ip: "10.1.0.1" }], ports: [{ port: 9 }] },
      { addresses: [{ ip: "10.1.0.1" }, { ip: "10.1.0.2" }], ports: [{ port: 80 }] },
    ]);
  });

  it("cuts off addresses that are not ready first", () => {
    const many = Array.from({ length: 1_002 }, (_, at) => pod(`p${at}`, { ready: at >= 5 }));
    const [subset] = planEndpoints(service(), many).subsets ?? [];
    expect([subset?.addresses?.length, subset?.notReadyAddresses?.length]).toEqual([997, 3]);
  });

  it("publishes all where the Service says so, and cuts off at a thousand", () => {
    const published = planEndpoints(service({ publishNotReadyAddresses: true }), [pod("a", { ready: false })]);
    expect(published.subsets?.[0]?.addresses).toHaveLength(1);
    const many = Array.from({ length: 1_001 }, (_, at) => pod(`p${String(at).padStart(4, "0")}`));
    const cut = planEndpoints(service(), many);
    expect([cut.subsets?.[0]?.addresses?.length, cut.metadata?.annotations]).toEqual([
      1_000,
      { "endpoints.kubernetes.io/over-capacity": "truncated" },
    ]);
    expect(planEndpoints(service(), []).subsets).toEqual([]);
  });
});

it("drops what others added to a slice when its last endpoint goes", () => {
  const slices = kept(planEndpointSlices(observe([pod("a")])).create).map((slice) => ({
    ...slice,
    metadata: { ...slice.metadata, annotations: { mine: "1" } },
  }));
  const { update } = planEndpointSlices(observe([], { slices }));
  expect(update.map(({ metadata }) => [metadata?.name, metadata?.annotations])).toEqual([["web-0", undefined]]);
});
