// Which changes requeue a pod that a plugin rejected.
import type { corev1 } from "@lenj/proto/k8s";
import { askHints, type ClusterEvent, nodeEvents, podEvents } from "../core/cluster-events.js";
import type { DeviceView } from "../core/node-snapshot.js";
import { type NodeFacts, node, type PodFacts, pod } from "../testing/cluster.js";
import { defaultPlugins } from "./index.js";

type Row = readonly [what: string, wakes: boolean, waiting: corev1.Pod, event: ClusterEvent, before?: object | undefined, after?: object];

const none = undefined;
const plain = pod();
const host = (facts: NodeFacts = {}): corev1.Node => node("n", facts).node;
const zone = (value: string): corev1.Node => host({ labels: { zone: value } });
const tainted = (key: string): corev1.Node => host({ taints: [{ key, effect: "NoSchedule" }] });
const other = (facts: PodFacts = {}): corev1.Pod => pod({ name: "other", ...facts });
const app = (value: string, namespace = "default"): corev1.Pod => other({ namespace, labels: { app: value } });
const named = (name: string, rest: object = {}): object => ({ metadata: { name, namespace: "default", uid: name }, ...rest });

const devices = {
  claim: (_namespace: string, name: string) => (name === "mine" ? named(name) : undefined),
  classOfResource: (name: string) => (name === "example.com/gpu" ? {} : undefined),
} as DeviceView;

function check(name: string, rows: readonly Row[]): void {
  const { wakesOn = {} } = defaultPlugins.find((plugin) => plugin.name === name) ?? {};
  it.each(rows.map((row) => [row[0], row[1], row] as const))(
    `${name}: %s wakes: %s`,
    (_what, wakes, [, , waiting, event, before, after]) => {
      expect(askHints(wakesOn, waiting, event, { before, after }, { devices })).toBe(wakes);
    },
  );
}

const term = (value: string, more: object = {}): corev1.PodAffinityTerm => ({
  topologyKey: "zone",
  labelSelector: { matchLabels: { app: value } },
  ...more,
});
const near = (...terms: corev1.PodAffinityTerm[]): corev1.Pod =>
  pod({ spec: { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } } });
const far = (...terms: corev1.PodAffinityTerm[]): corev1.Pod =>
  pod({ spec: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } } });
const [nearA, farA] = [near(term("a")), far(term("a"))];
check("InterPodAffinity", [
  ["a wanted pod", true, nearA, "AssignedPodAdd", none, app("a")],
  ["an unrelated pod", false, nearA, "AssignedPodAdd", none, app("b")],
  [
    "a pod in a namespace selected by label",
    false,
    near(term("a", { namespaceSelector: { matchLabels: { x: "y" } } })),
    "AssignedPodAdd",
    none,
    app("a"),
  ],
  ["a pod in any namespace", true, near(term("a", { namespaceSelector: {} })), "AssignedPodAdd", none, app("a", "far")],
  ["a pod that becomes wanted", true, nearA, "PodLabel", app("b"), app("a")],
  ["a pod that is avoided no more", true, farA, "PodLabel", app("a"), app("b")],
  ["its own label", true, nearA, "PodLabel", nearA, nearA],
  ["the end of an avoided pod", true, farA, "PodDelete", app("a")],
  ["the end of a pod that one of two terms avoids", false, far(term("a"), term("b")), "PodDelete", app("a")],
  ["the end of a pod that avoided it", true, app("a"), "PodDelete", farA],
  ["a node without the key", false, nearA, "NodeAdd", none, host()],
  ["any node, for anti-affinity", true, farA, "NodeAdd", none, host()],
  ["a node, when others avoid it", false, plain, "NodeAdd", none, zone("a")],
  ["a node that gains the key", true, nearA, "NodeLabel", host(), zone("a")],
  ["a node that gains the key, for anti-affinity", false, farA, "NodeLabel", host(), zone("a")],
  ["a node that loses the key, for anti-affinity", true, farA, "NodeLabel", zone("a"), host()],
  ["any taint", true, nearA, "NodeTaint", host(), tainted("t")],
]);

const spread = (more: object = {}): corev1.Pod =>
  pod({ spec: { topologySpreadConstraints: [{ ...term("a"), maxSkew: 1, whenUnsatisfiable: "DoNotSchedule", ...more }] } });
check("PodTopologySpread", [
  ["a selected pod", true, spread(), "AssignedPodAdd", none, app("a")],
  ["a pod of another namespace", false, spread(), "AssignedPodAdd", none, app("a", "far")],
  ["the end of an unselected pod", false, spread(), "PodDelete", app("b")],
  ["a pod that leaves the selection", true, spread(), "PodLabel", app("a"), app("b")],
  ["its toleration", false, spread(), "PodToleration", plain, plain],
  ["its toleration, if taints are honoured", true, spread({ nodeTaintsPolicy: "Honor" }), "PodToleration", plain, plain],
  ["a node without the key", false, spread(), "NodeAdd", none, host()],
  ["the end of a node with the key", true, spread(), "NodeDelete", zone("a")],
  ["another zone", true, spread(), "NodeLabel", zone("a"), zone("b")],
  ["another label", false, spread(), "NodeLabel", zone("a"), host({ labels: { zone: "a", x: "y" } })],
  ["a taint on a node without the key", false, spread(), "NodeTaint", tainted("t"), host()],
]);

const port = (hostPort: number): corev1.Pod => pod({ ports: [{ containerPort: 1, hostPort }] });
check("NodePorts", [
  ["the end of a pod with its port", true, port(80), "PodDelete", port(80)],
  ["the end of a pod with another port", false, port(80), "PodDelete", port(81)],
]);

const choosy = pod({ spec: { nodeSelector: { zone: "a" } } });
check("NodeAffinity", [
  ["a node that comes to match", true, choosy, "NodeLabel", host(), zone("a")],
  ["a node that matched already", false, choosy, "NodeLabel", zone("a"), zone("a")],
  ["a node that does not match", false, choosy, "NodeAdd", none, zone("b")],
]);

const tolerant = pod({ spec: { tolerations: [{ operator: "Exists" }] } });
check("TaintToleration", [
  ["the end of a taint", true, plain, "NodeTaint", tainted("t"), host()],
  ["a node that it tolerated already", false, tolerant, "NodeTaint", tainted("t"), host()],
  ["its toleration", true, tolerant, "PodToleration", plain, tolerant],
  ["another's toleration", false, plain, "PodToleration", other(), other()],
]);
check("NodeUnschedulable", [
  ["an uncordoned node", true, plain, "NodeTaint", host({ unschedulable: true }), host()],
  ["the end of a taint", false, plain, "NodeTaint", tainted("t"), host()],
  ["its toleration of cordons", true, tolerant, "PodToleration", plain, tolerant],
  ["another toleration of its own", false, plain, "PodToleration", plain, plain],
]);

const asks = (requests: Record<string, string>): corev1.Pod => pod({ requests });
const offers = (allocatable: Record<string, string>): corev1.Node => host({ allocatable });
const [busy, gpu] = [asks({ cpu: "1" }), asks({ "example.com/gpu": "1" })];
const gpuClass = { spec: { extendedResourceName: "example.com/gpu" } };
check("NodeResourcesFit", [
  ["more CPU", true, busy, "NodeAllocatable", host(), offers({ cpu: "2" })],
  ["more memory", false, busy, "NodeAllocatable", host(), offers({ memory: "2Gi" })],
  ["more pods", true, busy, "NodeAllocatable", host(), offers({ pods: "20" })],
  ["a node without its resource", false, asks({ "example.com/snow": "1" }), "NodeAdd", none, host()],
  ["a node that may have devices", true, gpu, "NodeAdd", none, host()],
  ["a pod with less CPU", true, busy, "PodScaleDown", other({ requests: { cpu: "1" } }), other()],
  ["a pod with less memory", false, busy, "PodScaleDown", other({ requests: { memory: "1" } }), other()],
  ["a class for its resource", true, gpu, "DeviceClass", none, gpuClass],
  ["a class that keeps its resource", false, gpu, "DeviceClass", gpuClass, gpuClass],
]);

const mounts = (volume: object, namespace = "default"): corev1.Pod => pod({ namespace, spec: { volumes: [{ name: "v", ...volume }] } });
const [claiming, ephemeral] = [mounts({ persistentVolumeClaim: { claimName: "data" } }), mounts({ ephemeral: {} })];
const tracking = named("d", { spec: { storageCapacity: true } });
check("VolumeBinding", [
  ["its claim", true, claiming, "PersistentVolumeClaim", named("data"), named("data")],
  ["its ephemeral claim", true, ephemeral, "PersistentVolumeClaim", none, named("p-v")],
  ["another claim", false, claiming, "PersistentVolumeClaim", none, named("x")],
  ["a class with the same topologies", false, claiming, "StorageClass", {}, {}],
  ["more capacity", true, claiming, "CSIStorageCapacity", { capacity: "1Gi" }, { capacity: "2Gi" }],
  [
    "more capacity with the same largest volume",
    false,
    claiming,
    "CSIStorageCapacity",
    { capacity: "1Gi" },
    { capacity: "2Gi", maximumVolumeSize: "1Gi" },
  ],
  ["a driver that stops tracking capacity", false, claiming, "CSIDriver", tracking, named("d")],
  ["the same, with an inline volume", true, mounts({ csi: { driver: "d" } }), "CSIDriver", tracking, named("d")],
  ["an updated CSINode", false, claiming, "CSINode", {}, {}],
]);
const inZone = (value: string): object => ({ metadata: { labels: { "topology.kubernetes.io/zone": value } } });
check("VolumeZone", [
  ["a volume in other zones", true, claiming, "PersistentVolume", inZone("a"), inZone("a__b")],
  ["a volume in the same zones", false, claiming, "PersistentVolume", inZone("b__a"), inZone("a__b")],
  ["a class that binds at once", false, claiming, "StorageClass", none, { volumeBindingMode: "Immediate" }],
]);
const disk = { iscsi: { iqn: "disk" } };
check("VolumeRestrictions", [
  ["the end of a pod with its claim", true, claiming, "PodDelete", claiming],
  ["the end of a pod with its disk", true, mounts(disk), "PodDelete", mounts(disk)],
  ["the same in another namespace", false, mounts(disk), "PodDelete", mounts(disk, "far")],
  ["its new claim", true, claiming, "PersistentVolumeClaim", none, named("data")],
  ["its updated claim", false, claiming, "PersistentVolumeClaim", named("data"), named("data")],
]);
const limit = (count?: number): object => ({ spec: { drivers: [{ name: "d", allocatable: { count } }] } });
check("NodeVolumeLimits", [
  ["a higher limit", true, claiming, "CSINode", limit(1), limit(2)],
  ["the end of the limit", false, claiming, "CSINode", limit(1), limit()],
  ["a node", false, claiming, "NodeAdd", none, host()],
  ["the end of a pod with a claim", true, claiming, "PodDelete", ephemeral],
  ["the end of a pod without one", false, claiming, "PodDelete", plain],
  ["a detached volume", true, claiming, "VolumeAttachmentDelete", {}],
  ["the same, with only ephemeral claims", false, ephemeral, "VolumeAttachmentDelete", {}],
]);

const wants = (name: string): corev1.Pod => pod({ spec: { resourceClaims: [{ name: "c", resourceClaimName: name }] } });
const allocated = (name: string): object => named(name, { status: { allocation: {} } });
check("DynamicResources", [
  ["the status of its claim", true, wants("mine"), "ResourceClaim", named("mine"), allocated("mine")],
  ["another change of its claim", false, wants("mine"), "ResourceClaim", named("mine"), named("mine")],
  ["another's allocation", false, wants("mine"), "ResourceClaim", named("x"), allocated("x")],
  ["another's deallocation", true, wants("mine"), "ResourceClaim", allocated("x"), named("x")],
  ["the same, while its claim is missing", false, wants("gone"), "ResourceClaim", allocated("x"), named("x")],
  ["its generated claims", true, wants("mine"), "PodClaims", plain, plain],
]);

it.each([
  ["a cordon", host(), host({ unschedulable: true }), []],
  ["an uncordon", host({ unschedulable: true }), host(), ["NodeTaint"]],
  ["an image", host(), host({ images: { a: 1 } }), []],
  ["a label", host(), zone("a"), ["NodeLabel"]],
])("raises the events of a node for %s", (_what, before, after, events) => {
  expect(nodeEvents(before, after)).toEqual(events);
});

it.each([
  ["larger requests", plain, busy, ["Other"]],
  ["smaller requests and a toleration", busy, tolerant, ["PodScaleDown", "PodToleration"]],
  ["labels in another order", pod({ labels: { a: "", b: "" } }), pod({ labels: { b: "", a: "" } }), ["Other"]],
])("raises the events of a pod for %s", (_what, before, after, events) => {
  expect(podEvents(before, after)).toEqual(events);
});
