import {
  actionSubresource,
  age,
  column,
  coreUnknownFieldLabel,
  defineResource,
  defineTable,
  name,
  statusSubresource,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { alwaysWarnings } from "../../../validation/warnings.js";
import { roundResourceList } from "../resources/amounts.js";
import { nodeWarnings, validateNode, validateNodeStatus, validateNodeUpdate } from "./validation.js";

const gvk = { group: "", version: "v1", kind: "Node" } as const;

export const node = defineResource<corev1.Node>({
  gvk,
  plural: "nodes",
  shortNames: ["no"],
  scope: "Cluster",
  storage: { prefix: "minions" },
  storageVersionHash: "XwShjMxG9Fs=",
  defaults({ spec, status }) {
    roundResourceList(status?.capacity);
    if (status !== undefined && status.allocatable === undefined && status.capacity !== undefined)
      status.allocatable = { ...status.capacity };
    roundResourceList(status?.allocatable);
    // Single and plural fields say the same; old clients write only the single one, so that one decides.
    if (spec?.podCIDR && spec.podCIDRs?.[0] !== spec.podCIDR) spec.podCIDRs = [spec.podCIDR];
    else if (spec?.podCIDRs?.[0] && !spec.podCIDR) spec.podCIDR = spec.podCIDRs[0];
  },
  // Kubelets register themselves with a status, so a new node may bring one.
  strategy: {
    resetFields: [["status"]],
    // Dynamic kubelet configuration was removed, and its fields are dropped.
    prepareForCreate({ spec, status }) {
      delete spec?.configSource;
      delete status?.config;
    },
    prepareForUpdate(object, old) {
      object.status = old.status;
      if (old.spec?.configSource === undefined) delete object.spec?.configSource;
    },
    validateCreate: validateNode,
    validateUpdate: validateNodeUpdate,
    ...alwaysWarnings(nodeWarnings),
  },
  subresources: [
    actionSubresource("proxy", { group: "", version: "v1", kind: "NodeProxyOptions" }, ["create", "delete", "get", "patch", "update"]),
    statusSubresource<corev1.Node>(gvk, {
      prepareForUpdate: ({ status }) => void delete status?.config,
      validateUpdate: validateNodeStatus,
    }),
  ],
  selectableFields: [{ label: "spec.unschedulable", value: ({ spec }) => String(spec?.unschedulable ?? false) }],
  unknownFieldLabel: coreUnknownFieldLabel,
  table: defineTable<corev1.Node>([
    name,
    [column("Status"), formatStatus],
    [column("Roles"), formatRoles],
    age,
    [column("Version"), ({ status }) => status?.nodeInfo?.kubeletVersion ?? ""],
    [column("Internal-IP", { wide: true }), (object) => addressOf(object, "InternalIP")],
    [column("External-IP", { wide: true }), (object) => addressOf(object, "ExternalIP")],
    [column("OS-Image", { wide: true }), ({ status }) => status?.nodeInfo?.osImage || "<unknown>"],
    [column("Kernel-Version", { wide: true }), formatKernel],
    [column("Container-Runtime", { wide: true }), ({ status }) => status?.nodeInfo?.containerRuntimeVersion || "<unknown>"],
  ]),
});

function formatStatus({ spec, status }: corev1.Node): string {
  const ready = status?.conditions?.find((condition) => condition.type === "Ready");
  const text = ready === undefined ? "Unknown" : ready.status === "True" ? "Ready" : "NotReady";
  return spec?.unschedulable === true ? `${text},SchedulingDisabled` : text;
}

function formatKernel({ status }: corev1.Node): string {
  const { kernelVersion, architecture } = status?.nodeInfo ?? {};
  return `${kernelVersion || "<unknown>"}${architecture ? ` (${architecture})` : ""}`;
}

const rolePrefix = "node-role.kubernetes.io/";

function formatRoles({ metadata }: corev1.Node): string {
  const roles = new Set<string>();
  for (const [key, value] of Object.entries(metadata?.labels ?? {})) {
    if (key.startsWith(rolePrefix) && key.length > rolePrefix.length) roles.add(key.slice(rolePrefix.length));
    else if (key === "kubernetes.io/role" && value !== "") roles.add(value);
  }
  return [...roles].sort().join(",") || "<none>";
}

function addressOf({ status }: corev1.Node, type: string): string {
  return status?.addresses?.find((address) => address.type === type)?.address ?? "<none>";
}
