import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { memoryStore } from "../testing/memory-store.js";
import { mergeEdits } from "./core/edits.js";
import { type DevicePlugin, DevicePlugins } from "./device-plugins.js";
import { PluginAllocations } from "./plugin-allocations.js";

const { signal } = new AbortController();
const name = "example.com/card";
const container = (own: string, count: number): corev1.Container => ({ name: own, resources: { limits: { [name]: `${count}` } } });
const user = (uid: string, count: number, initContainers: corev1.Container[] = []): corev1.Pod => ({
  metadata: { uid },
  spec: { initContainers, containers: [container("app", count)] },
});

async function node(health: Record<string, boolean>, preferred: string[] = []) {
  let send: Parameters<DevicePlugin["watch"]>[0] = () => {};
  const plugin: DevicePlugin = {
    watch: (onDevices) => (send = onDevices),
    prefer: async () => preferred,
    allocate: async (ids) => mergeEdits([{ envs: { CARDS: ids.join() } }]),
    preStart: async () => {},
    close: () => {},
  };
  const clock = new ManualClock();
  const plugins = new DevicePlugins({ connect: async () => plugin, store: memoryStore(), clock, onChange: () => {} });
  await plugins.register({ name, endpoint: "", supportedVersions: ["v1beta1"] }, signal);
  send(new Map(Object.entries(health)));
  const allocations = new PluginAllocations({ plugins, store: memoryStore(), isStopping: (uid) => uid === "forced" });
  const allocate = async (pod: corev1.Pod): Promise<unknown> => {
    await allocations.allocate(pod, signal);
    return allocations.of(pod.metadata?.uid ?? "").map(({ edits }) => edits.envs["CARDS"]);
  };
  return { clock, plugins, allocations, allocate, disconnect: () => send(undefined) };
}

const amounts = (capacity: number, allocatable: number) => ({
  capacity: { [name]: `${capacity}` },
  allocatable: { [name]: `${allocatable}` },
});

it("counts unhealthy devices only in the capacity, and those of a lost plugin for five minutes", async () => {
  const { clock, plugins, disconnect } = await node({ a: true, b: false });
  expect(plugins.amounts()).toEqual(amounts(2, 1));
  expect(new DevicePlugins(plugins.options).amounts()).toEqual(amounts(0, 0));
  disconnect();
  expect(plugins.amounts()).toEqual(amounts(2, 0));
  await clock.advance(300_001);
  expect(plugins.amounts()).toEqual(amounts(0, 0));
});

it("gives each healthy device to one pod, the preferred ones first, and rejects a pod for which too few are left", async () => {
  const { allocate, allocations } = await node({ a: true, b: false, c: true }, ["c"]);
  expect(await Promise.all([allocate(user("p1", 1)), allocate(user("p2", 1))])).toEqual([["c"], ["a"]]);
  await expect(allocate(user("p3", 1))).rejects.toMatchObject({
    reason: "UnexpectedAdmissionError",
    message: `Allocate failed due to requested number of devices unavailable for ${name}. Requested: 1, Available: 0, which is unexpected`,
  });
  await allocations.release("p2");
  expect(await allocate(user("p3", 1))).toEqual(["a"]);
});

it("reuses the devices of an init container, but not those of a sidecar", async () => {
  const { allocate } = await node({ a: true, b: true, c: true });
  const sidecar = { ...container("sidecar", 1), restartPolicy: "Always" };
  expect(await allocate(user("p1", 2, [container("init", 2), sidecar]))).toEqual(["a,b", "a", "b,c"]);
});

it("takes the devices of a pod that is stopping only when there are no others", async () => {
  const { allocate } = await node({ a: true, b: true });
  expect([await allocate(user("forced", 1)), await allocate(user("p1", 1)), await allocate(user("p2", 1))]).toEqual([["a"], ["b"], ["a"]]);
});
