// What starts, stops, saves and joins labs.
export { planComposeFile } from "../backends/compose/compose-file.js";
export { ContainerEngine } from "../backends/compose/drivers/engine.js";
export { FaultFile } from "../backends/compose/drivers/fault-file.js";
export { rewindContainers } from "../backends/compose/drivers/snapshots.js";
export { pullHandlers } from "../backends/namespaces/drivers/helper-service.js";
export { startMachineHelper } from "../backends/namespaces/drivers/host-helper.js";
export {
  findNodeInit,
  insideNetwork,
  insideNode,
  isRoot,
  listenLocally,
  removeNamespaces,
  startNamespaces,
} from "../backends/namespaces/drivers/lab-namespaces.js";
export { fabricProcesses } from "../backends/namespaces/drivers/supervisor.js";
export { writeResolvConf } from "../backends/namespaces/network/drivers/lab-resolver.js";
export { closeOutside, observeEgress, openOutside } from "../backends/namespaces/network/drivers/outside.js";
export { openMapping } from "../backends/namespaces/network/drivers/port-mappings.js";
export { probeControllers } from "../backends/namespaces/nodes/drivers/cgroups.js";
export { checkMounts } from "../backends/namespaces/nodes/drivers/node-mounts.js";
export { unfitFileSystemAt } from "../backends/namespaces/nodes/drivers/runtime-storage.js";
export { agentEnvironment } from "../backends/process/drivers/agent-protocol.js";
export type { NamedListener } from "../backends/supervision/drivers/hand-over.js";
export { handOver } from "../backends/supervision/drivers/hand-over.js";
export { logFileOf } from "../backends/supervision/drivers/lab-supervisor.js";
export { clusterInfoKey, formatToken, hashOfAuthority, isSigned, parseToken } from "../remote-hosts/discovery.js";
export { createLink } from "../remote-hosts/drivers/controller.js";
export { discoverLab } from "../remote-hosts/drivers/discover.js";
export { addressTowards, becomeNode, type Enrolment, remainNode, requestLink, writeIdentity } from "../remote-hosts/drivers/enrol.js";
export { startJoinHelper } from "../remote-hosts/drivers/join-helper.js";
export { clusterInfo, joinRules, tokenSecret } from "../remote-hosts/join-objects.js";
export { linkDevice } from "../remote-hosts/link.js";
export { NetworkClient } from "../shared-network/drivers/client.js";
export { connectClusters, startOnSharedNetwork } from "../shared-network/drivers/clusters.js";
export { FileBaseline } from "../snapshots/drivers/file-baseline.js";
export { forkState } from "../snapshots/drivers/fork.js";
export { discardUnsyncedLayers, hasLostLayers } from "../snapshots/drivers/node-images.js";
export { restoreBackup } from "../snapshots/drivers/restore-backup.js";
export { rewindState } from "../snapshots/drivers/rewind.js";
export { createScratchFork, findForkObstacle, rewindScratchFork, type ScratchFork } from "../snapshots/drivers/scratch-fork.js";
export {
  checkSnapshotFiles,
  listSnapshots,
  readFacts,
  removeSnapshot,
  snapshotDirectory,
} from "../snapshots/drivers/snapshots.js";
