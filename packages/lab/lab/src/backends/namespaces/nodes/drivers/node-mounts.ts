// What a node sees of the host's file system, as calls of the functions in node-init.sh.
//
// M1. A node has its own root directory. The host's system directories are copy-on-write there, or else read-only.
// M2. An isolated node sees nothing else of the host but what its processes need. Otherwise the other top-level directories are shared.
// M3. Paths that the user chose are mounted after the change of root, so that symbolic links in them resolve on the node.

import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { parseMountInfo } from "@lenj/base";
import { isRootless, readSystemFile } from "../../../../host/drivers/user-namespace.js";
import { quoteForShell } from "../../../../text/shell.js";
import { type LabConfig, type NodeMount, resolvConfOf } from "../../../../topology/config.js";
import { volumeDirectory } from "../../../../topology/control-plane.js";
import { containerdSocket, runtimeSocket } from "../../../../topology/nodes.js";
import { resolvConfInRun } from "../../network/drivers/lab-resolver.js";
import { surveyEtc } from "./host-etc.js";
import { hostLib } from "./node-lib.js";
import { findProgramNeeds, type NodeNeed, prepareStateNeeds } from "./node-needs.js";

export type NodeFiles = Pick<
  LabConfig,
  "isolateNodes" | "mounts" | "containerRuntime" | "components" | "upstream" | "member" | "hasSystemPods" | "kind"
>;

const systemDirectories = ["/bin", "/boot", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/nix", "/opt", "/sbin", "/usr"];
/** A package that is installed on a node must not be recorded as installed on the host. */
const packageDatabases = ["/var/cache/debconf", ...["apt", "dnf", "dpkg", "pacman", "rpm"].map((name) => `/var/lib/${name}`)];
const kernelDirectories = ["/dev", "/proc", "/sys"];
/** System directories that hold the user's own software. On an isolated node they are empty, apart from the CNI plugins. */
const addOnDirectories = ["/boot", "/opt"];
/** No file of the host's appears in these by being named in a component's flag. */
const nodeDirectories = ["/run", "/var/run", "/var/lib", "/var/log", "/etc", ...kernelDirectories];

const isIn = (directories: readonly string[], path: string): boolean => directories.some((one) => `${path}/`.startsWith(`${one}/`));
const call = (name: string, ...args: string[]): string => [name, ...args.map(quoteForShell)].join(" ");

const isDirectory = (path: string): boolean => statSync(path).isDirectory();
const existingPartOf = (path: string): string => (existsSync(path) ? path : existingPartOf(dirname(path)));
const mountsOf = ({ mounts = [] }: NodeFiles, directory: string): NodeMount[] =>
  mounts.filter(({ node }) => node === undefined || node === basename(directory));

function refuseMount({ hostPath, nodePath, node }: NodeMount, reason: string): never {
  const advice = node
    ? `Correct that, or change the extraMounts of ${node} and create the cluster again`
    : "Change it in --mount or the lab's file, or remove all mounts with --mount none";
  const cause = new Error(`Cannot mount ${hostPath} at ${resolve(nodePath)}: ${reason}`);
  throw new Error(`${cause.message}. ${advice}.`, { cause });
}

/** Throws Error. The source may be removed while the lab runs, so it is checked for each node that starts. */
export function checkMountSource(mount: NodeMount): void {
  if (!existsSync(mount.hostPath)) refuseMount(mount, "it does not exist");
}

/** Throws Error for a mount that would fail, or whose mount point would have to be created on the host. */
export function checkMounts({ mounts = [], isolateNodes }: NodeFiles): void {
  for (const mount of mounts) {
    const nodePath = resolve(mount.nodePath);
    const refuse = (reason: string): never => refuseMount(mount, reason);
    checkMountSource(mount);
    if (isIn(["/run"], realpathSync(mount.hostPath))) refuse("a lab cannot see the host's /run");
    if (["/", "/run", "/var", "/var/lib", ...kernelDirectories].includes(nodePath)) refuse("the node needs that directory");
    const parent = existingPartOf(nodePath);
    if (parent === nodePath && isIn(systemDirectories, nodePath) && isDirectory(nodePath) !== isDirectory(mount.hostPath))
      refuse("one is a directory, and the other a file");
    const isOwn = isolateNodes ? !isIn(kernelDirectories, parent) : ["/", "/var/lib"].includes(parent);
    if (parent !== nodePath && !isOwn && !isIn([...systemDirectories, "/run", "/var/log", "/var/lib/kubelet"], realpathSync(parent)))
      refuse(`nodes share ${parent} with the host, where the mount point does not exist (with --isolate-nodes, it is created on the node)`);
  }
}

/** Without root, an overlay cannot create a file in a directory of the host's root user. So the mount point is put in a lower layer. */
function planMountPoint(mount: NodeMount): string[] {
  const nodePath = resolve(mount.nodePath);
  const parent = existingPartOf(nodePath);
  const point = `${realpathSync(parent)}${nodePath.slice(parent.length)}`;
  if (parent === nodePath || !isIn(systemDirectories, point)) return [];
  checkMountSource(mount);
  const own = `/run/defaults${point}`;
  return isDirectory(mount.hostPath) ? [call("mkdir", "-p", own)] : [call("mkdir", "-p", dirname(own)), call("touch", own)];
}

/** The steps before the change of root. */
export function planRoot(files: NodeFiles, directory: string): string {
  const { isolateNodes } = files;
  const isShared = (path: string): boolean => !isolateNodes && !["/run", "/lost+found"].includes(path);
  const steps = readdirSync("/", { withFileTypes: true }).flatMap((entry) => {
    const path = `/${entry.name}`;
    const isSystem = systemDirectories.includes(path);
    if (kernelDirectories.includes(path)) return call("share", path, path);
    if (!isSystem && !isShared(path)) return [];
    if (isolateNodes && addOnDirectories.includes(path)) return planEmpty(path);
    if (entry.isSymbolicLink()) return call("link", readlinkSync(path), path);
    if (path === "/etc" && (isolateNodes || isRootless())) return planEtc(isolateNodes === true);
    return isSystem ? planCopyOnWrite(path) : `${call(entry.isDirectory() ? "share" : "share_read_only", path, path)} || true`;
  });
  const databases = isolateNodes ? [] : packageDatabases.filter((path) => existsSync(path) && lstatSync(path).isDirectory());
  // As in a container. Scripts give their registry's name the address 127.0.0.1 in the host's file.
  const hosts = files.kind === undefined ? [] : [`${call("printf", "%s localhost\\n", "127.0.0.1", "::1")} > /run/defaults/etc/hosts`];
  return [...hosts, ...mountsOf(files, directory).flatMap(planMountPoint), ...steps, ...databases.flatMap(planCopyOnWrite)].join("\n");
}

const overlay = (path: string, lower: string): string => call("copy_on_write", path, lower, isRootless() ? ",userxattr" : "");
const tryToShare = (path: string): string => `${call("share_read_only", path, path)} || true`;

/** An overlay does not show the mounts below its lower layer. */
const planCopyOnWrite = (path: string): string[] => [overlay(path, path), ...mountsBelow(path).map(tryToShare)];

function planEmpty(path: string): string[] {
  const lower = `/run/empty${path}`;
  const plugins = path === "/opt" && existsSync("/opt/cni/bin") ? readdirSync("/opt/cni/bin") : [];
  // A link, unlike a mount, can be replaced by the DaemonSet that installs a plugin of that name.
  const links = plugins.map((name) => call("ln", "-s", `/opt/cni/host-bin/${name}`, `${lower}/cni/bin/${name}`));
  if (links.length === 0) return [call("mkdir", "-p", lower), overlay(path, lower)];
  const directories = call("mkdir", "-p", `${lower}/cni/bin`, `${lower}/cni/host-bin`);
  return [directories, ...links, overlay(path, lower), call("share_read_only", "/opt/cni/bin", "/opt/cni/host-bin")];
}

/** A rootless overlay cannot copy up the files of the host's root user, whereas a copy belongs to the node's. It can also omit secrets. */
function planEtc(isIsolated: boolean): string[] {
  const { small, large, secret } = surveyEtc();
  return [
    "mkdir /run/etc",
    `${call("cp", "-RPp", ...small, "/run/etc")} 2>/dev/null || true`,
    ...(isIsolated ? [call("rm", "-rf", ...secret.map((path) => `/run${path}`))] : []),
    overlay("/etc", "/run/etc"),
    ...(isIsolated ? [] : large.map(tryToShare)),
  ];
}

function mountsBelow(path: string): string[] {
  const points = parseMountInfo(readSystemFile("/proc/self/mountinfo"))
    .map(({ point }) => point)
    .filter((point) => point.startsWith(`${path}/`) && existsSync(point));
  return [...new Set(points)].sort();
}

/** A read-only remount does not reach the mounts below it. */
function planMount(mount: NodeMount): string[] {
  checkMountSource(mount);
  const { hostPath, nodePath, readOnly } = mount;
  const source = realpathSync(hostPath);
  if (!readOnly) return [call("share", source, nodePath)];
  const below = mountsBelow(source).map((point) => call("share_read_only", point, nodePath + point.slice(source.length)));
  return [call("share_read_only", source, nodePath), ...below];
}

/** The steps after the change of root. `directory` is the node's own in the state directory. */
export function planMounts(files: NodeFiles, directory: string): string {
  const [{ isolateNodes, containerRuntime }, mounts] = [files, mountsOf(files, directory)];
  const state = resolve(directory, "../..");
  const covered = mounts.map(({ nodePath }) => resolve(nodePath));
  const present = [...systemDirectories.filter((path) => !addOnDirectories.includes(path)), ...nodeDirectories, ...covered];
  const programs = isolateNodes ? findProgramNeeds(files, basename(directory)).filter(({ path }) => !isIn(present, path)) : [];
  const resolvConf = resolvConfInRun();
  const isStateCovered = isolateNodes || isIn([...systemDirectories, ...covered], state);
  return [
    isolateNodes
      ? "mkdir -p /root /tmp /var/tmp; chmod 1777 /tmp /var/tmp; link /run /var/run; [ ! -d /dev/shm ] || mount -t tmpfs tmpfs /dev/shm"
      : `mkdir ${hostLib}; mount --rbind /var/lib ${hostLib}`,
    // Volumes have the same path in every lab, so that a fork finds its own.
    call("share", resolve(directory, "../volumes"), volumeDirectory),
    call("share", `${directory}/log`, "/var/log"),
    call("share", `${directory}/lib`, "/var/lib"),
    call("share", `${directory}/kubelet`, "/var/lib/kubelet"),
    `${call("share", `${directory}/manifests`, "/etc/kubernetes/manifests")} || true`,
    // What the host has there configures its own containers.
    `${call("share", `${directory}/system/cni`, "/etc/cni/net.d")} || true`,
    `${call("share", `${directory}/system/containerd`, "/etc/containerd")} || true`,
    ...(containerRuntime === "embedded" ? [call("link", new URL(runtimeSocket).pathname, new URL(containerdSocket).pathname)] : []),
    ...(resolvConf !== undefined && existsSync(resolvConf) ? [call("share_read_only", resolvConfOf({ state }), resolvConf)] : []),
    ...programs.map(planNeed),
    ...[...mounts].sort((a, b) => a.nodePath.length - b.nodePath.length).flatMap(planMount),
    ...(isStateCovered ? prepareStateNeeds(files, directory).map(planNeed) : []),
  ].join("\n");
}

const planNeed = ({ path, readOnly }: NodeNeed): string => call(readOnly ? "share_read_only" : "share", realpathSync(path), path);
