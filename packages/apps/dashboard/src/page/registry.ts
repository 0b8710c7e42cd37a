// The built-in views and the tabs of an object, in the order in which they are shown.
import type { KubeObject } from "@lenj/client";
import { formatKind, refOf } from "../model/object-ref.js";
import { workloadKinds } from "../model/workloads.js";
import type { DetailTab, View } from "./app/extensions.js";
import { Architecture } from "./architecture/architecture.js";
import { LogsTab, TerminalTab } from "./detail/containers.js";
import { SummaryTab } from "./detail/summary.js";
import { WhyTab } from "./detail/why.js";
import { WorkloadLogsTab } from "./detail/workload-logs.js";
import { YamlTab } from "./detail/yaml.js";
import { ExperimentsView } from "./insight/experiments.js";
import { RaftView } from "./insight/raft.js";
import { SchedulerView, SchedulingTab } from "./insight/scheduler.js";
import { WritesTab, WritesView } from "./insight/writes.js";
import { Events, EventsTab } from "./views/events.js";
import { Faults } from "./views/faults.js";
import { Health } from "./views/health.js";
import { Nodes } from "./views/nodes.js";
import { AllResources, Configuration, CustomResources, Services, Volumes } from "./views/resources.js";
import { Workloads } from "./views/workloads.js";

export const views: readonly View[] = [
  { id: "architecture", title: "Architecture", group: "Cluster", icon: "architecture", component: Architecture },
  { id: "health", title: "Health", group: "Cluster", icon: "health", component: Health },
  { id: "nodes", title: "Nodes", group: "Cluster", icon: "node", component: Nodes, isFiltered: true },
  { id: "events", title: "Events", group: "Cluster", icon: "clock", component: Events, isFiltered: true },
  { id: "workloads", title: "Workloads", group: "Resources", icon: "cube", component: Workloads, isFiltered: true },
  { id: "services", title: "Services", group: "Resources", icon: "globe", component: Services, isFiltered: true },
  { id: "volumes", title: "Volumes", group: "Resources", icon: "volume", component: Volumes, isFiltered: true },
  { id: "configuration", title: "Configuration", group: "Resources", icon: "sliders", component: Configuration, isFiltered: true },
  { id: "custom", title: "Custom resources", group: "Resources", icon: "custom", component: CustomResources, isFiltered: true },
  { id: "resources", title: "All resources", group: "Resources", icon: "list", component: AllResources, isFiltered: true },
  { id: "writes", title: "Writes", group: "Control plane", icon: "causes", component: WritesView, isFiltered: true },
  { id: "raft", title: "Raft", group: "Control plane", icon: "raft", component: RaftView },
  { id: "scheduler", title: "Scheduler", group: "Control plane", icon: "scheduler", component: SchedulerView, isFiltered: true },
  { id: "faults", title: "Faults", group: "Chaos", icon: "fault", component: Faults },
  { id: "experiments", title: "Experiments", group: "Chaos", icon: "experiment", component: ExperimentsView },
];

const isPod = ({ apiVersion, kind }: KubeObject): boolean => apiVersion === "v1" && kind === "Pod";
const hasPods = (object: KubeObject): boolean =>
  object.kind !== "ControllerRevision" && workloadKinds.map(formatKind).includes(formatKind(refOf(object)));

export const tabs: readonly DetailTab[] = [
  { id: "summary", title: "Summary", component: SummaryTab },
  { id: "yaml", title: "YAML", component: YamlTab },
  { id: "events", title: "Events", component: EventsTab },
  { id: "why", title: "Why", component: WhyTab },
  { id: "logs", title: "Logs", appliesTo: isPod, component: LogsTab },
  { id: "logs", title: "Logs", appliesTo: hasPods, component: WorkloadLogsTab },
  { id: "terminal", title: "Terminal", appliesTo: isPod, component: TerminalTab },
  { id: "scheduling", title: "Scheduling", appliesTo: isPod, component: SchedulingTab },
  { id: "writes", title: "Writes", component: WritesTab },
];
