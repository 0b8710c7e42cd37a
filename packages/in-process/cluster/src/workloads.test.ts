import { resources } from "@lenj/client";
import type { appsv1, batchv1, corev1 } from "@lenj/proto/k8s";
import { startCluster } from "./index.js";

const isReady = ({ status }: corev1.Pod): boolean =>
  status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;

const statefulSet = (image: string): string => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 3
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: db, image: "${image}" }] }
`;

const daemonSet = (image: string): string => `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  template:
    metadata: { labels: { app: agent } }
    spec: { containers: [{ name: agent, image: "${image}" }] }
`;

describe("workloads in a cluster", () => {
  it("a StatefulSet keeps its pods' names through a rollout that never has two of them down", async () => {
    const cluster = await startCluster({ nodes: 2, behaviourOf: () => ({ readyAfterMs: 3_000 }) });
    const get = () => cluster.client.get<appsv1.StatefulSet>(resources.statefulSets, { namespace: "default", name: "db" });
    const names = async (): Promise<(string | undefined)[]> => (await cluster.pods("default")).map(({ metadata }) => metadata?.name);
    await cluster.apply(statefulSet("one"));
    await cluster.until("three ready pods", async () => (await get()).status?.availableReplicas === 3);
    expect(await names()).toEqual(["db-0", "db-1", "db-2"]);
    await cluster.apply(statefulSet("two"));
    await cluster.until("the new version everywhere", async () => {
      const pods = await cluster.pods("default");
      expect(pods.filter(isReady).length).toBeGreaterThanOrEqual(2);
      return pods.length === 3 && pods.every((pod) => isReady(pod) && pod.spec?.containers[0]?.image === "two");
    });
    const { status } = await cluster.until("the end of the rollout", async () => {
      const set = await get();
      return set.status?.currentRevision === set.status?.updateRevision && set;
    });
    expect(status).toMatchObject({ replicas: 3, updatedReplicas: 3, currentReplicas: 3 });
    expect((await cluster.client.list(resources.controllerRevisions, { namespace: "default" })).items).toHaveLength(2);
    await cluster.close();
  }, 60_000);

  it("a DaemonSet runs on every node, also on a silent or cordoned one, and is updated without a gap", async () => {
    const cluster = await startCluster({ nodes: 3 });
    const get = () => cluster.client.get<appsv1.DaemonSet>(resources.daemonSets, { namespace: "default", name: "agent" });
    await cluster.client.patch(resources.nodes, { name: "node-3" }, { type: "merge", body: { spec: { unschedulable: true } } });
    await cluster.apply(daemonSet("one"));
    await cluster.until("a pod on each node", async () => (await get()).status?.numberAvailable === 3);
    expect((await cluster.pods("default")).map(({ spec }) => spec?.nodeName).sort()).toEqual(["node-1", "node-2", "node-3"]);
    await cluster.apply(daemonSet("two"));
    await cluster.until("the new version everywhere", async () => {
      const pods = await cluster.pods("default");
      expect(new Set(pods.filter(isReady).map(({ spec }) => spec?.nodeName)).size).toBe(3);
      return pods.length === 3 && pods.every((pod) => isReady(pod) && pod.spec?.containers[0]?.image === "two");
    });
    cluster.powerOff("node-2");
    await cluster.advance("10m");
    expect(await cluster.pods("default")).toHaveLength(3);
    // It would be given no new pod now. The taint itself starts no reconcile, so the status shows that only after the next one.
    const body = { metadata: { annotations: { touched: "true" } } };
    await cluster.client.patch(resources.daemonSets, { namespace: "default", name: "agent" }, { type: "merge", body });
    await cluster.advance("1s");
    expect((await get()).status).toMatchObject({ desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 1 });
    cluster.powerOn("node-2");
    await cluster.until("its return", async () => (await get()).status?.numberReady === 3);
    await cluster.close();
  }, 60_000);

  it("an indexed Job counts each number once, also when a node dies under it", async () => {
    const cluster = await startCluster({
      nodes: 2,
      behaviourOf: () => ({ exit: { afterMs: 20_000, code: 0 } }),
    });
    await cluster.apply(`
apiVersion: batch/v1
kind: Job
metadata: { name: batch }
spec:
  completions: 6
  parallelism: 4
  completionMode: Indexed
  template: { spec: { restartPolicy: Never, containers: [{ name: main, image: work }] } }
`);
    const get = () => cluster.client.get<batchv1.Job>(resources.jobs, { namespace: "default", name: "batch" });
    await cluster.until("four pods", async () => (await get()).status?.ready === 4);
    cluster.powerOff("node-2");
    await cluster.until("all numbers", async () => (await get()).status?.completedIndexes === "0-5");
    // Nobody knows whether its pods have ended: the job is not over before it tells.
    expect((await get()).status?.completionTime).toBeUndefined();
    cluster.powerOn("node-2");
    const { status } = await cluster.until("the end", async () => {
      const job = await get();
      return job.status?.completionTime !== undefined && job;
    });
    expect(status).toMatchObject({ succeeded: 6, completedIndexes: "0-5", uncountedTerminatedPods: {} });
    const left = await cluster.pods("default");
    expect(left.flatMap(({ metadata }) => metadata?.finalizers ?? [])).toEqual([]);
    await cluster.close();
  }, 60_000);

  it("a CronJob runs by the clock of its zone, and keeps as many jobs as it may", async () => {
    const cluster = await startCluster({ nodes: 1, behaviourOf: () => ({ exit: { afterMs: 1_000, code: 0 } }) });
    await cluster.apply(`
apiVersion: batch/v1
kind: CronJob
metadata: { name: tick }
spec:
  schedule: "*/5 * * * *"
  timeZone: Europe/Berlin
  successfulJobsHistoryLimit: 2
  jobTemplate:
    spec:
      template: { spec: { restartPolicy: Never, containers: [{ name: main, image: work }] } }
`);
    await cluster.advance("21m");
    const { items } = await cluster.client.list<batchv1.Job>(resources.jobs, { namespace: "default" });
    expect(items.map(({ status }) => status?.succeeded)).toEqual([1, 1]);
    const times = items.map(({ metadata }) => metadata?.annotations?.["batch.kubernetes.io/cronjob-scheduled-timestamp"]);
    expect(times.every((time) => /:[0-5][05]:00\+0[12]:00$/.test(time ?? ""))).toBe(true);
    // The pods of the jobs that were forgotten went with them.
    expect(await cluster.pods("default")).toHaveLength(2);
    await cluster.close();
  }, 60_000);

  // Berlin has no 02:30 on 29 March 2026, and two of them on 25 October: so many runs there are.
  it.each([
    ["forward", "2026-03-29T00:50:00Z", ["2026-03-29T03:30:00+02:00"]],
    ["back", "2026-10-25T00:20:00Z", ["2026-10-25T02:30:00+02:00", "2026-10-25T02:30:00+01:00"]],
  ])(
    "a CronJob goes through the night in which clocks go %s",
    async (_direction, startTime, expected) => {
      const cluster = await startCluster({ startTime, behaviourOf: () => ({ exit: { afterMs: 1_000, code: 0 } }) });
      await cluster.apply(`
apiVersion: batch/v1
kind: CronJob
metadata: { name: nightly }
spec:
  schedule: "30 2,3 * * *"
  timeZone: Europe/Berlin
  successfulJobsHistoryLimit: 10
  jobTemplate:
    spec:
      template: { spec: { restartPolicy: Never, containers: [{ name: main, image: work }] } }
`);
      await cluster.advance("80m");
      const { items } = await cluster.client.list<batchv1.Job>(resources.jobs, { namespace: "default" });
      expect(items.map(({ metadata }) => metadata?.annotations?.["batch.kubernetes.io/cronjob-scheduled-timestamp"])).toEqual(expected);
      await cluster.close();
    },
    60_000,
  );

  it("a StatefulSet's pods keep their claims, on whichever node their volumes are", async () => {
    const cluster = await startCluster({ nodes: 2 });
    await cluster.apply(`
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: late }
provisioner: lenj.dev/folder
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  storageClassName: late
  local: { path: /disk }
  nodeAffinity:
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-2] }] }] }
`);
    await cluster.until("a volume to choose", async () => {
      const volume = await cluster.client.get<corev1.PersistentVolume>(resources.persistentVolumes, { name: "disk" });
      return volume.status?.phase === "Available";
    });
    await cluster.apply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 2
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers: [{ name: db, image: db, volumeMounts: [{ name: data, mountPath: /data }] }]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: db } } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], storageClassName: late, resources: { requests: { storage: 1Gi } } }
`);
    const ready = async (): Promise<boolean> => (await cluster.pods("default")).filter(isReady).length === 2;
    await cluster.until("two ready pods", ready);
    const claims = async (): Promise<(string | undefined)[]> =>
      (await cluster.client.list<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, { namespace: "default" })).items.map(
        ({ spec }) => spec?.volumeName,
      );
    const before = await claims();
    // One volume was there, the other had to be made.
    expect(before.map((name) => name?.slice(0, 4)).sort()).toEqual(["disk", "pvc-"]);
    const pinned = `db-${before.indexOf("disk")}`;
    await cluster.client.delete(resources.pods, { namespace: "default", name: pinned });
    await cluster.until("its return", ready);
    expect((await cluster.pods("default")).find(({ metadata }) => metadata?.name === pinned)?.spec?.nodeName).toBe("node-2");
    expect(await claims()).toEqual(before);
    await cluster.close();
  }, 60_000);
});
