// Continues a checkpoint in a lab that has not started.
//
// R1. Faults are in effect before any time passes, so the cluster cannot recover behind their back.
// R2. Containers run before their kubelet does, so it finds them as it left them.
// R3. No object is created, so what the user has deleted stays deleted unless a component creates it.
import { delay } from "@lenj/base";
import { scopeOf } from "@lenj/faults";
import type { ActiveFault, LabService } from "@lenj/lab";
import type { APIServers } from "../api/api-servers.js";
import { startAPIServers, waitFor } from "../bring-up.js";
import type { LabProcess } from "../kernel/lab-process.js";
import type { LabCheckpoint } from "./checkpoint.js";

/** A process has listed what it watches, or a container listens. */
const startUpMs = 100;

export async function restoreCheckpoint(saved: LabCheckpoint, servers: APIServers, lab: LabService): Promise<void> {
  const { supervisor, stores, nodes } = servers;
  const isOnPod = ({ fault, endedAtMs }: ActiveFault): boolean => endedAtMs === undefined && scopeOf(fault.target) === "pod";
  const start = (processes: readonly LabProcess[]): void => {
    for (const one of processes) if (supervisor.isPoweredOn(one.host) && !one.isRunning && !one.isKeptDown) one.start();
  };
  nodes.pods.restore(saved.pods);
  for (const [index, disk] of saved.disks.entries()) stores[index]?.disk.restore(disk);
  for (const [index, { record, log }] of saved.processes.entries()) supervisor.processes[index]?.restore(record, log);
  supervisor.events.add({ code: "warning", subject: "lab", text: "continues from a checkpoint, so its processes start again" });
  for (const record of saved.faults.filter((one) => !isOnPod(one))) {
    const { type, target } = record.fault;
    if (record.endedAtMs === undefined && (type === "kill" || type === "pause")) {
      // A signal needs a process that is past the promise jobs of its start.
      start([supervisor.process(target)]);
      await delay(supervisor.own.clock, 0);
    }
    await lab.restoreFault(record);
  }
  if (JSON.stringify(supervisor.cuts) !== JSON.stringify(saved.cuts)) throw new Error("Cannot restore a partition that was partly healed");

  start(stores.map(({ process }) => process));
  await waitFor(servers, "the store to open", () => stores[saved.leader]?.member?.replica !== undefined);
  stores[saved.leader]?.member?.replica?.node.campaign();
  await startAPIServers(servers, start);
  start(supervisor.processes.filter(({ definition }) => definition.kind === "dns"));
  await delay(supervisor.own.clock, startUpMs);
  nodes.pods.resumeContainers();
  await delay(supervisor.own.clock, startUpMs);
  for (const record of saved.faults.filter(isOnPod)) await lab.restoreFault(record);
  start(supervisor.processes);
  await delay(supervisor.own.clock, startUpMs);
}
