// PVCs bind without any setup, and a test that brings its own storage still gets exactly that storage.
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { type Cluster, type ClusterOptions, resources, startCluster } from "./index.js";

const isDefault = { "storageclass.kubernetes.io/is-default-class": "true" };
const claim = (name: string, more: object = {}) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, ...more },
});
const volume = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: `/${name}` } },
});
const storageClass = (name: string, annotations: Record<string, string> = {}): storagev1.StorageClass => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name, annotations },
  provisioner: "lenj.dev/folder",
  reclaimPolicy: "Retain",
});

let cluster: Cluster;

async function start(options: ClusterOptions = {}): Promise<void> {
  cluster = await startCluster({ nodes: 0, ...options });
}

async function settle(...objects: object[]): Promise<void> {
  await cluster.apply(objects);
  await cluster.advance("20s");
}

const get = (name: string) =>
  cluster.client.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, { namespace: "default", name });
const classes = async () => (await cluster.client.list<storagev1.StorageClass>(resources.storageClasses)).items;
const boundTo = (storageClassName: string) => ({ spec: { storageClassName }, status: { phase: "Bound" } });

afterEach(() => cluster.close());

it.each([{}, { storageClassName: "standard" }])("binds a PVC with %j to the default class", async (more) => {
  await start();
  await settle(claim("a", more));
  expect(await get("a")).toMatchObject(boundTo("standard"));
  expect(await classes()).toMatchObject([{ metadata: { name: "standard", annotations: isDefault } }]);
  expect(await cluster.apply([claim("b")])).toMatchObject([{ spec: { storageClassName: "standard" } }]);
});

it("lets a test create its own class named standard, even after its PVC", async () => {
  await start();
  await cluster.advance("1m");
  await cluster.apply([claim("a", { storageClassName: "standard" })]);
  await cluster.client.create(resources.storageClasses, storageClass("standard"));
  await settle(claim("classless"));
  expect(await get("a")).toMatchObject(boundTo("standard"));
  expect((await get("classless")).status?.phase).toBe("Pending");
  expect(await classes()).toMatchObject([{ reclaimPolicy: "Retain" }]);
});

it("leaves PVCs to the test's own default class", async () => {
  await start();
  await settle(claim("a"), storageClass("own", isDefault));
  expect(await get("a")).toMatchObject(boundTo("own"));
  expect(await classes()).toHaveLength(1);
  await settle(claim("named", { storageClassName: "standard" }));
  await settle(claim("b"));
  expect(await get("named")).toMatchObject(boundTo("standard"));
  expect(await get("b")).toMatchObject(boundTo("own"));
});

it("leaves PVCs without a class to the test's own volumes, also when there are too few", async () => {
  await start();
  await settle(claim("a"), volume("disk"));
  await settle(claim("b"));
  expect((await get("a")).spec?.volumeName).toBe("disk");
  expect((await get("b")).status?.phase).toBe("Pending");
  expect(await classes()).toEqual([]);
});

it("stops being the default when the test brings a volume later", async () => {
  await start();
  await settle(claim("a"));
  await settle(volume("disk"), claim("b"));
  expect(await get("a")).toMatchObject(boundTo("standard"));
  expect((await get("b")).spec?.volumeName).toBe("disk");
});

it("creates no class for a PVC that asks for none or for another", async () => {
  await start();
  await settle(claim("none", { storageClassName: "" }), claim("other", { storageClassName: "fast" }));
  expect(await classes()).toEqual([]);
});

it("creates the class at the start or never, as the option says", async () => {
  await expect(start({ standardStorageClass: "yes" as "never" })).rejects.toThrow('Invalid standardStorageClass "yes"');
  await start({ standardStorageClass: "at-start" });
  expect(await classes()).toMatchObject([{ metadata: { name: "standard", annotations: isDefault } }]);
  await cluster.close();
  await start({ standardStorageClass: "never" });
  await settle(claim("a"));
  expect((await get("a")).status?.phase).toBe("Pending");
});
