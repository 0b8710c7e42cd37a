import type { corev1 } from "@lenj/proto/k8s";
import { swapLimitBytes } from "./swap.js";

const node = { memoryBytes: 8 * 2 ** 30, swapBytes: 4 * 2 ** 30 };
const swap = (resources: corev1.ResourceRequirements, spec: Partial<corev1.PodSpec> = {}): number => {
  const container = { name: "c", resources };
  return swapLimitBytes({ spec: { containers: [container], ...spec } }, container, node);
};

describe("swapLimitBytes()", () => {
  it("shares the node's swap out as its memory was requested", () => {
    expect(swap({ requests: { memory: "2Gi" } })).toBe(2 ** 30);
    expect(swap({ requests: { memory: "2Gi" }, limits: { memory: "3Gi" } })).toBe(2 ** 30);
  });

  it.each<[string, corev1.ResourceRequirements, Partial<corev1.PodSpec>?]>([
    ["requested nothing", {}],
    ["may use no more than it requested", { requests: { cpu: "1", memory: "2Gi" }, limits: { memory: "2Gi" } }],
    ["is Guaranteed", { limits: { cpu: "1", memory: "2Gi" } }],
    ["is critical", { requests: { memory: "2Gi" } }, { priority: 2_000_000_000 }],
  ])("gives none to what %s", (_what, resources, spec = {}) => expect(swap(resources, spec)).toBe(0));
});
