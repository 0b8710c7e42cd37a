// A node's own /var/lib: manifests of storage and device drivers look for the kubelet there, and keep the node's data beside it.
//
// V1. What the host has in its /var/lib stays in reach, by links to where the node's init shows it. What pods add is the node's alone.
import { mkdirSync, readdirSync, readlinkSync, symlinkSync, unlinkSync } from "node:fs";

/** Where a node sees the host's /var/lib. Stored links contain this path. */
export const hostLib = "/run/lenj/machine-lib";

/** Before each power on. */
export function prepareNodeLib(directory: string, isIsolated: boolean): void {
  mkdirSync(`${directory}/kubelet`, { recursive: true });
  const own = new Set<string>();
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = `${directory}/${entry.name}`;
    if (entry.isSymbolicLink() && readlinkSync(path).startsWith(hostLib)) unlinkSync(path);
    else own.add(entry.name);
  }
  for (const name of isIsolated ? [] : readdirSync("/var/lib"))
    if (!own.has(name)) symlinkSync(`${hostLib}/${name}`, `${directory}/${name}`);
}
