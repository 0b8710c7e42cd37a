import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { memoryStore } from "../testing/memory-store.js";
import { pod } from "../testing/pod-fixtures.js";
import { DeviceDrivers, type DriverEvents } from "./device-drivers.js";
import { PodDevices, type PodDevicesOptions } from "./pod-devices.js";
import { type PreparedClaim, PreparedClaims, type PreparedClaimsOptions } from "./prepared-claims.js";

const { signal } = new AbortController();
const user = (uid: string, ...names: string[]): corev1.Pod => ({
  ...pod({ resourceClaims: names.map((name) => ({ name, resourceClaimName: name })) }),
  metadata: { namespace: "default", name: uid, uid },
});

function node() {
  const story: string[] = [];
  const state = { generation: 1, isAvailable: false };
  const endpoints = new Map<string, { isConnected: boolean; events: DriverEvents }>();
  const clock = new ManualClock();
  const drivers = new DeviceDrivers({
    clock,
    onHealth: () => void story.push("health"),
    slices: { onRegistered: () => (state.isAvailable = true), onGone: () => (state.isAvailable = false) },
    connect({ endpoint }, version, events) {
      const note = (verb: string, claims: readonly { name: string }[]) =>
        void story.push(`${endpoint} ${version} ${verb} ${claims.map(({ name }) => name)}`);
      const driver = {
        events,
        isConnected: true,
        prepare: async (claims: readonly { name: string }[]) =>
          note("prepare", claims) ??
          claims.map(({ name }) => [{ id: `cards/p/${name}`, requestNames: ["small"], cdiDeviceIDs: [`card=${name}`] }]),
        unprepare: async (claims: readonly { name: string }[]) => note("unprepare", claims),
        close: () => {},
      };
      endpoints.set(endpoint, driver);
      return driver;
    },
  });
  const status = { allocation: { devices: { results: [{ driver: "cards" }] } }, reservedFor: [{ uid: "p1" }, { uid: "p2" }] };
  const get = async (_: unknown, { name }: { name: string }) => ({ metadata: { name, uid: `${name}${state.generation}` }, status });
  const options = { client: { get } as PreparedClaimsOptions["client"], drivers, store: memoryStore<PreparedClaim>() };
  const plugin = (endpoint: string, service = "v1.DRAPlugin") => ({ type: "", name: "cards", endpoint, supportedVersions: [service] });
  return { story, state, endpoints, clock, drivers, options, plugin, claims: new PreparedClaims(options) };
}

it("prepares a pod's claims in one call, and unprepares a shared claim with its last pod", async () => {
  const { story, drivers, plugin, claims } = node();
  await drivers.register(plugin("old", "v1beta1.DRAPlugin"));
  await Promise.all([claims.prepare(user("p1", "a", "b"), signal), claims.prepare(user("p2", "b", "a"), signal)]);
  await claims.release("p1", signal);
  expect(story).toEqual(["old v1beta1 prepare a,b"]);
  await claims.release("p2", signal);
  expect(story.slice(1)).toEqual(["old v1beta1 unprepare a,b"]);
});

it("gives a container the devices of the claims and requests that it names", async () => {
  const { drivers, plugin, claims } = node();
  await drivers.register(plugin("old"));
  const devices = new PodDevices({ drivers, claims, allocations: { of: () => [] } } as unknown as PodDevicesOptions);
  const resources = { claims: [{ name: "a", request: "large" }, { name: "b" }] };
  const { cdiDevices } = await devices.editsOf(user("p1", "a", "b", "c"), { name: "app", resources }, signal);
  expect(cdiDevices).toEqual([{ name: "card=b" }]);
});

it("releases a pod whose driver never registered", async () => {
  const { claims } = node();
  await expect(claims.prepare(user("p1", "a"), signal)).rejects.toThrow("DRA driver cards is not registered");
  await expect(claims.release("p1", signal)).resolves.toBeUndefined();
});

it("refuses a new claim while an old one of its name is prepared", async () => {
  const { state, drivers, plugin, claims } = node();
  await drivers.register(plugin("old"));
  await claims.prepare(user("p1", "a"), signal);
  state.generation++;
  await expect(claims.prepare(user("p2", "a"), signal)).rejects.toThrow("different UID a1 still exists");
});

it("knows the devices after a restart, and prepares them again for a new sandbox", async () => {
  const { story, drivers, plugin, claims, options } = node();
  await drivers.register(plugin("old"));
  await claims.prepare(user("p1", "a"), signal);
  const restarted = new PreparedClaims(options);
  expect(restarted.devicesOf(user("p1", "a"), "a")).toMatchObject([{ id: "cards/p/a" }]);
  await restarted.prepare(user("p1", "a"), signal);
  expect(story).toEqual(["old v1 prepare a", "old v1 prepare a"]);
});

it("calls the newest endpoint that is connected, and takes a driver without one for gone", async () => {
  const { state, endpoints, drivers, plugin } = node();
  for (const endpoint of ["old", "new"]) await drivers.register(plugin(endpoint));
  const disconnect = (endpoint: string): void =>
    Object.assign(endpoints.get(endpoint) ?? {}, { isConnected: false }) && endpoints.get(endpoint)?.events.onConnection();
  expect(drivers.get("cards")).toBe(endpoints.get("new"));
  disconnect("new");
  expect([drivers.get("cards") === (endpoints.get("old") as object), state.isAvailable]).toEqual([true, true]);
  drivers.onEndpointGone(plugin("old"));
  expect(state.isAvailable).toBe(false);
});

it("reports a device's health until the report expires or the stream ends", async () => {
  const { story, endpoints, clock, drivers, plugin } = node();
  await drivers.register(plugin("old"));
  const report = () => endpoints.get("old")?.events.onHealth([{ id: "cards/p/a", health: "Unhealthy", message: "hot", validMs: 1_000 }]);
  report();
  report();
  expect([drivers.healthOf("cards/p/a"), story]).toEqual([{ health: "Unhealthy", message: "hot" }, ["health"]]);
  await clock.advance(1_001);
  expect(drivers.healthOf("cards/p/a")).toEqual({ health: "Unknown" });
  report();
  endpoints.get("old")?.events.onHealth(undefined);
  expect(drivers.healthOf("cards/p/a")).toEqual({ health: "Unknown" });
});
