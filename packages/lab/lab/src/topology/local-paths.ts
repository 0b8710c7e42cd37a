// Where the controller manager of a kind cluster finds each node's /var/local-path-provisioner on the host. Pure.
import type { LabConfig, LabPaths, NodeMount } from "./config.js";
import { nodesOf } from "./nodes.js";

const localPathRoot = "/var/local-path-provisioner";

/** The mounts that put the volumes of a kind cluster on the host. */
export const localPathMountsOf = ({ kind, mounts = [] }: LabConfig): NodeMount[] =>
  kind === undefined ? [] : mounts.filter(({ nodePath }) => `${nodePath}/`.replace(/\/+/g, "/") === `${localPathRoot}/`);

export function localPathArgsOf(config: LabConfig, paths: LabPaths): string[] {
  if (config.kind === undefined) return [];
  const own = localPathMountsOf(config);
  const mounts = nodesOf(config).flatMap(({ name }) => {
    const mount = own.findLast(({ node = name }) => node === name);
    return mount === undefined ? [] : [`--local-path-mount=${name}=${mount.readOnly ? "" : mount.hostPath}`];
  });
  // See node-init.sh. A node that is not isolated has the host's /var.
  return [`--local-path-node-root=${config.isolateNodes ? `${paths.hosts}/{node}/system/root` : "/"}`, ...mounts];
}
