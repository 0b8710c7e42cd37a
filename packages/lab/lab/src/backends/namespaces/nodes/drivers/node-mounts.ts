// What a node sees of the host's file system, as calls of the functions in node-init.sh.
//
// M1. A node has its own root directory. The host's system directories are copy-on-write there, or else read-only.
// M2. The host's other top-level directories are shared, unless the node is isolated.
// M3. Paths that the user chose are mounted after the change of root, so that symbolic links in them resolve on the node.

import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import { isRootless, readSystemFile } from "../../../../host/drivers/user-namespace.js";
import { quoteForShell } from "../../../../text/shell.js";
import { type LabConfig, type NodeMount, resolvConfOf } from "../../../../topology/config.js";
import { volumeDirectory } from "../../../../topology/control-plane.js";
import { containerdSocket, runtimeSocket } from "../../../../topology/nodes.js";
import { resolvConfInRun } from "../../network/drivers/lab-resolver.js";
import { hostLib } from "./node-lib.js";

export type NodeFiles = Pick<LabConfig, "isolateNodes" | "mounts" | "containerRuntime">;

const systemDirectories = ["/bin", "/boot", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/nix", "/opt", "/sbin", "/usr"];
/** A package that is installed on a node must not be recorded as installed on the host. */
const packageDatabases = ["/var/cache/debconf", ...["apt", "dnf", "dpkg", "pacman", "rpm"].map((name) => `/var/lib/${name}`)];
const kernelDirectories = ["/dev", "/proc", "/sys"];
/** The checkout, or the node_modules directory that has Lenj and its dependencies. */
const installation = resolve(lenjPath()).replace(/(\/node_modules)\/.*/, "$1");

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
  throw new Error(`Cannot mount ${hostPath} at ${resolve(nodePath)}: ${reason}. ${advice}.`);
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
    if (entry.isSymbolicLink()) return call("link", readlinkSync(path), path);
    return isSystem ? planCopyOnWrite(path) : `${call(entry.isDirectory() ? "share" : "share_read_only", path, path)} || true`;
  });
  const databases = isolateNodes ? [] : packageDatabases.filter((path) => existsSync(path) && lstatSync(path).isDirectory());
  return [...mountsOf(files, directory).flatMap(planMountPoint), ...steps, ...databases.flatMap(planCopyOnWrite)].join("\n");
}

function planCopyOnWrite(path: string): string[] {
  // A rootless overlay cannot copy up the files of the host's root user. A copy of what is readable in /etc belongs to the node's.
  const isCopied = isRootless() && path === "/etc";
  // An overlay does not show the mounts below its lower layer.
  const below = isCopied ? [] : mountsBelow(path);
  return [
    ...(isCopied ? ["cp -RPp /etc /run/etc 2>/dev/null || true"] : []),
    call("copy_on_write", path, isCopied ? "/run/etc" : path, isRootless() ? ",userxattr" : ""),
    ...below.map((point) => `${call("share_read_only", point, point)} || true`),
  ];
}

function mountsBelow(path: string): string[] {
  const points = [...readSystemFile("/proc/self/mounts").matchAll(/^\S+ (\S+)/gm)]
    .map(([, point = ""]) => point.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8))))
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
  const programs = [process.execPath, resolve(process.execPath, "../../lib"), installation].filter(
    (path) => isolateNodes && existsSync(path) && !isIn(systemDirectories, path),
  );
  const resolvConf = resolvConfInRun();
  const isStateCovered = isolateNodes || isIn([...systemDirectories, ...mounts.map(({ nodePath }) => resolve(nodePath))], state);
  return [
    isolateNodes
      ? "mkdir -p /root /tmp /var/tmp; chmod 1777 /tmp /var/tmp; link /run /var/run"
      : `mkdir ${hostLib}; mount --rbind /var/lib ${hostLib}`,
    // Volumes have the same path in every lab, so that a fork finds its own.
    call("share", resolve(directory, "../volumes"), volumeDirectory),
    call("share", `${directory}/log`, "/var/log"),
    call("share", `${directory}/lib`, "/var/lib"),
    call("share", `${directory}/kubelet`, "/var/lib/kubelet"),
    `${call("share", `${directory}/manifests`, "/etc/kubernetes/manifests")} || true`,
    ...(containerRuntime === "embedded" ? [call("link", new URL(runtimeSocket).pathname, new URL(containerdSocket).pathname)] : []),
    ...(resolvConf !== undefined && existsSync(resolvConf) ? [call("share_read_only", resolvConfOf({ state }), resolvConf)] : []),
    ...programs.map((path) => call("share_read_only", realpathSync(path), path)),
    ...[...mounts].sort((a, b) => a.nodePath.length - b.nodePath.length).flatMap(planMount),
    ...(isStateCovered ? [call("share", state, state)] : []),
  ].join("\n");
}
