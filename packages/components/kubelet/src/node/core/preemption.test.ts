import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../../testing/pod-fixtures.js";
import { type AdmitInput, resizeProblem } from "./admit.js";
import { admitOrPreempt } from "./preemption.js";

const asking = (cpu: string, more: Partial<corev1.PodSpec> = {}): corev1.Pod =>
  pod({ containers: [container("app", { resources: { requests: { cpu } } })], ...more }, { name: cpu });
const onNode = (wanted: corev1.Pod, others: corev1.Pod[] = []): AdmitInput => ({
  pod: wanted,
  others,
  node: { metadata: { name: "n1" } },
  allocatable: { cpu: 1000 },
  maxPods: 10,
  memoryPressure: false,
  diskPressure: false,
});
const critical = { priority: 2_000_000_000 };

it("preempts the smallest single pod that frees enough, rather than several", () => {
  const others = ["100m", "150m", "250m", "500m"].map((cpu) => asking(cpu));
  expect(admitOrPreempt(onNode(asking("200m", critical), others))).toEqual({ verdict: undefined, victims: [others[2]] });
});

it("says what preemption cannot free, unless the pod does not belong on the node", () => {
  expect(admitOrPreempt(onNode(asking("2", critical))).verdict).toEqual({
    reason: "UnexpectedAdmissionError",
    message: expect.stringContaining("no set of running pods found to reclaim resources: [(res: cpu, q: 1000), ]"),
  });
  expect(admitOrPreempt(onNode(asking("2", { ...critical, nodeSelector: { disk: "ssd" } }))).verdict?.reason).toBe("NodeAffinity");
});

it("defers a resize that the node would not admit as a new pod", () => {
  expect(resizeProblem({ ...onNode(asking("200m")), diskPressure: true }, asking("100m"))?.reason).toBe("Deferred");
  expect(resizeProblem(onNode(asking("200m", { nodeSelector: { disk: "ssd" } })), asking("100m"))?.reason).toBe("Deferred");
});

it("cannot resize the memory of a container that swaps, unless it restarts for that", () => {
  const reason = (swapBytes: number, more: Partial<corev1.Container> = {}): string | undefined => {
    const sized = (memory: string): corev1.Pod => pod({ containers: [container("app", { resources: { requests: { memory } }, ...more })] });
    return resizeProblem({ ...onNode(sized("1Mi")), swap: { memoryBytes: 2 ** 30, swapBytes } }, sized("2Mi"))?.reason;
  };
  expect(reason(2 ** 30)).toBe("Infeasible");
  expect(reason(0)).toBeUndefined();
  expect(reason(2 ** 30, { resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }] })).toBeUndefined();
});

it("names the first reason to refuse a pod: pressure, a sysctl, the OS, resources, then placement", () => {
  const faults: Partial<corev1.PodSpec>[] = [
    { securityContext: { sysctls: [{ name: "kernel.msgmax", value: "1" }] } },
    { os: { name: "windows" } },
    { nodeSelector: { disk: "ssd" } },
  ];
  const from = (first: number): AdmitInput => onNode(asking("2", Object.assign({}, ...faults.slice(first))));
  const reasons = [{ ...from(0), diskPressure: true }, from(0), from(1), from(2)].map((input) => admitOrPreempt(input).verdict?.reason);
  expect(reasons).toEqual(["Evicted", "SysctlForbidden", "PodOSNotSupported", "OutOfcpu"]);
});
