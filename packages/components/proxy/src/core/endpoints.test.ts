// Which endpoints take a client's traffic, and what is said of them.

import { isInRange } from "@lenj/base";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Flow } from "@lenj/syscalls";
import { answerServiceHealth, observeServiceHealth } from "./health-checks.js";
import { parseRanges } from "./ip-ranges.js";
import { planPart } from "./rule-plan.js";
import { observeServicePorts } from "./service-map.js";
import { hasLostEndpoint, hasNewUDPTarget, planStaleFlows } from "./stale-flows.js";

const service: corev1.Service = {
  metadata: { name: "web", namespace: "default" },
  spec: {
    type: "LoadBalancer",
    clusterIP: "10.96.0.7",
    clusterIPs: ["10.96.0.7"],
    externalTrafficPolicy: "Local",
    healthCheckNodePort: 30_999,
    ports: [{ port: 80, nodePort: 30_080 }],
  },
};

interface Spot {
  readonly node: string;
  readonly ready?: boolean;
  readonly zones?: readonly string[];
  readonly nodes?: readonly string[];
}

/** Endpoints 10.244.0.1, .2, ... in one slice. */
const slice = (spots: readonly Spot[], port = 8080): discoveryv1.EndpointSlice => ({
  metadata: { name: "web-1", namespace: "default", labels: { "kubernetes.io/service-name": "web" } },
  addressType: "IPv4",
  ports: [{ port }],
  endpoints: spots.map(({ node, ready = true, zones = [], nodes = [] }, n) => ({
    addresses: [`10.244.0.${n + 1}`],
    nodeName: node,
    conditions: { ready },
    hints: { forZones: zones.map((name) => ({ name })), forNodes: nodes.map((name) => ({ name })) },
  })),
});

const chosen = (spots: readonly Spot[], zone = "a"): (string | undefined)[] | undefined =>
  observeServicePorts([service], [slice(spots)], { name: "n1", zone })[0]?.clusterEndpoints.map(({ ip }) => ip.split(".").at(-1));

it("reads addresses with leading zeros as decimal, and IPv4-mapped ones as IPv4", () => {
  const spec = { ...service.spec, externalIPs: ["::ffff:192.0.2.1"], loadBalancerSourceRanges: ["192.000.2.7/24"] };
  const slices = [{ ...slice([]), endpoints: [{ addresses: ["10.244.0.010"] }] }];
  expect(observeServicePorts([{ ...service, spec }], slices, { name: "n1", zone: "a" })).toMatchObject([
    { externalIPs: ["192.0.2.1"], sourceRanges: ["192.0.2.0/24"], clusterEndpoints: [{ ip: "10.244.0.10" }] },
  ]);
});

describe("topology hints", () => {
  const zoned = [
    { node: "n1", zones: ["a"] },
    { node: "n2", zones: ["a"] },
    { node: "n3", zones: ["b"] },
  ];

  it("keep clients in their zone", () => {
    expect(chosen(zoned)).toEqual(["1", "2"]);
    expect(chosen(zoned, "b")).toEqual(["3"]);
  });

  it("keep clients on their node where nodes are hinted, else in the zone", () => {
    expect(chosen(zoned.map((spot) => ({ ...spot, nodes: [spot.node] })))).toEqual(["1"]);
    expect(chosen(zoned.slice(1).map((spot) => ({ ...spot, nodes: [spot.node] })))).toEqual(["1"]);
  });

  it("do not count when one is missing, none is for this zone, or the node has none", () => {
    expect(chosen([...zoned, { node: "n4" }])).toHaveLength(4);
    expect(chosen(zoned, "c")).toHaveLength(3);
    expect(chosen(zoned, "")).toHaveLength(3);
  });

  it("of endpoints that are not ready are nobody's concern", () => {
    expect(chosen([...zoned, { node: "n4", ready: false }])).toEqual(["1", "2"]);
    expect(
      chosen([
        { node: "n1", ready: false, zones: ["a"] },
        { node: "n3", zones: ["b"] },
      ]),
    ).toEqual(["2"]);
  });
});

describe("the health check port", () => {
  it("tells a load balancer how many endpoints this node has", () => {
    const health = (node: string) =>
      observeServiceHealth([service], [slice([{ node: "n1" }, { node: "n1", ready: false }, { node: "n2" }])], node);
    expect(health("n1")).toEqual([{ namespace: "default", name: "web", port: 30_999, localEndpoints: 1 }]);
    const [here, nowhere] = ["n1", "n3"].map((node) => answerServiceHealth(health(node)[0] as never, true));
    expect([here?.status, nowhere?.status]).toEqual([200, 503]);
    expect(JSON.parse(here?.body ?? "")).toEqual({
      service: { namespace: "default", name: "web" },
      localEndpoints: 1,
      serviceProxyHealthy: true,
    });
    expect(answerServiceHealth(health("n1")[0] as never, false).status).toBe(503);
  });
});

describe("stale flows", () => {
  const ports = observeServicePorts([service], [slice([{ node: "n1" }])], "n1");
  const flow = (serviceIP: string, servicePort: number, endpointIP: string, protocol: "tcp" | "udp" = "tcp"): Flow => ({
    protocol,
    serviceIP,
    servicePort,
    endpointIP,
    endpointPort: 8080,
    tuple: new Uint8Array(),
  });

  it("are those to a service's addresses that lead to none of its endpoints", () => {
    const dead = [flow("10.96.0.7", 80, "10.244.0.8"), flow("10.200.1.1", 30_080, "10.244.0.8")];
    const alive = [
      flow("10.96.0.7", 80, "10.244.0.1"),
      flow("192.0.2.1", 30_080, "192.0.2.1"),
      flow("10.244.0.8", 8080, "10.244.0.8"),
      flow("10.96.0.7", 80, "10.244.0.8", "udp"),
    ];
    expect(planStaleFlows(ports, [...alive, ...dead], ["10.200.1.1"])).toEqual(dead);
  });

  it("exclude those of a UDP port that has no endpoint to offer instead", () => {
    const udp = ports.map((port) => ({ ...port, protocol: "udp" as const }));
    const flows = [flow("10.96.0.7", 80, "10.244.0.9", "udp")];
    expect(planStaleFlows(udp, flows, [])).toEqual(flows);
    expect(
      planStaleFlows(
        udp.map((port) => ({ ...port, servingEndpoints: [] })),
        flows,
        [],
      ),
    ).toEqual([]);
  });

  it("come about when UDP is served at an address for the first time, or again", () => {
    const udp = ports.map((port) => ({ ...port, protocol: "udp" as const }));
    const empty = udp.map((port) => ({ ...port, clusterEndpoints: [], servingEndpoints: [] }));
    const wider = udp.map((port) => ({ ...port, externalIPs: ["192.0.2.7"] }));
    expect([hasNewUDPTarget([], udp), hasNewUDPTarget(empty, udp), hasNewUDPTarget(udp, wider)]).toEqual([true, true, true]);
    expect([hasNewUDPTarget([], ports), hasNewUDPTarget([], empty), hasNewUDPTarget(udp, udp)]).toEqual([false, false, false]);
  });

  it("come about when an endpoint went away", () => {
    const more = observeServicePorts([service], [slice([{ node: "n1" }, { node: "n2" }])], "n1");
    expect([hasLostEndpoint(ports, more), hasLostEndpoint(more, ports), hasLostEndpoint(more, [])]).toEqual([false, true, true]);
  });
});

describe("ranges", () => {
  it("hold their addresses", () => {
    expect(["10.1.2.3", "11.0.0.1"].map((ip) => isInRange(ip, "10.0.0.0/8"))).toEqual([true, false]);
    expect(isInRange("192.168.1.130", "192.168.1.129/25")).toBe(true);
  });

  it("limit nothing when one of them is everything", () => {
    expect(parseRanges(["10.0.0.0/8 ", "fd00::/8"])).toEqual(["10.0.0.0/8"]);
    expect(parseRanges(["10.0.0.0/8", "0.0.0.0/0"])).toEqual([]);
  });
});

it.each([
  [{ ready: false, serving: true }, 0],
  [{ ready: false, terminating: true }, 1],
])("falls back to an endpoint only if it is terminating: %j", (conditions, count) => {
  const only = { ...slice([]), endpoints: [{ addresses: ["10.244.0.1"], conditions }] };
  expect(observeServicePorts([service], [only], "n1")[0]?.clusterEndpoints).toHaveLength(count);
});

it("lets a pod reach itself through an endpoint that names no node", () => {
  const slices = [{ ...slice([]), endpoints: [{ addresses: ["10.244.0.1"] }, { addresses: ["10.244.0.2"], nodeName: "n2" }] }];
  const elements = observeServicePorts([service], slices, "n1").flatMap(
    (port) => planPart(port, { clusterCIDR: "", nodeIPs: [] }).elements,
  );
  expect(elements.filter(([map]) => map === "hairpin")).toEqual([["hairpin", "10.244.0.1 . 10.244.0.1"]]);
});

it("stops draining to an address that a new pod has taken", () => {
  const endpointIn = (terminating: boolean): discoveryv1.EndpointSlice => ({
    ...slice([]),
    endpoints: [{ addresses: ["10.244.0.1"], conditions: { ready: false, serving: terminating, terminating } }],
  });
  expect(observeServicePorts([service], [endpointIn(true), endpointIn(false)], "n1")[0]?.clusterEndpoints).toEqual([]);
});

it("counts a dual-stack pod once for the health check, and has none for another proxy's Service", () => {
  const six: discoveryv1.EndpointSlice = { ...slice([]), addressType: "IPv6", endpoints: [{ addresses: ["fd00::1"], nodeName: "n1" }] };
  const other = { ...service, metadata: { ...service.metadata, labels: { "service.kubernetes.io/service-proxy-name": "other" } } };
  expect(observeServiceHealth([service, other], [slice([{ node: "n1" }]), six], "n1")).toMatchObject([{ localEndpoints: 1 }]);
});

it.each([0, -1, 70_000])("takes no endpoint of a slice with the port %d", (port) => {
  const slices = [slice([{ node: "n1" }], port)];
  expect(observeServicePorts([service], slices, "n1")[0]?.clusterEndpoints).toEqual([]);
  expect(observeServiceHealth([service], slices, "n1")[0]?.localEndpoints).toBe(0);
});
