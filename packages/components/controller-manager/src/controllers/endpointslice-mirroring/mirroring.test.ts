import { resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createEndpointSliceMirroringController } from "./controller.js";
import { planMirror } from "./plan.js";

const endpoints = (subsets: corev1.EndpointSubset[], extra: object = {}): corev1.Endpoints => ({
  metadata: { name: "db", namespace: "shop", uid: "e1", labels: { team: "a" }, ...extra },
  subsets,
});
const subset = (ips: string[], port: number, notReady: string[] = []): corev1.EndpointSubset => ({
  addresses: ips.map((ip) => ({ ip })),
  notReadyAddresses: notReady.map((ip) => ({ ip })),
  ports: [{ port, protocol: "TCP" }],
});
const plan = (object: corev1.Endpoints, slices: discoveryv1.EndpointSlice[] = [], endpointsPerSubsetMax = 1_000) =>
  planMirror({ object, unwanted: undefined, slices, endpointsPerSubsetMax });

describe("planMirror()", () => {
  it("makes a slice for each address type and list of ports", () => {
    const { actions = [] } = plan(endpoints([subset(["10.1.2.3", "fd00::1"], 80, ["10.1.2.4"]), subset(["10.1.2.3"], 81)]));
    const made = actions.map(({ object }) => object as discoveryv1.EndpointSlice);
    expect(
      made.map(({ addressType, ports, endpoints }) => [addressType, ports?.map(({ port }) => port), endpoints.map((e) => e.addresses[0])]),
    ).toEqual([
      ["IPv4", [81], ["10.1.2.3"]],
      ["IPv4", [80], ["10.1.2.3", "10.1.2.4"]],
      ["IPv6", [80], ["fd00::1"]],
    ]);
    expect(made[1]?.endpoints[1]?.conditions).toEqual({ ready: false });
    expect(made[0]?.metadata).toMatchObject({ generateName: "db-", labels: { team: "a", "kubernetes.io/service-name": "db" } });
  });

  it("mirrors an address that is listed as both ready and not ready as not ready", () => {
    const { actions } = plan(endpoints([subset(["10.0.0.1"], 80), subset([], 80, ["10.0.0.1"])]));
    expect(actions).toMatchObject([{ object: { endpoints: [{ conditions: { ready: false } }] } }]);
  });

  it("writes an address in the canonical form that a slice needs", () => {
    const { actions } = plan(endpoints([subset(["FD00:0::1"], 80)]));
    expect(actions).toMatchObject([{ object: { endpoints: [{ addresses: ["fd00::1"] }] } }]);
  });

  it("counts both families against the limit of a subset", () => {
    expect(plan(endpoints([subset(["10.0.0.1", "fd00::1"], 80)]), [], 1).actions).toHaveLength(1);
  });

  it("says what it leaves out", () => {
    const { events, actions } = plan(endpoints([subset(["10.0.0.1", "10.0.0.2", "10.0.0.300"], 80)]), [], 1);
    expect(events?.map(({ reason }) => reason)).toEqual(["InvalidIPAddress", "TooManyAddressesToMirror"]);
    expect(actions).toMatchObject([{ object: { endpoints: [{ addresses: ["10.0.0.1"] }] } }]);
  });
});

describe("endpointslice mirroring controller", () => {
  it("follows a hand-made Endpoints object and lets a selector take over", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createEndpointSliceMirroringController] });
    const key = { namespace: "shop", name: "db" };
    const shown = () =>
      client
        .objects<discoveryv1.EndpointSlice>(resources.endpointSlices)
        .flatMap(({ endpoints: all }) => all.flatMap(({ addresses }) => addresses));
    await client.seed(resources.services, { metadata: key, spec: { ports: [{ port: 80 }] } } as corev1.Service);
    await client.seed(resources.endpoints, endpoints([subset(["10.1.2.3"], 80)]));
    await pass(1_000);
    expect(shown()).toEqual(["10.1.2.3"]);
    await client.update(resources.endpoints, endpoints([subset(["10.2.3.4"], 5432)]));
    await pass(1_000);
    expect(shown()).toEqual(["10.2.3.4"]);
    const before = client.calls.length;
    await pass(60_000);
    expect(client.calls.length).toBe(before);
    await client.patch(resources.services, key, { type: "merge", body: { spec: { selector: { app: "db" } } } });
    await pass(1_000);
    expect(shown()).toEqual([]);
    await client.patch(resources.services, key, { type: "merge", body: { spec: { selector: null } } });
    await pass(1_000);
    expect(shown()).toEqual(["10.2.3.4"]);
    await client.delete(resources.endpoints, key);
    await pass(1_000);
    expect(shown()).toEqual([]);
    await close();
  });
});
