// Uses CPU time, memory and the disk in a container's cgroups, so that they count against its limits and show in its metrics.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { coded } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { assembleStressor, stressorReports, type Workload } from "@lenj/syscalls/faults";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { LabError } from "../../../../api/errors.js";
import { followContainers } from "./follow-containers.js";
import type { PodInjector } from "./pod-faults.js";
import { confirm } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

const workersMax = 256;
/** The OOM killer may take a worker just before its container. */
const containerExitMsMax = 1_000;

export const stress: PodInjector<"stress"> = {
  check({ cpus = 0, diskWriters = 0, oomScoreAdj = "0" }) {
    const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid stress fault: ${reason}`);
    if (Math.max(cpus, diskWriters) > workersMax) throw invalid(`${cpus > workersMax ? "cpu" : "writers"} must be at most ${workersMax}`);
    if (!/^-?(\d{1,3}|1000)$/.test(oomScoreAdj)) throw invalid("oomScoreAdj must be a whole number from -1000 to 1000");
  },
  async start(fault, pod, undo) {
    let isKilled = false;
    undo.endsWhen(() => isKilled, "the kernel killed the stress, because the container or the node was out of memory");
    await followContainers(pod, fault.container ?? pod.firstContainer, undo, async (container, own) => {
      const workers: Undo[] = [];
      own.add(() => Promise.all(workers.map((worker) => worker.run())));
      for (const workload of workloadsOf(fault, pod, container.name)) {
        const worker = new Undo();
        workers.push(worker);
        await startWorker(pod, container, workload, worker);
      }
      let completeMs = performance.now();
      own.repeat(async () => {
        if (!workers.some(({ isOver }) => isOver)) completeMs = performance.now();
        isKilled ||= container.main.isAlive && performance.now() - completeMs > containerExitMsMax;
      });
    });
  },
};

/** Memory comes last: it may get the container killed. */
function workloadsOf(fault: Fault<"stress">, pod: RunningPod, container: string): Workload[] {
  const { cpus = 0, loadPercent = 100, diskWriters = 0, memoryBytes } = fault;
  const isLimited = pod.specsOf(container)[0]?.resources?.limits?.["memory"] !== undefined;
  // Without a limit, the kernel would look for other victims on the whole host.
  const oomScoreAdj = fault.oomScoreAdj === undefined ? undefined : Math.max(Number(fault.oomScoreAdj), isLimited ? -1_000 : 0);
  return [
    ...Array.from({ length: cpus }, () => ({ loadPercent })),
    ...Array.from({ length: diskWriters }, () => ({ writesTo: `${pod.node}/root/var/lib/kubelet/lenj-stress-${randomUUID()}` })),
    ...(memoryBytes === undefined ? [] : [{ memoryBytes, oomScoreAdj, isLimited }]),
  ];
}

async function startWorker(pod: RunningPod, { id, name, main }: RunningContainer, workload: Workload, undo: Undo): Promise<void> {
  const cgroupFiles = [...readFileSync(`${main.directory}/cgroup`, "utf8").matchAll(/^\d+:([^:]*):(.*)$/gm)]
    .map(([, hierarchy, path]) => `/sys/fs/cgroup/${hierarchy}${path}/cgroup.procs`)
    .filter((file) => file.includes(id) && existsSync(file));
  if (cgroupFiles.length === 0) throw new Error(coded("stress-needs-cgroups", "this lab has no cgroups. See `lenj doctor`."));
  const place = { cgroupFiles, pidNamespace: `${pod.node}/ns/pid`, containerPid: main.pids()[0] ?? 0 };
  const child = spawnProgram(assembleStressor(architecture(), place, workload), { hasInput: true });
  undo.watch(child, () => child.stdin?.end());
  let reports = "";
  child.stdout?.on("data", (chunk: Buffer) => (reports += chunk));
  await confirm("the stress to begin", () => reports.includes(stressorReports.working) || child.stdout?.readableEnded === true);
  // A worker that joined and then vanished has met the OOM killer, which is an effect of the fault.
  if (!reports.includes(stressorReports.joined)) throw new Error(`cannot join the cgroups of container ${name}`);
  if (reports.includes(stressorReports.failed))
    throw new Error("writesTo" in workload ? "cannot create a file on its node" : "the host cannot allocate that much memory");
}
