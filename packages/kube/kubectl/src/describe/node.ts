import { Quantity } from "@lenj/apimachinery";
import { messageOf } from "@lenj/base";
import { resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import { nameOf } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import { sortBy } from "../print/order.js";
import { ageOf, ignoreForbidden } from "./events.js";
import {
  annotations,
  field,
  fields,
  indent,
  type Lines,
  labels,
  multiline,
  optional,
  quantities,
  section,
  table,
  timestamp,
} from "./lines.js";
import { formatTaint } from "./pod.js";

const sides = ["requests", "limits"] as const;

export async function describeNode(node: corev1.Node, call: Invocation): Promise<Lines> {
  const { metadata = {}, spec = {}, status = {} } = node;
  const name = nameOf(node);
  const roles = Object.keys(metadata.labels ?? {}).flatMap((key) => /^node-role\.kubernetes\.io\/(.+)/.exec(key)?.[1] ?? []);
  const pods = await call.api.list<corev1.Pod>({ type: resources.pods }, { fieldSelector: `spec.nodeName=${name}` }).catch(ignoreForbidden);
  const conditions = status.conditions?.map((one) => [
    ...[one.type, one.status, timestamp(one.lastHeartbeatTime), timestamp(one.lastTransitionTime), one.reason ?? ""].map(
      (cell) => `${cell} `,
    ),
    one.message,
  ]);
  return [
    [fields({ Name: name, Roles: roles.sort().join(",") || "<none>" }), labels(node), annotations(node)],
    field("CreationTimestamp", timestamp(metadata.creationTimestamp)),
    multiline("Taints", sortBy(spec.taints ?? [], ({ effect, key }) => `${effect},${key}`).map(formatTaint)),
    field("Unschedulable", spec.unschedulable ?? false),
    await call.api
      .get<coordinationv1.Lease>({ type: resources.leases, namespace: "kube-node-lease", name })
      .then(describeLease, (error: unknown) => field("Lease", `Failed to get lease: ${messageOf(error)}`)),
    section("Conditions", table(["Type", "Status", "LastHeartbeatTime", "LastTransitionTime", "Reason", "Message"], conditions)),
    ["Addresses:", indent(status.addresses?.map(({ type, address }) => field(type, address)))],
    section("Capacity", quantities(status.capacity)),
    section("Allocatable", quantities(status.allocatable)),
    section("System Info", systemInfo(status.nodeInfo)),
    [optional("PodCIDR", spec.podCIDR), optional("PodCIDRs", spec.podCIDRs?.join(",")), optional("ProviderID", spec.providerID)],
    pods
      ? describeAllocation(
          status,
          pods.filter((pod) => !isPodFinished(pod)),
          call.io.clock.wallMs(),
        )
      : field("Pods", "not authorized"),
  ];
}

function describeLease({ spec = {} }: coordinationv1.Lease): Lines {
  const [AcquireTime, RenewTime] = [spec.acquireTime, spec.renewTime].map((time) => (time ? timestamp(time) : "<unset>"));
  return section("Lease", fields({ HolderIdentity: spec.holderIdentity ?? "<unset>", AcquireTime, RenewTime }));
}

function systemInfo(info: Partial<corev1.NodeSystemInfo> = {}): Lines {
  return fields({
    "Machine ID": info.machineID,
    "System UUID": info.systemUUID,
    "Boot ID": info.bootID,
    "Kernel Version": info.kernelVersion,
    "OS Image": info.osImage,
    "Operating System": info.operatingSystem,
    Architecture: info.architecture,
    "Container Runtime Version": info.containerRuntimeVersion,
    "Kubelet Version": info.kubeletVersion,
    "Kube-Proxy Version": info.kubeProxyVersion,
  });
}

function describeAllocation({ allocatable = {} }: corev1.NodeStatus, pods: readonly corev1.Pod[], nowMs: number): Lines {
  const shares = (resource: string, of: readonly corev1.Pod[]): string[] =>
    sides.map((side) => {
      const used = of.reduce((sum, pod) => sum.add(podTotal(pod, side, resource)), Quantity.of(0));
      const available = Quantity.parse(allocatable[resource] ?? 0).milliValue();
      return (
        used.toString() + (resource.includes("/") ? "" : ` (${available === 0 ? 0 : Math.floor((used.milliValue() / available) * 100)}%)`)
      );
    });
  const rows = pods.map((pod) => [
    pod.metadata?.namespace,
    nameOf(pod),
    "",
    ...shares("cpu", [pod]),
    ...shares("memory", [pod]),
    ageOf(pod.metadata?.creationTimestamp, nowMs),
  ]);
  const names = [...new Set(["cpu", "memory", "ephemeral-storage", ...Object.keys(allocatable).sort()])].filter((name) => name !== "pods");
  return [
    field("Non-terminated Pods", `(${pods.length} in total)`),
    // The empty row keeps the header of a node without pods.
    indent(table(["Namespace", "Name", "", "CPU Requests", "CPU Limits", "Memory Requests", "Memory Limits", "Age"], [...rows, []])),
    section("Allocated resources", [
      "(Total limits may be over 100 percent, i.e., overcommitted.)",
      table(
        ["Resource", "Requests", "Limits"],
        names.map((name) => [name, ...shares(name, pods)]),
      ),
    ]),
  ];
}

/** The most that the pod needs at one time: init containers run one by one, beside the sidecars that started before them. */
function podTotal({ spec }: corev1.Pod, side: (typeof sides)[number], resource: string): Quantity {
  const podLevel = spec?.resources?.[side]?.[resource];
  if (podLevel !== undefined) return Quantity.parse(podLevel);
  let [running, peak] = [Quantity.of(0), Quantity.of(0)];
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    const total = running.add(Quantity.parse(container.resources?.[side]?.[resource] ?? 0));
    if (container.restartPolicy === "Always" || spec?.containers.includes(container)) running = total;
    if (total.compare(peak) > 0) peak = total;
  }
  return side === "limits" && peak.isZero() ? peak : peak.add(Quantity.parse(spec?.overhead?.[resource] ?? 0));
}
