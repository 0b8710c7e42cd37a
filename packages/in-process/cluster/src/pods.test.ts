// What takes api-server, controllers and kubelet to agree about a pod or its volume.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startCluster } from "./index.js";

const key = { namespace: "default", name: "p" };
const app = { name: "app", image: "app" };
const conditionOf = ({ status }: corev1.Pod, name: string) => status?.conditions?.find(({ type }) => type === name)?.status;
let cluster: Awaited<ReturnType<typeof startCluster>>;
const get = () => cluster.client.get<corev1.Pod>(resources.pods, key);

async function run(spec: object, behaviour: object = {}): Promise<void> {
  const metadata = { ...key, annotations: { "lenj.dev/behaviour": JSON.stringify(behaviour) } };
  await cluster.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata, spec }));
  await cluster.advance("20s");
}

async function resize(spec: object): Promise<corev1.Pod> {
  await cluster.client.patch(resources.pods, key, { type: "strategic", body: { spec } }, { subresource: "resize" });
  await cluster.advance("20s");
  return get();
}

beforeEach(async () => {
  cluster = await startCluster({ nodes: 1 });
});

afterEach(() => cluster.close());

it("a pod that takes its time to end is not Ready any more once its probe fails", async () => {
  const containers = [{ ...app, readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } }];
  await run({ terminationGracePeriodSeconds: 300, containers }, { stopsAfterMs: 300_000, fails: { afterMs: 60_000 } });
  await cluster.client.delete(resources.pods, key);
  await cluster.advance("10s");
  expect(conditionOf(await get(), "Ready")).toBe("True");
  await cluster.advance("1m");
  expect(conditionOf(await get(), "Ready")).toBe("False");
});

it("a rule restarts all containers", async () => {
  const restartPolicyRules = [{ action: "RestartAllContainers", exitCodes: { operator: "In", values: [42] } }];
  const containers = [app, { name: "cause", image: "app", restartPolicy: "Never", restartPolicyRules }];
  await run(
    { containers },
    {
      stopsAfterMs: 60_000,
      containers: {
        cause: {
          exit: [
            { afterMs: 1_000, code: 42 },
            { afterMs: 1e6, code: 0 },
          ],
        },
      },
    },
  );
  const pod = await get();
  expect(pod.status?.containerStatuses?.map(({ restartCount }) => restartCount)).toEqual([1, 1]);
  expect(conditionOf(pod, "AllContainersRestarting")).toBe("False");
});

it("a pod's own resources are resized, with the containers that have no others, as far as the node has room", async () => {
  const sized = (memory: string) => ({ resources: { requests: { memory }, limits: { memory } } });
  const resizePolicy = [{ resourceName: "memory", restartPolicy: "RestartContainer" }];
  await run({ ...sized("100Mi"), containers: [app, { name: "restarts", image: "app", resizePolicy }] });
  const grown = await resize(sized("200Mi"));
  // As upstream, the memory request in `resources` keeps its first value, because no cgroup holds it.
  const shown = { requests: { memory: "100Mi" }, limits: { memory: "200Mi" } };
  expect(grown.status).toMatchObject({ resources: shown, allocatedResources: { memory: "200Mi" } });
  expect(grown.status?.containerStatuses?.map(({ restartCount }) => restartCount)).toEqual([0, 1]);
  expect(conditionOf(grown, "PodResizeInProgress")).toBeUndefined();

  const other = { apiVersion: "v1", kind: "Pod", metadata: { name: "other" }, spec: { ...sized("100Mi"), containers: [app] } };
  await cluster.apply(JSON.stringify(other));
  await cluster.advance("20s");
  const [node] = (await cluster.client.list<corev1.Node>(resources.nodes)).items;
  const waiting = await resize(sized(node?.status?.allocatable?.["memory"] ?? ""));
  expect(conditionOf(waiting, "PodResizePending")).toBe("True");
  expect(waiting.status).toMatchObject({ resources: shown, allocatedResources: { memory: "200Mi" } });
  await expect(resize({ resources: { limits: null } })).rejects.toThrow("pod-level resource limits cannot be removed");
});

it("an init container is resized while it runs", async () => {
  const init = (cpu: string) => ({ initContainers: [{ name: "init", image: "app", resources: { requests: { cpu } } }] });
  await run({ ...init("100m"), containers: [app] }, { containers: { init: { exit: { afterMs: 1e6, code: 0 } } } });
  expect((await resize(init("200m"))).status?.initContainerStatuses).toMatchObject([
    { allocatedResources: { cpu: "200m" }, restartCount: 0 },
  ]);
});

it("a storage driver's volume that was written by hand is released for the driver to delete", async () => {
  await cluster.apply(`
apiVersion: v1
kind: PersistentVolume
metadata: { name: by-hand }
spec:
  { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Delete,
    csi: { driver: disk.example.com, volumeHandle: v1 }, claimRef: { namespace: default, name: gone, uid: u1 } }`);
  await cluster.advance("1m");
  expect((await cluster.client.get<corev1.PersistentVolume>(resources.persistentVolumes, { name: "by-hand" })).status?.phase).toBe(
    "Released",
  );
});
