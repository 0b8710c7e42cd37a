import { setTimeout as sleep } from "node:timers/promises";
import { type KubeObject, resources } from "@lenj/client";
import { contract, type Probe } from "../../testing/contract.js";
import { type InProcessLab, startInProcessLab } from "./in-process-lab.js";

describe("the in-process backend", () => {
  let started: InProcessLab;
  let count = 0;

  beforeAll(async () => {
    started = await startInProcessLab({ nodes: 2 });
  }, 60_000);
  afterAll(() => started.close());

  const answersWithin = (ms: number): Promise<boolean> =>
    started.cluster.client.list(resources.namespaces, { signal: AbortSignal.timeout(ms) }).then(
      () => true,
      () => false,
    );
  const createPod = async (): Promise<{ namespace: string; name: string; createdMs: number }> => {
    const key = { namespace: "default", name: `probe-${++count}` };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: key, spec: { containers: [{ name: "web", image: "web" }] } };
    const { metadata } = await started.cluster.client.create<KubeObject>(resources.pods, pod);
    return { ...key, createdMs: Date.parse(String(metadata?.creationTimestamp)) };
  };
  const isSchedulerStuck = async (): Promise<boolean> => {
    const { namespace, name } = await createPod();
    await sleep(500);
    return !(await started.cluster.client.get(resources.pods, { namespace, name })).spec?.nodeName;
  };
  const probes: Probe[] = [
    { fault: { type: "partition", target: "apiserver-1" }, isInEffect: async () => !(await answersWithin(300)) },
    { fault: { type: "delay", target: "apiserver-1", delayMs: 400 }, isInEffect: async () => !(await answersWithin(300)) },
    {
      fault: { type: "clock-skew", target: "apiserver-1", skewMs: 3_600_000 },
      isInEffect: async () => (await createPod()).createdMs > Date.now() + 1_800_000,
    },
    { fault: { type: "throttle", target: "scheduler-1" }, isInEffect: isSchedulerStuck },
  ];

  it.each(contract)("$name", ({ run }) => run({ lab: started.lab, process: "controller-manager-1", node: "node-2", probes }), 120_000);

  it("refuses faults that would have no effect", async () => {
    const { lab } = started;
    await expect(lab.inject({ type: "partition", target: "node-1", from: "node-2" })).rejects.toThrow("its hosts talk only to apiserver-1");
    await expect(lab.inject({ type: "power-off", target: "node-1", graceful: true })).rejects.toThrow("a graceful power-off");
  });
});
