// Uses CPU time and memory in a container's cgroups, so that they count against its limits and show in its metrics.
import { existsSync, readFileSync } from "node:fs";
import { assembleStressor, stressorReports, type Workload } from "@lenj/syscalls/faults";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { LabError } from "../../../../api/errors.js";
import type { PodInjector } from "./pod-faults.js";
import { confirm } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

const cpusMax = 256;

export const stress: PodInjector<"stress"> = {
  check({ cpus = 0 }) {
    if (cpus > cpusMax) throw new LabError("INVALID_ARGUMENT", `Invalid stress fault: cpu must be at most ${cpusMax}`);
  },
  async start({ cpus = 0, loadPercent = 100, memoryBytes, container: names }, pod, undo) {
    // Memory comes last: it may get the container killed.
    const workloads: Workload[] = [
      ...Array.from({ length: cpus }, () => ({ loadPercent })),
      ...(memoryBytes === undefined ? [] : [{ memoryBytes }]),
    ];
    const workers: Undo[] = [];
    undo.add(() => Promise.all(workers.map((worker) => worker.run())));
    undo.endsWhen(() => workers.every(({ isOver }) => isOver));
    for (const container of await pod.requireContainers(names ?? pod.firstContainer))
      for (const workload of workloads) {
        const worker = new Undo();
        workers.push(worker);
        await startWorker(pod, container, workload, worker);
      }
  },
};

async function startWorker(pod: RunningPod, { id, name, main }: RunningContainer, workload: Workload, undo: Undo): Promise<void> {
  const cgroupFiles = [...readFileSync(`${main.directory}/cgroup`, "utf8").matchAll(/^\d+:([^:]*):(.*)$/gm)]
    .map(([, hierarchy, path]) => `/sys/fs/cgroup/${hierarchy}${path}/cgroup.procs`)
    .filter((file) => file.includes(id) && existsSync(file));
  if (cgroupFiles.length === 0) throw new Error("this lab has no cgroups. See `lenj doctor`.");
  const place = { cgroupFiles, pidNamespace: `${pod.node}/ns/pid`, containerPid: main.pids()[0] ?? 0 };
  const child = spawnProgram(assembleStressor(architecture(), place, workload), { hasInput: true });
  undo.watch(child, () => child.stdin?.end());
  let reports = "";
  child.stdout?.on("data", (chunk: Buffer) => (reports += chunk));
  await confirm("the stress to begin", () => reports.includes(stressorReports.working) || child.stdout?.readableEnded === true);
  // A worker that joined and then vanished has met the OOM killer, which is an effect of the fault.
  if (!reports.includes(stressorReports.joined)) throw new Error(`cannot join the cgroups of container ${name}`);
  if (reports.includes(stressorReports.failed)) throw new Error("the host cannot allocate that much memory");
}
