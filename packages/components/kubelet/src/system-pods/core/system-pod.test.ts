import type { corev1 } from "@lenj/proto/k8s";
import { componentOf, type SystemPodState } from "./protocol.js";
import { claimOf, isSystemPod, systemPodStatus } from "./system-pod.js";

const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "coredns-6b7c", uid: "r", controller: true };
const metadata = { namespace: "kube-system", uid: "u", annotations: { "lenj.dev/component": "dns" }, ownerReferences: [owner] };
const container = { name: "coredns", image: "lenj.dev/system/dns:builtin" };
const pod: corev1.Pod = { metadata, spec: { restartPolicy: "Always", containers: [container] } };

it.each<[string, corev1.Pod]>([
  ["in another namespace", { ...pod, metadata: { ...metadata, namespace: "default" } }],
  ["without an owner", { ...pod, metadata: { ...metadata, ownerReferences: [] } }],
  ["of another Deployment", { ...pod, metadata: { ...metadata, ownerReferences: [{ ...owner, name: "coredns-copy-6b7c" }] } }],
  ["that names a control plane component", { ...pod, metadata: { ...metadata, annotations: { "lenj.dev/component": "store-1" } } }],
  ["with another image", { ...pod, spec: { containers: [{ ...container, image: "coredns:1" }] } }],
  ["with a sidecar", { ...pod, spec: { containers: [container, { name: "sidecar" }] } }],
])("a copy %s is an ordinary pod", (_, copy) => expect([isSystemPod(pod), isSystemPod(copy)]).toEqual([true, false]));

const running = { id: "dns-1@5000.1", restartCount: 1, startedAtMs: 5_000 };
const killed = { id: "dns-1@1000.0", restartCount: 0, startedAtMs: 1_000, exit: { atMs: 4_000, code: 137 } };
const statusOf = (state: SystemPodState, isTerminating = false) =>
  systemPodStatus({ pod, state: { address: "10.200.0.53", ...state }, previous: {}, isTerminating, hostIPs: ["10.200.1.1"], nowMs: 9_000 });

it("shows a restarted component, and reads its last run back", () => {
  const status = statusOf({ runs: [running, killed] });
  const containerStatuses = [{ ready: true, restartCount: 1, lastState: { terminated: { exitCode: 137, reason: "Error" } } }];
  expect(status).toMatchObject({ phase: "Running", podIP: "10.200.0.53", containerStatuses });
  expect(claimOf({ ...pod, status }, false)).toMatchObject({ component: "dns", podIP: "10.200.0.53", lastRun: running });
  expect([componentOf({ status }), componentOf(pod)]).toEqual(["dns-1", undefined]);
});

it.each<[SystemPodState, boolean, string, object]>([
  [{ runs: [running], problem: "paused" }, false, "Running", { running: {} }],
  [{ runs: [killed], waiting: { reason: "Held", message: "" } }, false, "Running", { waiting: { reason: "Held" } }],
  [{ runs: [] }, false, "Pending", { waiting: { reason: "ContainerCreating" } }],
  [{ runs: [{ ...killed, exit: { atMs: 4_000, code: 0 } }] }, true, "Succeeded", { terminated: { reason: "Completed" } }],
])("is not ready with %j", (observed, isTerminating, phase, state) =>
  expect(statusOf(observed, isTerminating)).toMatchObject({ phase, containerStatuses: [{ ready: false, state }] }),
);
