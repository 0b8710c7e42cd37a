// The workloads of ordinary charts run on fake nodes without a behaviour of their own.
import { type batchv1, type Cluster, type corev1, resources, startCluster } from "./index.js";

const main = { name: "main", image: "app:1" };
const init = { name: "init", image: "tool:1" };
const sidecar = { name: "sidecar", image: "proxy:1", restartPolicy: "Always" };
const behaviour = (value: object): Record<string, string> => ({ "lenj.dev/behaviour": JSON.stringify(value) });
const pod = (name: string, spec: object, annotations: Record<string, string> = {}) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, annotations },
  spec: { containers: [main], ...spec },
});
const job = (name: string, spec: object, annotations: Record<string, string> = {}) => ({
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name },
  spec: { backoffLimit: 0, template: { metadata: { annotations }, spec: { restartPolicy: "Never", containers: [main], ...spec } } },
});

let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster();
});

afterAll(() => cluster.close());

async function podAfterAMinute(object: ReturnType<typeof pod>): Promise<corev1.PodStatus | undefined> {
  await cluster.apply([object]);
  await cluster.advance("1m");
  return (await cluster.client.get<corev1.Pod>(resources.pods, { namespace: "default", name: object.metadata.name })).status;
}

it("runs a database's StatefulSet with a PVC, an init container, a sidecar and runAsNonRoot", async () => {
  const labels = { app: "db" };
  const spec = { securityContext: { runAsNonRoot: true }, initContainers: [sidecar, init], containers: [main] };
  const data = { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
  const statefulSet = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "db" },
    spec: { serviceName: "db", selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, volumeClaimTemplates: [data] },
  };
  await cluster.apply([statefulSet]);
  await cluster.advance("1m");
  expect((await cluster.client.get<corev1.Pod>(resources.pods, { namespace: "default", name: "db-0" })).status).toMatchObject({
    phase: "Running",
    initContainerStatuses: [{ restartCount: 0, state: { running: {} } }, { state: { terminated: { exitCode: 0, reason: "Completed" } } }],
    containerStatuses: [{ ready: true, restartCount: 0 }],
  });
  const reasons = (await cluster.client.list<corev1.Event>(resources.events)).items.map(({ reason }) => reason);
  expect(reasons).toContain("Started");
  expect(reasons).not.toContain("MissingClusterDNS");
  expect(reasons).not.toContain("FakeNode");
});

it("still refuses runAsNonRoot with runAsUser 0", async () => {
  const status = await podAfterAMinute(pod("root", { securityContext: { runAsNonRoot: true, runAsUser: 0 } }));
  expect(status?.containerStatuses?.[0]?.state?.waiting?.reason).toBe("CreateContainerConfigError");
});

it("mounts the Secret that a completed Job would have generated, and waits for any other", async () => {
  await cluster.apply([job("certgen", { containers: [{ ...main, args: ["create", "--secret-name=admission"] }] })]);
  await cluster.advance("1m");
  await cluster.client.delete(resources.jobs, { namespace: "default", name: "certgen" }, { propagationPolicy: "Background" });
  await cluster.advance("10s");
  const mounting = (secretName: string) =>
    pod(secretName, {
      volumes: [{ name: "tls", secret: { secretName } }],
      containers: [{ ...main, volumeMounts: [{ name: "tls", mountPath: "/tls" }] }],
    });
  expect((await podAfterAMinute(mounting("admission")))?.phase).toBe("Running");
  expect((await podAfterAMinute(mounting("misspelled")))?.phase).toBe("Pending");
});

const two = { containers: [main, { name: "other", image: "app:1" }] };

it.each([
  ["completes", job("plain", { restartPolicy: "OnFailure" }), { succeeded: 1 }],
  ["completes with all kinds of containers", job("full", { ...two, initContainers: [sidecar, init] }), { succeeded: 1 }],
  ["completes with a behaviour that names no exit", job("busy", {}, behaviour({ usage: { milliCPU: 5 } })), { succeeded: 1 }],
  ["fails by its own exit", job("failing", {}, behaviour({ exit: { afterMs: 5_000, code: 1 } })), { failed: 1 }],
  ["keeps running with an empty list of exits", job("endless", { initContainers: [sidecar] }, behaviour({ exit: [] })), { active: 1 }],
  [
    "keeps running if only one container has an exit",
    job("half", two, behaviour({ containers: { main: { exit: { afterMs: 0, code: 0 } } } })),
    { active: 1 },
  ],
  ["keeps running until its probes fail", job("late", {}, behaviour({ fails: { afterMs: 600_000 } })), { active: 1 }],
])("a Job %s", async (_, object, status) => {
  await cluster.apply([object]);
  await cluster.advance("1m");
  const key = { namespace: "default", name: object.metadata.name };
  expect((await cluster.client.get<batchv1.Job>(resources.jobs, key)).status).toMatchObject(status);
});

it.each([
  ["a Helm test pod", "Succeeded", pod("test", { restartPolicy: "Never" }, { "helm.sh/hook": "test" })],
  ["another pod that is never restarted", "Running", pod("server", { restartPolicy: "Never" })],
  [
    "a pod whose init container is told not to exit",
    "Pending",
    pod("stuck", { initContainers: [init] }, behaviour({ containers: { init: { exit: [] } } })),
  ],
  [
    "a pod that only its init container can fail",
    "Failed",
    pod(
      "broken",
      { restartPolicy: "Never", initContainers: [init] },
      behaviour({ containers: { init: { exit: { afterMs: 0, code: 1 } } } }),
    ),
  ],
])("%s is %s", async (_, phase, object) => {
  expect((await podAfterAMinute(object))?.phase).toBe(phase);
});
