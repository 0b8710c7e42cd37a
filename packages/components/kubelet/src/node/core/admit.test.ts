import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../../testing/pod-fixtures.js";
import { type AdmitInput, admitPod } from "./admit.js";

const admit = (wanted: corev1.Pod, more: Partial<AdmitInput> = {}): string | undefined => {
  const verdict = admitPod({
    pod: wanted,
    others: [],
    node: { metadata: { name: "n1", labels: { disk: "ssd", cores: "8" } } },
    allocatable: { cpu: 1000, memory: 2 ** 30 },
    maxPods: 2,
    memoryPressure: false,
    diskPressure: false,
    ...more,
  });
  return verdict === undefined ? undefined : `${verdict.reason}: ${verdict.message}`;
};
const cpu = (amount: string): corev1.Pod => pod({ containers: [container("app", { resources: { requests: { cpu: amount } } })] });
const ports = (hostPort: number, more: Partial<corev1.ContainerPort> = {}): corev1.Pod =>
  pod({ containers: [container("app", { ports: [{ containerPort: 80, hostPort, ...more }] })] });
const critical = pod({ priority: 2_000_000_000 });

describe("admitPod", () => {
  it.each<[string, corev1.Pod, Partial<AdmitInput>, string | undefined]>([
    ["what fits", cpu("400m"), { others: [cpu("600m")] }, undefined],
    [
      "not a pod that is labelled for another operating system",
      pod({}, { labels: { "kubernetes.io/os": "windows" } }),
      {},
      "PodOSSelectorNodeLabelDoesNotMatch: Failed to admit pod as the `kubernetes.io/os` label doesn't match node label",
    ],
    [
      "no more of an extended resource than the Node lists",
      pod({ containers: [container("app", { resources: { limits: { "example.com/dongle": "2" } } })] }),
      { node: { status: { allocatable: { "example.com/dongle": "1" } } } },
      "OutOfexample.com/dongle: Node didn't have enough resource: example.com/dongle, requested: 2, used: 0, capacity: 1",
    ],
    [
      "not what does not",
      cpu("401m"),
      { others: [cpu("600m")] },
      "OutOfcpu: Node didn't have enough resource: cpu, requested: 401, used: 600, capacity: 1000",
    ],
    [
      "no more pods than it may have",
      pod({}),
      { others: [pod({}), pod({})] },
      "OutOfpods: Node didn't have enough resource: pods, requested: 1, used: 2, capacity: 2",
    ],
    [
      "nobody for another node",
      pod({ nodeSelector: { disk: "hdd" } }),
      {},
      "NodeAffinity: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
    ],
    [
      "nobody past a NoExecute taint",
      pod({}),
      { node: { spec: { taints: [{ key: "k", effect: "NoExecute" }] } } },
      "TaintToleration: Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate",
    ],
    [
      "what only the API counts",
      pod({ containers: [container("app", { resources: { requests: { "example.com/dongle": "1" } } })] }),
      {},
      undefined,
    ],
    [
      "not what it manages and has none of",
      pod({ containers: [container("app", { resources: { requests: { "hugepages-2Mi": "2Mi" } } })] }),
      {},
      "OutOfhugepages-2Mi: Node didn't have enough resource: hugepages-2Mi, requested: 2097152, used: 0, capacity: 0",
    ],
    [
      "no unsafe kernel setting",
      pod({ securityContext: { sysctls: [{ name: "net.core.somaxconn", value: "1111" }] } }),
      {},
      'SysctlForbidden: forbidden sysctl: "net.core.somaxconn" not allowlisted',
    ],
    [
      "nobody who wants strict groups of a runtime without",
      pod({ securityContext: { supplementalGroupsPolicy: "Strict" } }),
      {},
      "SupplementalGroupsPolicyNotSupported: SupplementalGroupsPolicy=Strict is not supported in this node",
    ],
    [
      "no profile that it cannot enforce",
      pod({ containers: [container("app", { securityContext: { appArmorProfile: { type: "Localhost", localhostProfile: "p" } } })] }),
      {},
      "AppArmor: Cannot enforce AppArmor: AppArmor is not enabled on the host",
    ],
    ["a profile that it can", pod({ securityContext: { appArmorProfile: { type: "RuntimeDefault" } } }), { hasAppArmor: true }, undefined],
    ["who wants no profile", pod({ securityContext: { appArmorProfile: { type: "Unconfined" } } }), {}, undefined],
    ["past a NoSchedule taint", pod({}), { node: { spec: { taints: [{ key: "k", effect: "NoSchedule" }] } } }, undefined],
    [
      "no port twice",
      ports(80),
      { others: [ports(80)] },
      "NodePorts: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
    ],
    [
      "the port of another's sidecar",
      ports(80),
      {
        others: [pod({ initContainers: [container("proxy", { restartPolicy: "Always", ports: [{ containerPort: 80, hostPort: 80 }] })] })],
      },
      "NodePorts: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
    ],
    ["the port of another protocol", ports(80), { others: [ports(80, { protocol: "UDP" })] }, undefined],
    ["the port of another address", ports(80, { hostIP: "10.0.0.1" }), { others: [ports(80, { hostIP: "10.0.0.2" })] }, undefined],
    ["a pod for this system", pod({ os: { name: "linux" } }), {}, undefined],
    [
      "no other system",
      pod({ os: { name: "windows" } }),
      {},
      "PodOSNotSupported: Failed to admit pod as the OS field doesn't match node OS",
    ],
  ])("takes %s", (_, wanted, more, verdict) => expect(admit(wanted, more)).toBe(verdict));

  const memory = "Evicted: The node had condition: [MemoryPressure]. ";
  it.each<[string, corev1.Pod, Partial<AdmitInput>, string | undefined]>([
    ["BestEffort", pod({}), { memoryPressure: true }, memory],
    ["Burstable", cpu("1m"), { memoryPressure: true }, undefined],
    ["critical", critical, { memoryPressure: true, diskPressure: true }, undefined],
    ["any", cpu("1m"), { pidPressure: true }, "Evicted: The node had condition: [PIDPressure]. "],
    [
      "one that tolerates it",
      pod({ tolerations: [{ key: "node.kubernetes.io/memory-pressure", operator: "Exists", effect: "NoSchedule" }] }),
      { memoryPressure: true },
      undefined,
    ],
    [
      "one that tolerates another effect",
      pod({ tolerations: [{ key: "node.kubernetes.io/memory-pressure", operator: "Exists", effect: "NoExecute" }] }),
      { memoryPressure: true },
      memory,
    ],
    ["Burstable on a full disk", cpu("1m"), { diskPressure: true }, "Evicted: The node had condition: [DiskPressure]. "],
  ])("under pressure, %s", (_, wanted, more, verdict) => expect(admit(wanted, more)).toBe(verdict));
});
