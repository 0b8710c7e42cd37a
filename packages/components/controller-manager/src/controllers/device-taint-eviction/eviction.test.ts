import { resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createDeviceTaintEvictionController } from "./controller.js";

const group = { group: "resource.k8s.io", version: "v1" };
const device = { driver: "gpu.example.com", pool: "n1", device: "gpu-0" };
const slice = (taints: resourcev1.DeviceTaint[]): resourcev1.ResourceSlice => ({
  metadata: { name: "n1-gpus" },
  spec: {
    driver: device.driver,
    nodeName: "n1",
    pool: { name: "n1", generation: 1, resourceSliceCount: 1 },
    devices: [{ name: device.device, taints }],
  },
});
const pod = (name: string): corev1.Pod => ({
  metadata: { namespace: "default", name, uid: name },
  spec: { nodeName: "n1", containers: [{ name: "app", image: "app:1" }], resourceClaims: [{ name: "gpu", resourceClaimName: name }] },
  status: { phase: "Running" },
});
const claim = (name: string, tolerations: resourcev1.DeviceToleration[]): resourcev1.ResourceClaim => ({
  metadata: { namespace: "default", name },
  spec: {},
  status: {
    allocation: { devices: { results: [{ request: "r", ...device, tolerations }] } },
    reservedFor: [{ resource: "pods", name, uid: name }],
  },
});

it("pods leave a device that is tainted, at once or when their toleration ends", async () => {
  const patient = { key: "broken", operator: "Exists", effect: "NoExecute" } as const;
  const { client, clock, pass, close } = await startTestCluster({
    controllers: [createDeviceTaintEvictionController],
    seed: async (server) => {
      await server.seed({ ...group, resource: "resourceslices" }, slice([]));
      await server.seed(
        { ...group, resource: "resourceclaims" },
        ...[claim("at-once", []), claim("later", [{ ...patient, tolerationSeconds: 60 }]), claim("never", [patient])],
      );
      await server.seed(resources.pods, pod("at-once"), pod("later"), pod("never"));
    },
  });
  const leaving = (): unknown[] =>
    client
      .objects<corev1.Pod>(resources.pods)
      .flatMap(({ metadata, status }) =>
        metadata?.deletionTimestamp === undefined ? [] : [`${metadata.name} ${status?.conditions?.[0]?.reason}`],
      );
  await pass(10_000);
  expect(leaving()).toEqual([]);
  const timeAdded = new Date(clock.wallMs()).toISOString();
  const body = slice([{ key: "broken", effect: "NoExecute", timeAdded }]);
  await client.patch(
    { ...group, resource: "resourceslices" },
    { name: "n1-gpus" },
    { type: "merge", body: { spec: { devices: body.spec.devices } } },
  );
  await pass(10_000);
  expect(leaving()).toEqual(["at-once DeletionByDeviceTaintManager"]);
  await pass(60_000);
  expect(leaving()).toEqual(["at-once DeletionByDeviceTaintManager", "later DeletionByDeviceTaintManager"]);
  const conditions = client.objects<corev1.Pod>(resources.pods).flatMap(({ status }) => status?.conditions ?? []);
  expect(conditions.filter(({ observedGeneration }) => observedGeneration !== undefined)).toEqual([]);
  expect(client.objects<corev1.Event>(resources.events)[0]?.source).toEqual({ component: "device-taint-eviction-controller" });
  await close();
});

it("says that it cancels an eviction when the taint goes in time", async () => {
  const slices = { ...group, resource: "resourceslices" };
  const { client, pass, close } = await startTestCluster({ controllers: [createDeviceTaintEvictionController] });
  await client.seed(slices, slice([{ key: "broken", effect: "NoExecute" }]));
  await client.seed(
    { ...group, resource: "resourceclaims" },
    claim("a", [{ operator: "Exists", effect: "NoExecute", tolerationSeconds: 60 }]),
  );
  await client.seed(resources.pods, pod("a"));
  await pass(1_000);
  await client.delete(slices, { name: "n1-gpus" });
  await pass(1_000);
  expect(client.objects(resources.events)).toMatchObject([{ message: "Cancelling deletion" }]);
  await close();
});
