// A lab's model: its topology, API, status and texts. It needs no Node.js module, and also runs in a browser.

export { defined } from "@lenj/base";
export { componentOf } from "@lenj/kubelet/system-pods";
export type { ActiveFault, BackendName, LabStatus, ProcessStatus } from "../api/control.js";
export { LabDownError, LabError, unknownName } from "../api/errors.js";
export { readParameter } from "../api/fault-text.js";
export { injectMembers } from "../api/inject-members.js";
export type { Capabilities, Change, EventCode, LabClient, LabEvent, LabSession, ServiceProxy } from "../api/lab-client.js";
export { LabService } from "../api/lab-service.js";
export type {
  BackendStatus,
  FaultHandler,
  FaultHandlers,
  LabBackend,
  ObjectFaultHandler,
  ObjectFaultHandlers,
} from "../backends/backend.js";
export { isStartedByCompose, lasting, nameOf, projectOf } from "../backends/compose/status.js";
export { deleteObject } from "../backends/drivers/delete-object.js";
export { ensureObject } from "../backends/drivers/ensure-object.js";
export { describeLink } from "../backends/faults/network/link-plan.js";
export { type SelectablePods, selectPods } from "../backends/faults/pods/drivers/select-pods.js";
export { type HostFlow, parseFlows } from "../backends/namespaces/network/host-flows.js";
export { applyExit, applyStart, newRecord, type ProcessRecord } from "../backends/namespaces/process-state.js";
export { describeHeal } from "../backends/network-faults.js";
export { absentKinds, planProcessTopology } from "../backends/process/topology.js";
export { commonFaultHandlers, type FaultTargets } from "../backends/supervision/drivers/fault-handlers.js";
export { cutsOf, Partitions } from "../backends/supervision/partitions.js";
export { watchAPI } from "../events/api-watch.js";
export { changeOf, isClusterObject, toldReasons } from "../events/cluster-events.js";
export { EventFeed, formatEvent } from "../events/event-feed.js";
export { changesBetween, exitEvent, isReaction, leaseChange, startEvent } from "../events/status-changes.js";
export { type Check, diagnose, diagnoseDocker, type HostFacts, isBlocking, summarize } from "../host/diagnosis.js";
export { describeKubectlBuilds } from "../host/kubectl-builds.js";
export { installCommand, requiredCommands } from "../host/requirements.js";
export { macAddressOf } from "../shared-network/plan.js";
export { flagValue } from "../status/component-flags.js";
export {
  describeFailingReconcile,
  formatFailingReconciles,
  readStatusWithReconciles,
} from "../status/failing-reconciles.js";
export { lastingProblems } from "../status/lasting-problems.js";
export { errorsIn } from "../status/log-errors.js";
export { findProblems, formatProblem, hasLostQuorum, isReady, needsUser, problemsOf } from "../status/problems.js";
export { describeWait, StartWatch } from "../status/start-problems.js";
export type { StoreStatus } from "../status/store-status.js";
export { type Finding, trialStages } from "../status/trial-pod.js";
export { quoteForShell, quoteIfNeeded } from "../text/shell.js";
export { suggest } from "../text/suggest.js";
export { readBitsPerSecond, readBytes, readCPUs, readDurationMs } from "../text/units.js";
export {
  addressIPv6Of,
  addressPlan,
  apiserverAddress,
  apiserverPorts,
  clusterAddress,
  controllerManagerAddress,
  dnsAddress,
  nodeAddress,
  ordinals,
  schedulerAddress,
  storeAddress,
  storePorts,
} from "../topology/addresses.js";
export { clusterObjects } from "../topology/cluster-objects.js";
export { groupByProcess } from "../topology/compact.js";
export {
  configurableKinds,
  effectiveComponents,
  flagOf,
  hasOldEtcd,
  isReplaceable,
  kindOfComponent,
  mergeSettings,
  runsEtcd,
} from "../topology/component-settings.js";
export type {
  ComponentSettings,
  Components,
  ContainerRuntime,
  HostPort,
  KindCluster,
  LabConfig,
  LabPaths,
  Member,
  NodeMount,
  PortMapping,
  Upstream,
} from "../topology/config.js";
export { type HostCapacity, keptNodes, realGroupsOf, realGroupsProblem } from "../topology/group-nodes.js";
export { formatHostPort, hostName, withAccessOf } from "../topology/host-access.js";
export { internalNameOf, kindNodeName, mappingListener } from "../topology/kind-cluster.js";
export { type ClockOptions, describeClock, isOtherClock, planClock } from "../topology/lab-clock.js";
export { nodesMax, nodesOf } from "../topology/nodes.js";
export { formatPublishedPort, type PublishedPort, publishedListener, publishedPortOf } from "../topology/published-port.js";
export { findRangeProblem, parseSubnets, rangesOf } from "../topology/ranges.js";
export { describeReplacedWiring } from "../topology/replaced-wiring.js";
export type { Host, ProcessKind, ProcessSpec } from "../topology/spec.js";
export { planTopology } from "../topology/topology.js";
