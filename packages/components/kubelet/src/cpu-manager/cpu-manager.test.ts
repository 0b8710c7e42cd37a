import { silentLogger, TaskGroup } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { emptyRuntimeState } from "../cri/core/runtime-state.js";
import type { CPUAssignments } from "./core/exclusive-cpus.js";
import { CPUManager } from "./cpu-manager.js";

const processors = [0, 1, 2, 3].map((id) => ({ id, core: id, socket: 0 }));
const pod = (uid: string, cpu?: string): corev1.Pod => {
  const amounts = cpu === undefined ? {} : { cpu, memory: "1Gi" };
  return { metadata: { uid }, spec: { containers: [{ name: "c", resources: { requests: amounts, limits: amounts } }] } };
};

it("keeps all others off the processors of a Guaranteed pod, for as long as it is there and across a restart", async () => {
  const clock = new ManualClock();
  const running: corev1.Pod[] = [pod("shares")];
  const told = new Map<string, string>();
  let kept: CPUAssignments = {};
  const store = { read: () => kept, write: (assignments: CPUAssignments) => void (kept = assignments) };
  const runtimeOf = (uid: string) =>
    ({ ...emptyRuntimeState(uid, "default", uid), containers: [{ id: `c-${uid}`, name: "c", state: "running" }] }) as unknown as ReturnType<
      typeof emptyRuntimeState
    >;
  const cri = {
    updateContainerResources: (id: string, { cpusetCpus = "" }: { cpusetCpus?: string }) => Promise.resolve(void told.set(id, cpusetCpus)),
  };
  const create = (): CPUManager =>
    new CPUManager(
      { cpus: processors, reserved: 1, store, reconcileMs: 10_000 },
      { cri, clock, logger: silentLogger, pods: () => running, unmet: () => [], runtimeOf },
    );
  const manager = create();
  const tasks = new TaskGroup();
  const settle = async (): Promise<void> => {
    for (let n = 0; n < 5; n++) await new Promise((resolve) => setImmediate(resolve));
  };
  manager.start(tasks);
  await settle();
  expect([...told]).toEqual([["c-shares", "0-3"]]);

  const alone = pod("alone", "2");
  expect(manager.admit(alone, running)).toBeUndefined();
  running.push(alone);
  await settle();
  expect(Object.fromEntries(told)).toEqual({ "c-shares": "0,3", "c-alone": "1-2" });
  expect(create().cpusOf(alone, "c")).toBe("1-2");
  expect(manager.admit(pod("greedy", "2"), running)).toMatch("requested=2, available=1");

  running.pop();
  clock.advance(10_000);
  await settle();
  expect(told.get("c-shares")).toBe("0-3");
  expect(kept).toEqual({});
  await tasks.close();
});
