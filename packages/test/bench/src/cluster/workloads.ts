// What schedulers are given to do: upstream's scheduler_perf workloads, with as many pods as a small machine gets through.
import type { corev1 } from "@lenj/proto/k8s";

export interface Workload {
  readonly nodes: number;
  /** Placed before the clock runs: `node` says where. */
  readonly placed: readonly corev1.Pod[];
  readonly waiting: readonly corev1.Pod[];
}

const zone = "topology.kubernetes.io/zone";
const host = "kubernetes.io/hostname";
export const namespace = "bench";

export function node(position: number): corev1.Node {
  const name = `node-${position}`;
  const resources = { cpu: "4", memory: "32Gi", pods: "110" };
  return {
    metadata: { name, labels: { [host]: name, [zone]: `zone-${position % 3}` } },
    status: { capacity: resources, allocatable: resources, conditions: [{ type: "Ready", status: "True" }] },
  };
}

const list = (count: number, make: (position: number) => corev1.Pod): corev1.Pod[] => Array.from({ length: count }, (_, n) => make(n));

function pod(name: string, cpu = "100m", labels: Record<string, string> = {}, spec: Partial<corev1.PodSpec> = {}): corev1.Pod {
  const resources = { requests: { cpu, memory: "500Mi" }, limits: { cpu, memory: "500Mi" } };
  return {
    metadata: { name, namespace, labels },
    spec: { containers: [{ name: "pause", image: "pause", resources }], terminationGracePeriodSeconds: 0, ...spec },
  };
}

const blue = { color: "blue" };
const term = (topologyKey: string): corev1.PodAffinityTerm => ({ topologyKey, labelSelector: { matchLabels: blue } });
const near = { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term(zone)] } } };
const far = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term(host)] } } };
const spread: Partial<corev1.PodSpec> = {
  topologySpreadConstraints: [{ maxSkew: 5, topologyKey: zone, whenUnsatisfiable: "DoNotSchedule", labelSelector: { matchLabels: blue } }],
};

function on(position: number, made: corev1.Pod): corev1.Pod {
  return { ...made, spec: { containers: [], ...made.spec, nodeName: `node-${position}` } };
}

export const workloads: Readonly<Record<string, (nodes: number, pods: number) => Workload>> = {
  basic: (nodes, pods) => ({ nodes, placed: [], waiting: list(pods, (n) => pod(`basic-${n}`)) }),
  affinity: (nodes, pods) => ({
    nodes,
    placed: list(pods, (n) => on(n % nodes, pod(`old-${n}`, "100m", blue, near))),
    waiting: list(pods, (n) => pod(`near-${n}`, "100m", blue, near)),
  }),
  "anti-affinity": (nodes, pods) => ({
    nodes,
    placed: list(Math.min(pods, nodes / 5), (n) => on(n, pod(`old-${n}`, "100m", blue, far))),
    waiting: list(Math.min(pods, nodes / 2), (n) => pod(`far-${n}`, "100m", blue, far)),
  }),
  spread: (nodes, pods) => ({
    nodes,
    placed: list(pods, (n) => on(n % nodes, pod(`old-${n}`))),
    waiting: list(pods, (n) => pod(`spread-${n}`, "100m", blue, spread)),
  }),
  // Every node is full of less important pods.
  preemption: (nodes, pods) => ({
    nodes,
    placed: list(nodes * 4, (n) => on(n % nodes, pod(`old-${n}`, "900m"))),
    waiting: list(pods, (n) => pod(`urgent-${n}`, "3", {}, { priority: 10 })),
  }),
};
