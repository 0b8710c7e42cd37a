import type { corev1 } from "@lenj/proto/k8s";
import { assignMemory, hostMemory, type MemoryAssignments } from "./memory-nodes.js";

const gi = 2 ** 30;
const nodes = [0, 1, 2, 3].map((id) => ({ id, totalBytes: 10 * gi, reservedBytes: id === 0 ? gi : 0 }));

const container = (name: string, memory: string, restartPolicy?: "Always"): corev1.Container => ({
  name,
  resources: { requests: { cpu: "1", memory }, limits: { cpu: "1", memory } },
  ...(restartPolicy && { restartPolicy }),
});
const pod = (uid: string, containers: corev1.Container[], initContainers: corev1.Container[] = []): corev1.Pod => ({
  metadata: { uid },
  spec: { containers, initContainers },
});
/** "x: 0-1 12Gi": container, nodes, amount. */
const shown = (given: ReturnType<typeof assignMemory>): string[] =>
  typeof given === "string"
    ? [given]
    : Object.entries(given).map(
        ([name, blocks]) => `${name}: ${blocks.map((one) => `${one.numaAffinity.join("+")} ${one.size / gi}Gi`).join()}`,
      );

describe("assignMemory()", () => {
  it("takes one memory node where one holds it, and else as few as do", () => {
    expect(shown(assignMemory(pod("a", [container("x", "9Gi"), container("y", "9Gi")]), {}, nodes))).toEqual(["x: 0 9Gi", "y: 1 9Gi"]);
    expect(shown(assignMemory(pod("b", [container("x", "10Gi"), container("y", "12Gi")]), {}, nodes))).toEqual([
      "x: 1 10Gi",
      "y: 0+2 12Gi",
    ]);
  });

  it("never has a node serve both containers of its own and a group", () => {
    const assignments: MemoryAssignments = {
      alone: { x: [{ numaAffinity: [0], type: "memory", size: gi }] },
      group: { x: [{ numaAffinity: [1, 2], type: "memory", size: 12 * gi }] },
    };
    expect(shown(assignMemory(pod("a", [container("x", "1Gi")]), assignments, nodes))).toEqual(["x: 0 1Gi"]);
    expect(shown(assignMemory(pod("b", [container("x", "9Gi")]), assignments, nodes))).toEqual(["x: 3 9Gi"]);
    expect(shown(assignMemory(pod("c", [container("x", "8Gi"), container("y", "9Gi")]), assignments, nodes.slice(0, 3)))).toEqual([
      "Allocate failed due to [memorymanager] failed to get the default NUMA affinity, no NUMA nodes with enough memory is available, which is unexpected",
    ]);
  });

  it("lets containers use what the pod's finished init containers had, but not what its sidecars have", () => {
    const one = pod("a", [container("x", "6Gi")], [container("i", "5Gi"), container("s", "1Gi", "Always"), container("j", "8Gi")]);
    expect(shown(assignMemory(one, {}, nodes.slice(0, 1)))).toEqual(["i: 0 0Gi", "s: 0 1Gi", "j: 0 2Gi", "x: 0 6Gi"]);
  });

  it("leaves all pods alone that are not Guaranteed by their containers", () => {
    expect(assignMemory(pod("a", [{ name: "x", resources: { requests: { memory: "1Gi" } } }]), {}, nodes)).toEqual({});
    const amounts = { cpu: "1", memory: "1Gi" };
    expect(assignMemory({ spec: { containers: [{ name: "x" }], resources: { requests: amounts, limits: amounts } } }, {}, nodes)).toEqual(
      {},
    );
  });
});

it("counts what is left of each node as upstream's state file does", () => {
  const machine = hostMemory(nodes.slice(0, 2), { a: { x: [{ numaAffinity: [0, 1], type: "memory", size: 12 * gi }] } });
  expect(machine["0"]).toEqual({
    numberOfAssignments: 1,
    memoryMap: { memory: { total: 10 * gi, systemReserved: gi, allocatable: 9 * gi, reserved: 9 * gi, free: 0 } },
    cells: [0, 1],
  });
  expect(machine["1"]?.memoryMap.memory).toMatchObject({ reserved: 3 * gi, free: 7 * gi });
});
