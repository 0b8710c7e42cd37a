// Snapshots for clients of the lab API. This runs in the lab's namespaces, so PIDs and addresses are the lab's own.
import type { ApiClient } from "@lenj/client";
import type { LabOperations } from "../../../api/lab-client.js";
import { ownProgram } from "../../../host/drivers/own-programs.js";
import { descendantsOf } from "../../../host/drivers/process-tree.js";
import { run } from "../../../host/drivers/run.js";
import { saveSnapshot, snapshotOperationsOf } from "../../../snapshots/drivers/snapshots.js";
import { readLab } from "../../../state/drivers/lab-state.js";
import { storeAddress, storePorts } from "../../../topology/addresses.js";
import type { LabPaths } from "../../../topology/config.js";
import type { BackendStatus } from "../../backend.js";

export function snapshotOperations(
  paths: LabPaths,
  client: ApiClient,
  status: () => Promise<BackendStatus>,
  flushVolumes = async (): Promise<void> => {},
): Partial<LabOperations> {
  return snapshotOperationsOf(paths, async (name) => {
    const { processes } = await status();
    const member = processes.find(({ store }) => store?.hasLeader === true);
    if (member === undefined) throw new Error("No store replica is responding with a leader. See `lenj status`.");
    const endpoint = `https://${storeAddress(Number(member.name.slice("store-".length)))}:${storePorts.client}`;
    const access = [`--cacert=${paths.pki}/etcd/ca.crt`, `--cert=${paths.pki}/etcd/client.crt`, `--key=${paths.pki}/etcd/client.key`];
    // They create and delete volumes.
    const controllers = processes.filter(({ kind }) => kind === "controller-manager" || kind === "provisioner").map(({ pid }) => pid);
    await saveSnapshot(name, {
      lab: readLab(paths.state),
      client,
      flushVolumes,
      saveStore: async (file) =>
        void (await run(process.execPath, [ownProgram("store"), "snapshot", "save", file, `--endpoints=${endpoint}`, ...access])),
      listWriters: () =>
        descendantsOf(1).flatMap(({ pid, nestedPids }) => (nestedPids.length > 0 || controllers.includes(pid) ? [pid] : [])),
    });
  });
}
