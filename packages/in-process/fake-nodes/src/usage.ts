// What a fake node and its pods use, in the form in which a real kubelet measures it.
//
// U1. No CPU counter and no working set is zero: metrics-server discards such samples as incomplete.
// U2. The node's CPU counter never decreases, because collectors derive rates from it.
import type { ContainerUsage, CPUUsage, MemoryUsage, NodeFacts, NodeUsage, PodUsage } from "@lenj/kubelet";
import type { Usage } from "./behaviour.js";
import type { MemoryRuntime } from "./memory-runtime.js";

export interface FakeUsage {
  readonly node: NodeUsage;
  readonly pods: readonly PodUsage[];
}

/** U1. Both are too small to show in `kubectl top`. */
const startNanoSeconds = 1_000_000;
const idleMemoryBytes = 4_096;

export function fakeUsage(
  runtime: MemoryRuntime,
  facts: Pick<NodeFacts, "hostname" | "memoryBytes" | "milliCPU">,
  { wallMs: atMs, bootedAtMs }: { readonly wallMs: number; readonly bootedAtMs: number },
): FakeUsage {
  const cpu = ({ milliCPU = 0 }: Usage, usedNanoSeconds: number): CPUUsage => ({
    atMs,
    nanoCores: milliCPU * 1e6,
    totalNanoSeconds: startNanoSeconds + Math.round(usedNanoSeconds),
  });
  const memory = ({ memoryBytes }: Usage): MemoryUsage => {
    const usageBytes = memoryBytes || idleMemoryBytes;
    return { atMs, usageBytes, workingSetBytes: usageBytes };
  };
  const pods = runtime.all().map(({ uid, name, namespace, sandboxes, containers }): PodUsage => {
    const uses = runtime.usage(uid);
    const running = containers.flatMap(({ id, image, name, state, startedAtMs }): ContainerUsage[] => {
      const used = state === "running" ? uses.get(name) : undefined;
      if (used === undefined) return [];
      const measured = { cpu: cpu(used, runtime.cpuNanoSecondsOf(id)), memory: memory(used) };
      return [{ id, image, name, startedAtMs, ...measured, group: {}, cgroup: "", limits: { milliCPU: 0, memoryBytes: 0 } }];
    });
    const total = sum([...uses.values()]);
    const usedNanoSeconds = containers.reduce((all, { id }) => all + runtime.cpuNanoSecondsOf(id), 0);
    const own = { startedAtMs: sandboxes[0]?.createdAtMs ?? atMs, cpu: cpu(total, usedNanoSeconds), memory: memory(total) };
    return { uid, name, namespace, sandboxID: sandboxes[0]?.id ?? "", cgroup: "", ...own, links: [], containers: running };
  });
  const total = sum(runtime.all().flatMap(({ uid }) => [...runtime.usage(uid).values()]));
  const node: NodeUsage = {
    name: facts.hostname,
    bootedAtMs,
    cores: facts.milliCPU / 1000,
    memoryBytes: facts.memoryBytes,
    cpu: cpu(total, runtime.cpuNanoSeconds),
    memory: { ...memory(total), availableBytes: facts.memoryBytes - (total.memoryBytes ?? 0) },
    links: [],
    defaultLink: undefined,
    fs: undefined,
    imageFs: undefined,
    processes: undefined,
  };
  return { node, pods };
}

function sum(uses: readonly Usage[]): Usage {
  return uses.reduce<{ milliCPU: number; memoryBytes: number }>(
    (total, { milliCPU = 0, memoryBytes = 0 }) => ({ milliCPU: total.milliCPU + milliCPU, memoryBytes: total.memoryBytes + memoryBytes }),
    { milliCPU: 0, memoryBytes: 0 },
  );
}
