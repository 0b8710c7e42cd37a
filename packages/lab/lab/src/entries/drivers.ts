// What a command needs on the host to find a lab and to talk to it.
export { checkOwnPort, connectLab, isUp, openChannel, readStatus, withHostPids, withLab } from "../api/drivers/connect.js";
export { createLabClient } from "../api/drivers/grpc-lab-client.js";
export { LabChannel, supervisorMethods } from "../api/drivers/lab-channel.js";
export { serveLab } from "../api/drivers/lab-server.js";
export { requestStop, stopInOrder, untilExited } from "../api/drivers/stop-lab.js";
export { connectStreamInside, openTunnel, streamOf } from "../api/drivers/tunnels.js";
export { bridgeLabApi } from "../backends/compose/drivers/tls-bridge.js";
export { eventFileOf } from "../events/drivers/event-log.js";
export { decodeEventLine } from "../events/event-line.js";
export { resolveKubectl } from "../host/drivers/kubectl-binary.js";
export { nodeArgs, ownProgram } from "../host/drivers/own-programs.js";
export { probeDocker, probeDockerConfig, probeEgress, probeHost, probeRootlessLimits } from "../host/drivers/probes.js";
export { descendantsOf } from "../host/drivers/process-tree.js";
export { run, systemPath, tryRun } from "../host/drivers/run.js";
export { discoverResources } from "../host/drivers/served-resources.js";
export { readUserText } from "../host/drivers/user-file.js";
export { ignoreInGit } from "../state/drivers/git-ignore.js";
export {
  type AttachedContainer,
  changeKindNetwork,
  freeContainerAddress,
  kindNetworkFile,
  readKindNetwork,
} from "../state/drivers/kind-network.js";
export {
  contextNameOf,
  forgetLab,
  kindClusterNames,
  knownLabs,
  nameOfState,
  rememberLab,
  stateOfKindCluster,
  stateOfName,
} from "../state/drivers/known-labs.js";
export { withLabLock } from "../state/drivers/lab-lock.js";
export {
  commandFor,
  describeStopped,
  findLab,
  findLabToStop,
  forkOriginVariable,
  kubeconfigVariableOf,
  type Lab,
  labIdentity,
  labMark,
  labPaths,
  prepareToStart,
  readLab,
  readLabPid,
  readOwnLab,
  refuseContainers,
  writeLab,
  writeLabPid,
} from "../state/drivers/lab-state.js";
export { migrateStateDirectory } from "../state/drivers/migrate-directory.js";
export { ensureCredentials, sdkKubeconfigOf, servesGrpc } from "../state/drivers/pki.js";
export { findRepairedLab } from "../state/drivers/repair-state.js";
export {
  checkNewStateDirectory,
  createStateDirectory,
  describeRemains,
  isSavedRun,
  namesIn,
  protectStateDirectory,
  purgeStateDirectory,
  removeOwnTree,
  unfinishedFork,
} from "../state/drivers/state-directory.js";
export { recordStoreFiles } from "../state/drivers/store-files.js";
export { runTrialPod } from "../status/drivers/trial-pod.js";
