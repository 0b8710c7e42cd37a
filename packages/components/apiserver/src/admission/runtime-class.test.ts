import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { testWrite } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { runtimeClass } from "./runtime-class.js";

const pod = (spec: Partial<corev1.PodSpec>): KubeObject & corev1.Pod => ({
  metadata: { name: "p", namespace: "ns" },
  spec: { containers: [{ name: "c" }], ...spec },
});

describe("RuntimeClass", () => {
  const reader = new MemoryReader();
  const overhead = { podFixed: { cpu: "10m", memory: "1Mi" } };
  const scheduling = { nodeSelector: { sandboxed: "yes" }, tolerations: [{ key: "sandbox", operator: "Exists" }] };
  const classes = { group: "node.k8s.io", resource: "runtimeclasses" };
  reader.put(classes, { metadata: { name: "heavy" }, handler: "h", overhead, scheduling } as KubeObject);
  const plugin = runtimeClass({ reader, enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } });

  const admit = async ({ object }: { object: KubeObject }): Promise<unknown> => {
    await plugin.admit?.(testWrite({ of: "/pods", object }));
    return object;
  };
  const validate = async ({ object }: { object: KubeObject }): Promise<void> => plugin.validate?.(testWrite({ of: "/pods", object }));

  it("gives the pod the overhead, selector and tolerations of its class", async () => {
    const tolerations = [{ key: "sandbox", operator: "Equal", value: "a", effect: "NoSchedule" }] as corev1.Toleration[];
    const object = pod({ runtimeClassName: "heavy", nodeSelector: { disk: "ssd" }, tolerations });
    await admit({ object });
    expect(object.spec).toMatchObject({
      overhead: overhead.podFixed,
      nodeSelector: { disk: "ssd", sandboxed: "yes" },
      tolerations: scheduling.tolerations,
    });
    await expect(validate({ object })).resolves.toBeUndefined();
  });

  it("merges a pod's own tolerations, where only an explicit Equal is covered", async () => {
    reader.put(classes, { metadata: { name: "plain" }, handler: "h", scheduling: {} } as KubeObject);
    const [wide, narrow] = [
      { key: "a", value: "b" },
      { key: "a", value: "b", effect: "NoSchedule" },
    ];
    const object = pod({ runtimeClassName: "plain", tolerations: [wide, wide, narrow] as corev1.Toleration[] });
    await admit({ object });
    expect(object.spec?.tolerations).toEqual([wide, narrow]);
  });

  it("asks the store about a class that the cache does not know", async () => {
    reader.putStoredOnly(classes, { metadata: { name: "new" }, handler: "h" } as KubeObject);
    await expect(admit({ object: pod({ runtimeClassName: "new" }) })).resolves.toBeDefined();
  });

  it.each<[Partial<corev1.PodSpec>, string]>([
    [{ runtimeClassName: "none" }, 'pods "p" is forbidden: pod rejected: RuntimeClass "none" not found'],
    [{ runtimeClassName: "heavy", overhead: { cpu: "1" } }, "Pod's Overhead doesn't match RuntimeClass's defined Overhead"],
    [{ runtimeClassName: "heavy", nodeSelector: { sandboxed: "no" } }, "conflict: runtimeClass.scheduling.nodeSelector[sandboxed] = yes"],
  ])("refuses %j", async (spec, message) => {
    await expect(admit({ object: pod(spec) })).rejects.toThrow(message);
  });

  it("refuses an overhead without a class that has one", async () => {
    await expect(validate({ object: pod({ overhead: { cpu: "1" } }) })).rejects.toThrow(
      "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead",
    );
  });
});
