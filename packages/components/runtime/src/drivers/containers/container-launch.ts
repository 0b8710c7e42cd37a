// From a container's record to the launcher's input: looks up on the node what the pure plans need to know.
import { chownSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "@lenj/base";
import { type ContainerConfig, type LinuxContainerSecurityContext, type Mount, MountPropagation, NamespaceMode } from "@lenj/proto/cri";
import { CLONE_NEWIPC, CLONE_NEWNET, CLONE_NEWPID, CLONE_NEWUTS } from "@lenj/syscalls";
import { RuntimeError } from "../../core/errors.js";
import type { ContainerLaunch, NamespacePath } from "../../core/launch/container-program.js";
import type { Propagation } from "../../core/launch/mount-steps.js";
import type { ProcessSpec } from "../../core/launch/process-steps.js";
import { hostIDOf } from "../../core/launch/user-namespace.js";
import { type DeviceNode, decodeDevice, planMounts, type RequestedMount } from "../../core/mount-plan.js";
import { type MountPoint, planMountPoints } from "../../core/mount-points.js";
import { planProcess } from "../../core/process-plan.js";
import type { ContainerRecord, SandboxRecord } from "../../core/records.js";
import { parseSeccompProfile, type SeccompProfile } from "../../core/seccomp/bpf.js";
import type { Environment } from "../environment.js";
import { startGatesOf } from "../faults.js";
import { accountsOf, linkedDirectory, realPathOf } from "../images/image-facts.js";
import type { StoredImage } from "../images/image-store.js";
import { LayerStack } from "../images/layer-stack.js";
import { provideSandboxFiles, readHostname } from "../sandboxes/sandbox-files.js";
import { userNamespaceOf } from "../sandboxes/user-namespaces.js";
import { exitDraft, pidFile, pipe, runDirectory, sharedMemory, shimName } from "../state/layout.js";
import { ContainerOverlays } from "./container-overlays.js";

const seccompLocalhost = 2;
const propagations: Readonly<Record<number, Propagation>> = {
  [MountPropagation.PROPAGATION_PRIVATE]: "private",
  [MountPropagation.PROPAGATION_HOST_TO_CONTAINER]: "slave",
  [MountPropagation.PROPAGATION_BIDIRECTIONAL]: "shared",
};

/** Decided when a container is created, and asked for again at its start and by every exec. */
const processes = new WeakMap<ContainerConfig, ProcessSpec>();

/** Who a container runs as and what it executes. Throws RuntimeError for a config that cannot be. */
export function describeProcess(
  environment: Environment,
  config: ContainerConfig,
  sandbox: SandboxRecord,
  image: StoredImage,
): ProcessSpec {
  const known = processes.get(config);
  if (known !== undefined) return known;
  const planned = planProcess({
    config,
    image: image.config,
    accounts: accountsOf(image),
    privileges: environment.privileges,
    hostname: readHostname(environment.sandboxRecords.directoryOf(sandbox.id)),
    localhostSeccomp: loadLocalhostSeccomp(environment, config.linux?.securityContext),
  });
  processes.set(config, planned);
  return planned;
}

/** The devices that a container gets beyond the standard ones; a privileged one gets all of the node's. */
export function observeDevices(config: ContainerConfig): (DeviceNode & { permissions: string })[] {
  const privileged = config.linux?.securityContext?.privileged === true;
  const requested = privileged ? walkDevices("/dev", "/dev", "rwm") : [];
  return [
    ...requested,
    ...config.devices.flatMap((device) =>
      walkDevices(device.hostPath, device.containerPath || device.hostPath, device.permissions || "rwm"),
    ),
  ];
}

export interface LaunchSurroundings {
  /** First process of the container whose pid namespace is to be shared. */
  readonly targetPID: number | undefined;
  /** The directory of a layer that has these mount points; undefined: the container makes them itself. */
  readonly layerWith: (points: readonly MountPoint[]) => string | undefined;
}

/** Everything that the launcher needs. */
export function describeLaunch(
  environment: Environment,
  record: ContainerRecord,
  sandbox: SandboxRecord,
  image: StoredImage,
  { targetPID, layerWith }: LaunchSurroundings,
): ContainerLaunch {
  const { layout, privileges, cgroups, exits } = environment;
  const { id, config } = record;
  const context = config.linux?.securityContext;
  const privileged = context?.privileged ?? false;
  const directory = environment.containerRecords.directoryOf(id);
  const overlays = new ContainerOverlays(runDirectory(layout, id), privileges.needsUserXattr === true);
  for (const name of ["upper", "work"]) mkdirSync(`${directory}/${name}`, { recursive: true, mode: 0o755 });
  const users = userNamespaceOf(environment, sandbox.id, sandbox.config);
  // The tree's own root is that of the upper layer.
  if (users !== undefined) chownSync(join(directory, "upper"), hostIDOf(users.uids, 0), hostIDOf(users.uids, 0));
  const namespaces = planNamespaces(sandbox, context, targetPID);
  const ownsIPC = sandbox.config.linux?.securityContext?.namespaceOptions?.ipc !== NamespaceMode.NODE;
  const requested = config.mounts.map((mount) => observeMount(environment, mount, overlays, users !== undefined));
  const sandboxFiles = provideSandboxFiles(environment.sandboxRecords.directoryOf(sandbox.id), config.mounts);
  const writablePaths = Object.keys(image.config.Volumes ?? {});
  const targets = [...requested, ...sandboxFiles, ...writablePaths.map((containerPath) => ({ containerPath, isDirectory: true }))];
  const mounts = planMounts({
    requested,
    sandboxFiles: sandboxFiles.map((file) => ({ ...file, readonly: context?.readonlyRootfs === true })),
    writablePaths,
    linkedDirectories: targets.flatMap((target) => linkedDirectory(image, target) ?? []),
    sharedMemory: ownsIPC ? sharedMemory(layout, sandbox.id) : "/dev/shm",
    devices: observeDevices(config),
    cgroups: cgroups.views,
    privileged,
    makesDevices: privileges.makesDevices,
    ownsNetwork: namespaces.joinNamespaces.some((namespace) => namespace.type === CLONE_NEWNET) || privileges.makesDevices,
    terminal: config.tty,
    maskedPaths: context?.maskedPaths ?? [],
    readonlyPaths: context?.readonlyPaths ?? [],
  });
  const points = planMountPoints(mounts).map((point) => ({ ...point, containerPath: realPathOf(image, point.containerPath) }));
  // A shared layer's files would belong to none of the pod's own users.
  const below = users === undefined ? layerWith(points) : undefined;
  const layers = overlays.layersOf(image, users !== undefined);
  const root = overlays.root(below === undefined ? layers : [below, ...layers], directory);
  return {
    architecture: privileges.architecture,
    shimName,
    pidFile: pidFile(layout, id),
    exitFile: exits.fileOf(id),
    exitDraft: exitDraft(layout, id),
    io: {
      stdin: config.stdin ? pipe(layout, id, "stdin") : undefined,
      output: pipe(layout, id, "output"),
      outputAnswers: pipe(layout, id, "output-answers"),
      control: pipe(layout, id, "control"),
      terminal: config.tty,
    },
    ...namespaces,
    newCgroupNamespace: !privileged && cgroups.kind !== "none",
    cgroupProcs: cgroups.procsFiles(record.cgroupPath),
    oomScoreAdj: Number(config.linux?.resources?.oomScoreAdj ?? 0n),
    rootfs: root.target,
    users: users && { ...users, ...overlays.shifted(image) },
    overlayOptions: root.options,
    overlayDirectory: overlays.directory,
    mounts,
    readonlyRootfs: context?.readonlyRootfs ?? false,
    process: describeProcess(environment, config, sandbox, image),
    gates: observeGates(record),
  };
}

function observeGates({ id, sandboxID, config }: ContainerRecord): ContainerLaunch["gates"] {
  const directory = startGatesOf(sandboxID);
  const paths = (attempt(() => readdirSync(directory)) ?? []).map((name) => join(directory, name));
  return paths.length === 0 ? undefined : { paths, container: { id, name: config.metadata?.name ?? "" } };
}

function planNamespaces(
  sandbox: SandboxRecord,
  context: LinuxContainerSecurityContext | undefined,
  targetPID: number | undefined,
): { joinNamespaces: NamespacePath[]; newPidNamespace: boolean } {
  if (sandbox.state.name !== "ready") throw new RuntimeError("UNKNOWN", `sandbox container "${sandbox.id}" is not running`);
  const pause = `/proc/${sandbox.state.pid}/ns`;
  const pod = sandbox.config.linux?.securityContext?.namespaceOptions;
  const join_: NamespacePath[] = [];
  if (pod?.ipc !== NamespaceMode.NODE) join_.push({ path: `${pause}/ipc`, type: CLONE_NEWIPC });
  if (pod?.network !== NamespaceMode.NODE) {
    join_.push({ path: `${pause}/uts`, type: CLONE_NEWUTS });
    join_.push({ path: `${pause}/net`, type: CLONE_NEWNET });
  }
  // The container's setting takes precedence; the pod's is the kubelet's default for it.
  const pid = context?.namespaceOptions?.pid ?? pod?.pid ?? NamespaceMode.POD;
  if (pid === NamespaceMode.POD) join_.push({ path: `${pause}/pid`, type: CLONE_NEWPID });
  if (targetPID !== undefined) join_.push({ path: `/proc/${targetPID}/ns/pid`, type: CLONE_NEWPID });
  return { joinNamespaces: join_, newPidNamespace: pid === NamespaceMode.CONTAINER };
}

function observeMount(environment: Environment, mount: Mount, overlays: ContainerOverlays, hasOwnUsers: boolean): RequestedMount {
  const shiftsOwners = hasOwnUsers && mount.uidMappings.length > 0;
  const common = {
    containerPath: mount.containerPath,
    readonly: mount.readonly || mount.image !== undefined,
    recursiveReadonly: mount.recursiveReadOnly,
    propagation: propagations[mount.propagation] ?? "private",
  };
  const name = mount.image?.image ?? "";
  if (name === "") return { ...common, ...observeHostPath(mount.hostPath), shiftsOwners };
  const image = environment.images.find(name);
  if (image === undefined) throw new RuntimeError("NOT_FOUND", `failed to mount image volume: image "${name}" not found`);
  // An image's symlinks resolve inside the image, and nothing may be created in it.
  const stack = new LayerStack(image.layers);
  const path = stack.resolve(mount.imageSubPath);
  const file = stack.find(path);
  if (file === undefined)
    throw new RuntimeError("NOT_FOUND", `failed to mount image volume: no ${JSON.stringify(mount.imageSubPath)} in image "${name}"`);
  // A file, or a directory that only one layer contributes to.
  if (file.layers.length < 2) return { ...common, source: file.hostPath.toString(), isDirectory: file.stats.isDirectory(), shiftsOwners };
  const overlay = overlays.volume(overlays.layersOf(image, shiftsOwners));
  return { ...common, source: join(overlay.target, path), isDirectory: true, overlay };
}

function observeHostPath(path: string): { source: string; isDirectory: boolean } {
  try {
    const source = realpathSync.native(path);
    return { source, isDirectory: statSync(source).isDirectory() };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT")
      throw new RuntimeError("UNKNOWN", `failed to stat "${path}": ${(error as Error).message}`);
    // Upstream's CRI plugin makes missing sources as directories.
    mkdirSync(path, { recursive: true, mode: 0o755 });
    return { source: path, isDirectory: true };
  }
}

function walkDevices(hostPath: string, containerPath: string, permissions: string): (DeviceNode & { permissions: string })[] {
  let info: ReturnType<typeof lstatSync>;
  try {
    info = hostPath === "/dev" ? statSync(hostPath) : lstatSync(hostPath);
  } catch (error) {
    throw new RuntimeError("UNKNOWN", `failed to set devices mapping: lstat ${hostPath}: ${(error as Error).message}`);
  }
  if (info.isSymbolicLink())
    return hostPath.startsWith("/dev/") && containerPath === hostPath
      ? []
      : walkDevices(realpathSync(hostPath), containerPath, permissions);
  if (info.isDirectory()) {
    const skipped = new Set(["pts", "shm", "fd", "mqueue", ".lxc", ".lxd-mounts", ".udev", "console"]);
    return readdirSync(hostPath)
      .filter((name) => !skipped.has(name))
      .flatMap((name) => walkDevices(join(hostPath, name), join(containerPath, name), permissions));
  }
  if (!info.isCharacterDevice() && !info.isBlockDevice()) return [];
  return [
    {
      containerPath,
      hostPath,
      kind: info.isBlockDevice() ? "block" : "character",
      ...decodeDevice(info.rdev),
      mode: info.mode & 0o777,
      uid: info.uid,
      gid: info.gid,
      permissions,
    },
  ];
}

function loadLocalhostSeccomp(environment: Environment, context: LinuxContainerSecurityContext | undefined): SeccompProfile | undefined {
  if (context?.seccomp?.profileType !== seccompLocalhost) return undefined;
  const { localhostRef } = context.seccomp;
  const own = join(environment.seccompDirectory, localhostRef.replace(/^\/(.*?\/)?seccomp\//, ""));
  const path = localhostRef.startsWith("/") && (existsSync(localhostRef) || !existsSync(own)) ? localhostRef : own;
  try {
    return parseSeccompProfile(readFileSync(path, "utf8"));
  } catch (error) {
    throw new RuntimeError(
      "UNKNOWN",
      `failed to generate seccomp spec opts: cannot load seccomp profile "${path}": ${(error as Error).message}`,
    );
  }
}
