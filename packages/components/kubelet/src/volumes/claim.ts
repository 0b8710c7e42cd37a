// PVC volumes: sets up the bound PersistentVolume, which is a local path, a local disk or a CSI volume.
import { limitCapacity, ownerProblem, volatileVolume } from "@lenj/api/volume-matching";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";
import { podName, podNamespace } from "../pods/core/identity.js";
import type { APIObjects, ReadyVolume } from "../pods/pod-ports.js";
import { isToExpand, reportExpanded, reportPending, reportRefused } from "./claim-expansion.js";
import { type CSISource, persistentSource } from "./core/csi/source.js";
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

interface HostPorts {
  readonly csi: CSIVolumes;
  readonly fileSystems: FileSystems;
  readonly client: ApiClient;
}

/** On a volume: a group that its users get. */
const groupAnnotation = "pv.beta.kubernetes.io/gid";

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
        : host && setUpDriven(host, request, claim, source));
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

/** A path or a disk of this node. */
async function setUpOwn(
  ports: ClaimPorts,
  request: VolumeRequest,
  claim: corev1.PersistentVolumeClaim,
  volume: corev1.PersistentVolume,
): Promise<ReadyVolume> {
  const name = JSON.stringify(volume.metadata?.name);
  const { hostPath, local, volumeMode, mountOptions = [] } = volume.spec ?? {};
  const path = hostPath?.path ?? local?.path;
  if (path === undefined) throw new Error(`no volume plugin matched for persistent volume ${name}`);
  const wantsDevice = volumeMode === "Block";
  const isDisk = local !== undefined && !wantsDevice && (await ports.preparePath(path, undefined));
  const localType = wantsDevice || isDisk ? "BlockDevice" : "Directory";
  const isDevice = await ports.preparePath(path, hostPath === undefined ? localType : hostPath.type);
  const isLimited = !isDevice && !wantsDevice && volume.metadata?.annotations?.[limitCapacity] === "true";
  // Nothing changes under a pod that has begun.
  const hasBegun = request.facts.pod.status?.containerStatuses?.some(({ containerID }) => containerID) === true;
  const isBound = local !== undefined && !wantsDevice && (mountOptions.length > 0 || (groupOf(request) !== undefined && !hasBegun));
  const kind = isDisk ? "device" : isLimited ? "limited" : isBound ? "directory" : undefined;
  const { host } = ports;
  // A local directory or raw device has no file system to grow, so its expansion is done once the volume is larger.
  const recheck = async (signal: AbortSignal): Promise<void> => {
    const now = await readBound(ports.objects, { ...request, signal });
    const capacity = now.volume.spec?.capacity?.["storage"];
    if (host !== undefined && isToExpand(now.claim, capacity)) await reportExpanded(host.client, now.claim, capacity, signal);
  };
  const expansion = host !== undefined && local !== undefined && !isDisk && !isLimited && !isReadOnly(request) && { recheck };
  if (host !== undefined && kind !== undefined) {
    await setUpFileSystem(host, request, claim, volume, { path, kind });
    return { path: request.directory, isReadOnly: isReadOnly(request), isAlive: kind !== "directory", ...expansion };
  }
  if (mountOptions.length > 0 && kind === undefined) throw new Error("mount options are not supported for this volume type");
  if (wantsDevice && !isDevice) throw new Error(`persistent volume ${name} has volumeMode Block, but ${path} is not a block device`);
  return { path, isReadOnly: isReadOnly(request), isDevice: wantsDevice, ...expansion };
}

async function readBound(
  objects: APIObjects,
  { volume, facts: { pod }, signal }: VolumeRequest,
): Promise<{ claim: corev1.PersistentVolumeClaim; volume: corev1.PersistentVolume }> {
  const namespace = podNamespace(pod);
  const name = volume.persistentVolumeClaim?.claimName ?? `${podName(pod)}-${volume.name}`;
  const claim = await objects.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, namespace, name, signal);
  if (claim === undefined)
    throw new Error(
      `error getting PVC ${JSON.stringify(`${namespace}/${name}`)}: persistentvolumeclaims ${JSON.stringify(name)} not found`,
    );
  const problem = volume.ephemeral === undefined ? undefined : ownerProblem(claim, pod);
  if (problem !== undefined) throw new Error(problem);
  if (claim.status?.phase !== "Bound" || claim.spec?.volumeName === undefined) throw new Error(`PVC ${namespace}/${name} is not bound`);
  const bound = await objects.get<corev1.PersistentVolume>(resources.persistentVolumes, undefined, claim.spec.volumeName, signal);
  if (bound === undefined) throw new Error(`error getting PV ${JSON.stringify(claim.spec.volumeName)}: not found`);
  const owner = bound.spec?.claimRef?.uid;
  if (owner !== claim.metadata?.uid)
    throw new Error(
      `found PV object ${claim.spec.volumeName} but its pv.Spec.ClaimRef.UID ${owner ?? ""} does not point to claim.UID ${claim.metadata?.uid}`,
    );
  return { claim, volume: bound };
}

/** If the volume was expanded, expands its file system and updates the PVC's status. */
async function setUpDriven(
  { csi: volumes, client }: HostPorts,
  { facts: { pod }, signal }: VolumeRequest,
  claim: corev1.PersistentVolumeClaim,
  source: CSISource,
): Promise<ReadyVolume> {
  const ready = await volumes.setUp(source, pod, signal);
  const sizeBytes = wholeUnits(source.capacity);
  if (source.isReadOnly || !isToExpand(claim, source.capacity)) return ready;
  const hasGrown = await volumes.expand(source, pod, sizeBytes, signal).catch(async (error: Error) => {
    await reportRefused(client, claim, source.capacity, error, signal);
    throw error;
  });
  if (hasGrown) await reportExpanded(client, claim, source.capacity, signal);
  return ready;
}

async function setUpFileSystem(
  { fileSystems, client }: HostPorts,
  request: VolumeRequest,
  claim: corev1.PersistentVolumeClaim,
  { spec }: corev1.PersistentVolume,
  place: Pick<FileSystemVolume, "path" | "kind">,
): Promise<void> {
  const { directory, signal } = request;
  const capacity = spec?.capacity?.["storage"];
  const volume = {
    ...place,
    fsType: spec?.local?.fsType || "ext4",
    sizeBytes: wholeUnits(capacity),
    mountOptions: spec?.mountOptions ?? [],
    group: groupOf(request),
  };
  const isToGrow = place.kind !== "directory" && volume.sizeBytes > wholeUnits(claim.status?.capacity?.["storage"]);
  // What cannot grow now is still of use; its claim says why it waits.
  const problem = isToGrow ? await fileSystems.grow(volume).catch((error: Error) => error.message) : undefined;
  await fileSystems.mount(volume, directory);
  if (typeof problem === "string") await reportPending(client, claim, problem, signal);
  else if (isToGrow) await reportExpanded(client, claim, capacity, signal);
}

/** Who only reads a volume changes nothing of it. */
function groupOf(request: VolumeRequest): VolumeGroup | undefined {
  const { fsGroup: id, fsGroupChangePolicy } = request.facts.pod.spec?.securityContext ?? {};
  return id === undefined || isReadOnly(request) ? undefined : { id, always: fsGroupChangePolicy !== "OnRootMismatch" };
}
