// Puts pods where their volumes are, and has volumes chosen or made where the pod is to run.
// Source: pkg/scheduler/framework/plugins/volumebinding.
import { bindCompleted, boundByController, findVolumeOn, isReachableFrom, selectedNode } from "@lenj/api/volume-matching";
import { compileLabelSelector, Quantity, semanticEqual } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { always } from "../../core/cluster-events.js";
import { type Plugin, PodRefusal, type Preparation } from "../../core/framework.js";
import type { NodeInfo, VolumeView } from "../../core/node-snapshot.js";
import { type ClaimedVolumes, readClaims, requestOf, usesClaim, type WaitingClaim } from "./claimed-volumes.js";

interface State extends ClaimedVolumes {
  readonly view: VolumeView;
}

export const volumeBinding: Plugin<State> = {
  name: "VolumeBinding",
  weight: 0,
  wakesOn: {
    // As upstream, only inline volumes count, although capacity matters only to claims.
    CSIDriver: ({ spec }, { before, after }) =>
      before?.spec?.storageCapacity === true &&
      after?.spec?.storageCapacity !== true &&
      (spec?.volumes ?? []).some(({ csi }) => csi?.driver === before.metadata?.name),
    CSINode: (_pod, { before, after }) => before === undefined || migratedPluginsOf(before) !== migratedPluginsOf(after),
    CSIStorageCapacity: (_pod, { before, after }) => {
      const [old, now] = [before, after].map((one) => one?.maximumVolumeSize ?? one?.capacity);
      return before === undefined || (now !== undefined && (old === undefined || Quantity.parse(now).compare(Quantity.parse(old)) > 0));
    },
    NodeAdd: always,
    NodeLabel: always,
    PersistentVolume: always,
    PersistentVolumeClaim: (pod, { after }) => usesClaim(pod, after),
    StorageClass: (_pod, { before, after }) => before === undefined || !semanticEqual(before.allowedTopologies, after?.allowedTopologies),
  },
  preFilter: ({ pod }, { volumes: view }) => {
    const claimed = view && readClaims(pod, view);
    if (view === undefined || claimed === undefined) return "skip";
    return claimed.problem === undefined ? { ...claimed, view } : new PodRefusal(claimed.problem);
  },
  filter: (_, node, state) => {
    const chosen = chooseVolumes(node, state);
    const reasons = [
      ...(state.bound.every((volume) => isReachableFrom(volume, node)) ? [] : ["node(s) didn't match PersistentVolume's node affinity"]),
      ...(typeof chosen === "string" ? [chosen] : []),
    ];
    return reasons.length === 0 ? undefined : { isResolvable: false, reasons };
  },
  prepare: ({ pod }, node, { volumes: view }) => {
    const claimed = view && readClaims(pod, view);
    if (view === undefined || claimed === undefined || claimed.waiting.length === 0) return undefined;
    return preparationOf(pod, node, { ...claimed, view });
  },
};

const migratedPluginsOf = (node: storagev1.CSINode | undefined): string =>
  node?.metadata?.annotations?.["storage.alpha.kubernetes.io/migrated-plugins"] ?? "";

const noVolume = "node(s) didn't find available persistent volumes to bind";

/** For each waiting claim the volume that it gets on the node, or undefined where one is to be made. Otherwise the first obstacle. */
function chooseVolumes(node: NodeInfo, { waiting, view }: State): (corev1.PersistentVolume | undefined)[] | string {
  const nodeOf = ({ claim }: WaitingClaim): string | undefined => claim.metadata?.annotations?.[selectedNode];
  if (waiting.some((one) => (nodeOf(one) ?? node.name) !== node.name)) return noVolume;
  const chosen: (corev1.PersistentVolume | undefined)[] = [];
  for (const one of waiting) {
    const free = view.volumes().filter((volume) => !chosen.some((taken) => taken?.metadata?.name === volume.metadata?.name));
    chosen.push(nodeOf(one) === undefined ? findVolumeOn(node, one.claim, free) : undefined);
  }
  const unmatched = waiting.filter((one, position) => nodeOf(one) === undefined && chosen[position] === undefined);
  for (const one of [...waiting.filter(nodeOf), ...unmatched]) {
    if (!canProvision(one.storageClass, node)) return noVolume;
    if (!hasStorageCapacity(one, node, view)) return "node(s) did not have enough free storage";
  }
  return chosen;
}

function canProvision({ provisioner, allowedTopologies = [] }: storagev1.StorageClass, { labels }: NodeInfo): boolean {
  if (!provisioner || provisioner === "kubernetes.io/no-provisioner") return false;
  const matches = ({ matchLabelExpressions = [] }: corev1.TopologySelectorTerm): boolean =>
    matchLabelExpressions.length > 0 && matchLabelExpressions.every(({ key, values }) => values.some((value) => value === labels[key]));
  return allowedTopologies.length === 0 || allowedTopologies.some(matches);
}

/** Where the driver tells of its room. */
function hasStorageCapacity({ claim, storageClass }: WaitingClaim, node: NodeInfo, view: VolumeView): boolean {
  if (view.csiDriver?.(storageClass.provisioner ?? "")?.spec?.storageCapacity !== true) return true;

  const size = requestOf(claim);
  return (view.capacities?.() ?? []).some(({ storageClassName, nodeTopology, maximumVolumeSize, capacity }) => {
    const room = maximumVolumeSize ?? capacity;
    return (
      storageClassName === storageClass.metadata?.name &&
      room !== undefined &&
      Quantity.parse(room).compare(size) >= 0 &&
      nodeTopology !== undefined &&
      compileLabelSelector(nodeTopology as never).matches(node.labels)
    );
  });
}

function preparationOf({ metadata }: corev1.Pod, node: NodeInfo, state: State): Preparation | undefined {
  const chosen = chooseVolumes(node, state);
  if (typeof chosen === "string") return undefined;
  const changes = state.waiting.map(({ claim }, position) => changeOf(claim, chosen[position], node));
  const checks = state.waiting.map(({ claim }, position) => bindingCheck(claim, chosen[position], node));
  return {
    plugin: "VolumeBinding",
    timeoutMessage: "binding volumes: context deadline exceeded",
    volumes: changes.map(({ assumed }) => assumed),
    writes: changes,
    isReady: (view, { hasNode, hasPod }) => {
      if (!hasNode) fail(`failed to get node "${node.name}": node "${node.name}" not found`);
      if (!hasPod) fail(`pod does not exist any more: pod "${metadata?.name}" not found`);
      return checks.every((check) => check(view));
    },
  };
}

function fail(reason: string): never {
  throw new Error(`binding volumes: ${reason}`);
}

/** Reserves the volume for the claim, or asks for a new one on the node. */
function changeOf(
  claim: corev1.PersistentVolumeClaim,
  volume: corev1.PersistentVolume | undefined,
  node: NodeInfo,
): Preparation["writes"][number] & { readonly assumed: Preparation["volumes"][number] } {
  const { namespace = "", name = "", uid = "", resourceVersion = "" } = claim.metadata ?? {};
  if (volume === undefined) {
    const annotations = { ...claim.metadata?.annotations, [selectedNode]: node.name };
    const assumed = { ...claim, metadata: { ...claim.metadata, annotations } };
    return {
      resource: resources.persistentVolumeClaims,
      key: { namespace, name },
      body: { metadata: { resourceVersion, annotations } },
      assumed,
    };
  }
  const claimRef = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid, resourceVersion };
  // A volume that its author reserved for the claim stays reserved after the claim.
  const annotations = { ...volume.metadata?.annotations, ...(volume.spec?.claimRef === undefined && { [boundByController]: "yes" }) };
  const body = { metadata: { resourceVersion: volume.metadata?.resourceVersion, annotations }, spec: { claimRef } };
  const assumed = { ...volume, metadata: { ...volume.metadata, annotations }, spec: { ...volume.spec, claimRef } };
  return { resource: resources.persistentVolumes, key: { name: volume.metadata?.name ?? "" }, body, assumed };
}

/**
 * Whether the claim is bound by now. It throws once the binding cannot succeed on this node, as when a provisioner removes the selected node
 * to ask for another. `chosen` is undefined where a volume is to be provisioned. Source: checkBindings in binder.go.
 */
function bindingCheck(
  claim: corev1.PersistentVolumeClaim,
  chosen: corev1.PersistentVolume | undefined,
  node: NodeInfo,
): (view: VolumeView) => boolean {
  const { namespace = "", name = "", uid, resourceVersion } = claim.metadata ?? {};

  // The scheduler's own write has the version that it saw as a precondition, so any other version comes after that write.
  return (view) => {
    const now = view.claim(namespace, name);
    if (now === undefined || now.metadata?.uid !== uid)
      return fail(`failed to check ${chosen ? "binding" : "provisioning pvc"}: persistentvolumeclaims "${namespace}/${name}" not found`);
    const volume = view.volume(chosen?.metadata?.name ?? now.spec?.volumeName ?? "");
    const volumeName = volume?.metadata?.name ?? "";
    if (chosen === undefined) {
      const isTakenBack = now.metadata?.resourceVersion !== resourceVersion && now.metadata?.annotations?.[selectedNode] !== node.name;
      if (isTakenBack) fail(`${now.metadata?.annotations ? "provisioning failed" : "selectedNode annotation reset"} for PVC "${name}"`);
    } else if (volume?.metadata?.resourceVersion !== chosen.metadata?.resourceVersion && !volume?.spec?.claimRef?.uid)
      fail(`ClaimRef got reset for pv "${chosen.metadata?.name ?? ""}"`);
    if (volume !== undefined && !isReachableFrom(volume, node))
      fail(`pv "${volumeName}" node affinity doesn't match node "${node.name}": no matching NodeSelectorTerms`);
    // Upstream reads only the annotation, but once a second, and so in practice binds the pod after the claim's status is written.
    return volume !== undefined && now.metadata?.annotations?.[bindCompleted] !== undefined && now.status?.phase !== "Pending";
  };
}
