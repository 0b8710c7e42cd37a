import type { corev1 } from "@lenj/proto/k8s";
import { chooseCPUs, formatCPUSet, type LogicalCPU, parseCPUSet } from "./cpu-set.js";
import { assignExclusiveCPUs, type CPUAssignments, cpusOf } from "./exclusive-cpus.js";

/** Two sockets of two cores with two threads each; threads of a core are 0 and 4, 1 and 5, ... */
const all: LogicalCPU[] = Array.from({ length: 8 }, (_, id) => ({ id, core: id % 4, socket: id % 4 < 2 ? 0 : 1 }));
const machine = { all, reserved: new Set([0]) };

const container = (name: string, cpu: string, memory = "1Gi"): corev1.Container => ({
  name,
  resources: { requests: { cpu, memory }, limits: { cpu, memory } },
});
const pod = (uid: string, containers: corev1.Container[], initContainers: corev1.Container[] = []): corev1.Pod => ({
  metadata: { uid },
  spec: { containers, initContainers },
});

describe("chooseProcessors()", () => {
  const choose = (count: number, free = "0-7"): string | undefined => {
    const chosen = chooseCPUs(all, new Set(parseCPUSet(free)), count);
    return chosen && formatCPUSet(chosen);
  };

  it("keeps what belongs together: sockets, cores, then threads of cores that are split already", () => {
    expect([choose(4), choose(2), choose(6)]).toEqual(["0-1,4-5", "0,4", "0-2,4-6"]);
    expect(choose(1, "0-3,5-7")).toBe("0");
    expect(choose(3, "1-7")).toBe("1,4-5");
    expect(choose(8, "1-7")).toBeUndefined();
  });
});

describe("assignProcessors()", () => {
  it("gives whole processors to Guaranteed pods only, and never a reserved one", () => {
    expect(assignExclusiveCPUs(pod("a", [container("x", "2"), container("y", "1500m")]), {}, machine)).toEqual({ x: [1, 5] });
    const burstable = pod("b", [{ name: "x", resources: { requests: { cpu: "2" } } }]);
    expect(assignExclusiveCPUs(burstable, {}, machine)).toEqual({});
    const resources = container("x", "2").resources ?? {};
    expect(assignExclusiveCPUs({ spec: { resources, containers: [container("x", "2")] } }, {}, machine)).toEqual({});
    expect(assignExclusiveCPUs(pod("c", [container("x", "8")]), {}, machine)).toBe(
      "Allocate failed due to not enough cpus available to satisfy request: requested=8, available=7, which is unexpected",
    );
  });

  it("lets init containers use what their pod has", () => {
    expect(assignExclusiveCPUs(pod("a", [container("x", "2")], [container("i", "1"), container("j", "3")]), {}, machine)).toEqual({
      x: [1, 5],
      i: [1],
      j: [1, 5, 4],
    });
  });

  it("leaves the rest to all others", () => {
    const assignments: CPUAssignments = { a: { x: [1, 5] } };
    expect(cpusOf(pod("a", []), "x", all, assignments)).toBe("1,5");
    expect(cpusOf(pod("b", []), "x", all, assignments)).toBe("0,2-4,6-7");
  });
});
