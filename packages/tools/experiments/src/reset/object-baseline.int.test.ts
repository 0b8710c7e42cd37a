// Against a real api-server without controllers.
import { TestServer } from "@lenj/apiserver/testing";
import { pollUntil, SystemClock } from "@lenj/base";
import { resources, type ServedResource } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { ObjectBaseline } from "./object-baseline.js";

const clock = new SystemClock();
const { signal } = new AbortController();
const served: ServedResource[] = (
  [
    [resources.configMaps, "ConfigMap"],
    [resources.pods, "Pod"],
    [resources.nodes, "Node"],
    [resources.namespaces, "Namespace"],
    [resources.persistentVolumes, "PersistentVolume"],
  ] as const
).map(([resource, kind]) => ({ ...resource, kind, namespaced: false, verbs: ["list", "delete"], subresources: [] }));

const keyOf = (name: string): { namespace: string; name: string } => ({ namespace: "default", name });
const podOf = (name: string, spec: Partial<corev1.PodSpec> = {}): corev1.Pod => ({
  metadata: keyOf(name),
  spec: { containers: [{ name: "main", image: "web" }], ...spec },
});

let server: TestServer;
let baseline: ObjectBaseline;

beforeEach(async () => {
  server = await TestServer.start();
  await server.seed(resources.configMaps, { metadata: keyOf("old"), data: { a: "1" } });
  await server.seed(resources.nodes, { metadata: { name: "node-1" } });
  baseline = new ObjectBaseline({ client: server, clock, discover: async () => served });
}, 60_000);
afterEach(() => baseline.close().finally(() => server.close()));

it("deletes what is new, and takes back the images that a node lists", async () => {
  await baseline.start(signal);
  await server.create(resources.configMaps, { metadata: keyOf("new") });
  await server.create(resources.pods, podOf("web"));
  await server.create(resources.namespaces, { metadata: { name: "shop" } });
  await server.create(resources.configMaps, { metadata: { namespace: "shop", name: "inside" } });
  const body = { status: { images: [{ names: ["web"] }] } };
  await server.patch(resources.nodes, { name: "node-1" }, { type: "merge", body }, { subresource: "status" });
  expect(await baseline.restore(30_000, signal)).toBeUndefined();
  expect(server.objects(resources.configMaps).map(({ metadata }) => metadata?.name)).toEqual(["old"]);
  expect(server.objects(resources.pods)).toEqual([]);
  expect(server.objects(resources.namespaces).map(({ metadata }) => metadata?.name)).not.toContain("shop");
  expect(server.objects<corev1.Node>(resources.nodes)[0]?.status?.images ?? []).toEqual([]);
});

it("fails while an object differs, and succeeds once its content is back", async () => {
  await baseline.start(signal);
  const set = (a: string): Promise<unknown> => server.patch(resources.configMaps, keyOf("old"), { type: "merge", body: { data: { a } } });
  await set("2");
  expect(await baseline.restore(0, signal)).toBe("ConfigMap default/old is not as it was");
  await set("1");
  expect(await baseline.restore(0, signal)).toBeUndefined();
});

it("fails for an object that was replaced by its like", async () => {
  await baseline.start(signal);
  await server.delete(resources.configMaps, keyOf("old"));
  await server.create<corev1.ConfigMap>(resources.configMaps, { metadata: keyOf("old"), data: { a: "1" } });
  expect(await baseline.restore(30_000, signal)).toBe("ConfigMap default/old was deleted");
});

it("fails for an object that a finalizer keeps", async () => {
  await baseline.start(signal);
  await server.create(resources.configMaps, { metadata: { ...keyOf("stuck"), finalizers: ["example.com/keep"] } });
  expect(await baseline.restore(200, signal)).toBe("ConfigMap default/stuck is not as it was");
});

it("fails if a pod was there before", async () => {
  await server.seed(resources.pods, podOf("db"));
  await baseline.start(signal);
  expect(await baseline.restore(0, signal)).toBe("pod default/db is part of the snapshot");
});

it.each<[string, Partial<corev1.PodSpec>]>([
  ["a hostPath volume", { volumes: [{ name: "host", hostPath: { path: "/etc" } }] }],
  ["the node's network", { hostNetwork: true }],
  ["a capability", { initContainers: [{ name: "init", image: "web", securityContext: { capabilities: { add: ["SYS_ADMIN"] } } }] }],
])("remembers a pod with %s that came and went while the watch was broken", async (_, spec) => {
  await baseline.start(signal);
  server.breakWatches();
  await server.create(resources.pods, podOf("agent", spec));
  await server.delete(resources.pods, keyOf("agent"));
  await pollUntil(() => baseline.obstacle, { clock, timeoutMs: 10_000 });
  expect(await baseline.restore(0, signal)).toBe("pod default/agent had access to its node");
});

it("remembers a volume that no provisioner empties", async () => {
  await baseline.start(signal);
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/data" } };
  await server.create(resources.persistentVolumes, { metadata: { name: "data" }, spec } as corev1.PersistentVolume);
  await pollUntil(() => baseline.obstacle, { clock, timeoutMs: 10_000 });
  expect(await baseline.restore(0, signal)).toBe("the files of PersistentVolume data outlast it");
});
