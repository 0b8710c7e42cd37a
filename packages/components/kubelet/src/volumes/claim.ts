// PVC volumes: sets up the bound PersistentVolume, which is a local path, a local disk or a CSI volume.
import { limitCapacity, volatileVolume } from "@lenj/api/volume-matching";

import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";

import type { APIObjects, ReadyVolume } from "../pods/pod-ports.js";
import { type BoundVolume, readBound } from "./bound-volume.js";
import { type ExpansionPorts, expandOnNode, reportExpanded, reportPending } from "./claim-expansion.js";
import { type CSISource, persistentSource } from "./core/csi/source.js";
import { StepError } from "./core/volume-error.js";
import type { CSIVolumes } from "./csi/csi-volumes.js";
import type { FileSystems, FileSystemVolume, VolumeGroup } from "./file-systems.js";
import type { VolumePlugin, VolumeRequest } from "./plugin.js";

export interface ClaimPorts {
  readonly objects: APIObjects;
  /** Makes and checks a path of the node as its type says. Resolves with whether it is a block device. */
  preparePath(path: string, type: string | undefined): Promise<boolean>;
  /** Undefined: nothing is mounted here, and what would be is taken for there. */
  readonly host?: HostPorts;
}

interface HostPorts extends ExpansionPorts {
  readonly csi: CSIVolumes;
  readonly fileSystems: FileSystems;
}

/** On a volume: a group that its users get. */
const groupAnnotation = "pv.beta.kubernetes.io/gid";
const mountOptionsAnnotation = "volume.beta.kubernetes.io/mount-options";

export function claimPlugin(ports: ClaimPorts): VolumePlugin {
  return {
    find: () => Promise.resolve(undefined),
    async setUp(request) {
      const { claim, volume } = await readBound(ports.objects, request);
      await request.acquire?.(volume);
      const source = persistentSource(volume, isReadOnly(request));
      const { host } = ports;
      const ready = await (source === undefined
        ? setUpOwn(ports, request, claim, volume)
        : host && setUpDriven(host, request, { claim, volume }, source));
      const group = volume.metadata?.annotations?.[groupAnnotation] ?? "";
      const isVolatile = volume.metadata?.annotations?.[volatileVolume] === "true";
      return {
        path: request.directory,
        ...ready,
        ...(/^\d{1,10}$/.test(group) && { groupID: Number(group) }),
        ...(host && { claim: { name: claim.metadata?.name ?? "", isVolatile, obstacle: obstacleOf(volume) } }),
      };
    },
  };
}

function obstacleOf({ spec }: corev1.PersistentVolume): string | undefined {
  if (spec?.volumeMode === "Block") return "it is a block device";
  if (spec?.csi !== undefined) return "a CSI driver provides it";
  return spec?.accessModes?.includes("ReadWriteMany") ? "it is ReadWriteMany, as on a file server" : undefined;
}

const isReadOnly = ({ volume }: VolumeRequest): boolean => volume.persistentVolumeClaim?.readOnly === true;

const mountOptionsOf = ({ metadata, spec }: corev1.PersistentVolume): readonly string[] =>
  metadata?.annotations?.[mountOptionsAnnotation]?.split(",").filter(Boolean) ?? spec?.mountOptions ?? [];

/** Resolves with whether the path of a local volume is a block device. */
async function checkLocalPath({ preparePath }: ClaimPorts, path: string, wantsDevice: boolean): Promise<boolean> {
  const is = (type: string): Promise<boolean> =>
    preparePath(path, type).then(
      () => true,
      () => false,
    );
  if (await preparePath(path, undefined)) return true;
  if (await is("Directory")) return false;
  const missing = wantsDevice ? `lstat ${path}: no such file or directory` : `path ${JSON.stringify(path)} does not exist`;
  throw new StepError("path", (await is("File")) ? "only directory and block device are supported" : missing);
}

/** A path or a disk of this node. */
async function setUpOwn(
  ports: ClaimPorts,
  request: VolumeRequest,
  claim: corev1.PersistentVolumeClaim,
  volume: corev1.PersistentVolume,
): Promise<ReadyVolume> {
  const name = JSON.stringify(volume.metadata?.name);
  const { hostPath, local, volumeMode } = volume.spec ?? {};
  const mountOptions = mountOptionsOf(volume);
  const path = hostPath?.path ?? local?.path ?? "";
  const wantsDevice = volumeMode === "Block";
  const isDevice = await (local === undefined ? ports.preparePath(path, hostPath?.type) : checkLocalPath(ports, path, wantsDevice));
  const isDisk = local !== undefined && !wantsDevice && isDevice;
  const isLimited = !isDevice && !wantsDevice && volume.metadata?.annotations?.[limitCapacity] === "true";
  // Nothing changes under a pod that has begun.
  const hasBegun = request.facts.pod.status?.containerStatuses?.some(({ containerID }) => containerID) === true;
  const isBound = local !== undefined && !wantsDevice && (mountOptions.length > 0 || (groupOf(request) !== undefined && !hasBegun));
  const kind = isDisk ? "device" : isLimited ? "limited" : isBound ? "directory" : undefined;
  const { host } = ports;
  // A local directory or raw device has no file system to grow, so its expansion is done once the volume is larger.
  const recheck = async (signal: AbortSignal): Promise<void> => {
    const now = await readBound(ports.objects, { ...request, signal });
    if (host !== undefined) await expandOnNode(host, { ...request, signal, isRefresh: true }, now, async () => true);
  };
  const expansion = host !== undefined && local !== undefined && !isDisk && !isLimited && !isReadOnly(request) && { recheck };
  if (host !== undefined && kind !== undefined) {
    await setUpFileSystem(host, request, claim, volume, { path, kind });
    return { path: request.directory, isReadOnly: isReadOnly(request), isAlive: kind !== "directory", ...expansion };
  }
  if (mountOptions.length > 0 && kind === undefined && !wantsDevice)
    throw new StepError("options", "mount options are not supported for this volume type");
  if (wantsDevice && !isDevice) throw new Error(`persistent volume ${name} has volumeMode Block, but ${path} is not a block device`);
  return { path, isReadOnly: isReadOnly(request), isDevice: wantsDevice, ...expansion };
}

/** If the volume was expanded, expands its file system and updates the PVC's status. */
async function setUpDriven(host: HostPorts, request: VolumeRequest, bound: BoundVolume, source: CSISource): Promise<ReadyVolume> {
  const { facts, signal } = request;
  const ready = await host.csi.setUp(source, facts.pod, signal);
  await expandOnNode(host, request, bound, (sizeBytes) => host.csi.expand(source, facts.pod, sizeBytes, signal));
  return ready;
}

async function setUpFileSystem(
  host: HostPorts,
  request: VolumeRequest,
  claim: corev1.PersistentVolumeClaim,
  bound: corev1.PersistentVolume,
  place: Pick<FileSystemVolume, "path" | "kind">,
): Promise<void> {
  const { fileSystems, client } = host;
  const { directory, signal } = request;
  const { spec } = bound;
  const capacity = spec?.capacity?.["storage"];
  const volume = {
    ...place,
    fsType: spec?.local?.fsType || "ext4",
    sizeBytes: wholeUnits(capacity),
    mountOptions: mountOptionsOf(bound),
    group: groupOf(request),
  };
  const isToGrow = place.kind !== "directory" && volume.sizeBytes > wholeUnits(claim.status?.capacity?.["storage"]);
  // What cannot grow now is still of use; its claim says why it waits.
  const problem = isToGrow ? await fileSystems.grow(volume).catch((error: Error) => error.message) : undefined;
  const keptGroup = await fileSystems.mount(volume, directory);
  if (keptGroup !== undefined && keptGroup !== volume.group?.id) {
    const message = `The requested fsGroup is ${volume.group?.id}, but the volume ${bound.metadata?.name} has GID ${keptGroup}. The volume may not be shareable.`;
    host.record("Pod", request.facts.pod, "Warning", "AlreadyMountedVolume", message);
  }
  if (typeof problem === "string") await reportPending(client, claim, problem, signal);
  else if (isToGrow) await reportExpanded(host, request, claim, capacity);
}

/** Who only reads a volume changes nothing of it. */
function groupOf(request: VolumeRequest): VolumeGroup | undefined {
  const { fsGroup: id, fsGroupChangePolicy } = request.facts.pod.spec?.securityContext ?? {};
  return id === undefined || isReadOnly(request) ? undefined : { id, always: fsGroupChangePolicy !== "OnRootMismatch" };
}
