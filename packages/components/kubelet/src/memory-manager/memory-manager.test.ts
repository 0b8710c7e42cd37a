import type { corev1 } from "@lenj/proto/k8s";
import { parseReservedMemory } from "./core/reserved-memory.js";
import { MemoryManager, type MemoryState } from "./memory-manager.js";

const gi = 2 ** 30;
const machine = [0, 1].map((id) => ({ id, totalBytes: 4 * gi }));
const pod = (uid: string, memory: string): corev1.Pod => {
  const amounts = { cpu: "1", memory };
  return { metadata: { uid }, spec: { containers: [{ name: "c", resources: { requests: amounts, limits: amounts } }] } };
};

it("keeps each pod to its memory node across a restart, and gives the node to others when it is gone", () => {
  let kept: MemoryState | undefined;
  const store = { name: "state", read: () => kept, write: (state: MemoryState) => void (kept = state) };
  const create = (nodes = machine, reserved = "0:memory=1Gi"): MemoryManager =>
    new MemoryManager(nodes, parseReservedMemory(reserved), store);
  const manager = create();
  const [first, second] = [pod("first", "3Gi"), pod("second", "4Gi")];
  expect([manager.admit(first, []), manager.admit(second, [first])]).toEqual([undefined, undefined]);
  expect([manager.nodesOf(first, "c"), manager.nodesOf(second, "c")]).toEqual([[0], [1]]);

  const restarted = create();
  expect(restarted.nodesOf(second, "c")).toEqual([1]);
  expect(restarted.admit(pod("third", "1Gi"), [first, second])).toMatch("no NUMA nodes with enough memory is available");
  expect(restarted.admit(pod("third", "1Gi"), [second])).toBeUndefined();
  expect(Object.keys(kept?.entries ?? {})).toEqual(["second", "third"]);

  expect(() => create(machine, "0:memory=2Gi")).toThrow("please drain node and remove policy state file state");
  expect(() => create(machine, "2:memory=1Gi")).toThrow("references a NUMA node 2 that does not exist on this machine: it has 0,1");
  restarted.admit(pod("shares", "0"), []);
  expect(create(machine, "0:memory=2Gi").nodesOf(second, "c")).toBeUndefined();
});
