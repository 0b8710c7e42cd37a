import type { corev1 } from "@lenj/proto/k8s";
import { container, exited, pod, record, runtimeState, sandbox } from "../../testing/pod-fixtures.js";
import { isResized, isResizing, planResize, restartsToResize, withApplied } from "./resize.js";

const guaranteed = (cpu: string, memory: string): corev1.ResourceRequirements => ({ limits: { cpu, memory }, requests: { cpu, memory } });
const wanted = pod({
  containers: [
    container("a", { resources: guaranteed("30m", "60Mi") }),
    container("b", { resources: guaranteed("10m", "20Mi") }),
    container("c", { resources: guaranteed("20m", "40Mi") }),
  ],
});
const applied = new Map(["a", "b", "c"].map((name) => [name, guaranteed("20m", "40Mi")]));
const running = runtimeState([sandbox()], [record("a"), record("b"), record("c")]);

describe("resizing a pod in place", () => {
  it("updates the containers that change, those that give back memory first", () => {
    expect(planResize(wanted, running, applied).map((step) => step.container.name)).toEqual(["b", "a"]);
  });

  it("does nothing for the same amounts in other words, or for containers that do not run", () => {
    const same = pod({ containers: [container("a", { resources: guaranteed("0.02", "40960Ki") })] });
    expect(isResized(same, applied)).toBe(false);
    expect(planResize(wanted, runtimeState([sandbox()], [exited("a", 1)]), applied)).toEqual([]);
  });

  it("starts the container again only where its policy wants that for what changed", () => {
    const policy: corev1.ContainerResizePolicy[] = [{ resourceName: "memory", restartPolicy: "RestartContainer" }];
    const resized = (resources: corev1.ResourceRequirements): boolean =>
      restartsToResize(container("a", { resources, resizePolicy: policy }), applied);
    expect(resized(guaranteed("30m", "40Mi"))).toBe(false);
    expect(resized(guaranteed("20m", "60Mi"))).toBe(true);
  });

  it("is under way until every running container has what it asks for", () => {
    expect(isResizing(wanted, running, applied)).toBe(true);
    expect(isResizing(wanted, runtimeState([sandbox()], [exited("a", 1)]), applied)).toBe(false);
    expect(isResizing(withApplied(wanted, applied), running, applied)).toBe(false);
  });

  it("runs on with what it has while there is no room", () => {
    expect(isResized(withApplied(wanted, applied), applied)).toBe(false);
  });
});
