// What an isolated node still needs of the host, outside the system directories: its programs, and its own part of the lab's state.
import { closeSync, existsSync, mkdirSync, openSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import { findProgram } from "@lenj/base/programs";
import { effectiveComponents, mergeSettings } from "../../../../topology/component-settings.js";
import { type LabConfig, resolvConfOf } from "../../../../topology/config.js";

/** A path that is the same on the host and on the node. */
export interface NodeNeed {
  readonly path: string;
  readonly readOnly: boolean;
}

const nodeComponents = ["kubelet", "runtime", "proxy"];
const commands = ["nft", "ip", "conntrack", "crictl", "containerd", "containerd-shim-runc-v2", "runc"];
const readOnly = (path: string): NodeNeed => ({ path, readOnly: true });
const writable = (path: string): NodeNeed => ({ path, readOnly: false });

/** `directory` is the node's own in the state directory. Creates what must exist before it can be mounted. */
export function prepareStateNeeds(
  { member, hasSystemPods, lacksServiceProxy }: Pick<LabConfig, "member" | "hasSystemPods" | "lacksServiceProxy">,
  directory: string,
): NodeNeed[] {
  const [state, node] = [resolve(directory, "../.."), basename(directory)];
  const logs = [...nodeComponents, ...(lacksServiceProxy ? ["routes"] : [])].map((kind) => `${state}/logs/${node}_${kind}.log`);
  for (const path of ["logs", "cni", "hosts/volumes"]) mkdirSync(`${state}/${path}`, { recursive: true });
  mkdirSync(`${state}/hosts/images`, { recursive: true, mode: 0o711 });
  // biome-ignore lint/plugin: logs need not survive a power cut
  for (const log of logs) closeSync(openSync(log, "a", 0o600));
  const credentials = ["pki/ca.crt", `pki/${node}.crt`, `pki/${node}.key`];
  const kubeconfigs = [node, `${node}-proxy`].map((name) => readOnly(`${state}/kubeconfigs/${name}`));
  return [
    // The kubelet serves the components' logs as those of their pods.
    ...(hasSystemPods ? [readOnly(`${state}/logs`)] : []),
    // On a joined host, the directory has only this node's, and the kubelet replaces its own when it rotates its certificate.
    ...(member === undefined ? kubeconfigs : [writable(`${state}/kubeconfigs`)]),
    ...[directory, `${state}/hosts/images`, `${state}/hosts/volumes`, `${state}/component-output`, ...logs].map(writable),
    ...[...credentials.map((path) => `${state}/${path}`), `${state}/cni`, resolvConfOf({ state })].map(readOnly),
  ].filter(({ path }) => existsSync(path));
}

/** Node.js with its libraries, Lenj, the commands that components run, and the files and binaries that the user's settings name. */
export function findProgramNeeds(config: Pick<LabConfig, "components" | "upstream">, node: string): NodeNeed[] {
  const components = effectiveComponents(config);
  const settings = nodeComponents.map((kind) => mergeSettings(components[kind], components[`${node}/${kind}`]));
  const named = settings.flatMap(({ args = [] }) => args.flatMap((arg) => /^[^=]*=(\/.+)$/.exec(arg)?.[1]?.split(",") ?? []));
  const programs = [
    process.execPath,
    ...settings.flatMap(({ binary }) => binary ?? []),
    ...commands.flatMap((name) => findProgram(name) ?? []),
  ];
  return [
    ...[...programs, ...sharedLibraries(), ...installationParts()].filter(existsSync).map(readOnly),
    ...named.filter(existsSync).map((path) => ({ path, readOnly: !statSync(path).isDirectory() })),
  ].filter(({ path }) => path.startsWith("/"));
}

/** A checkout may hold the user's files and labs too. An installed package has its dependencies beside it. */
function installationParts(): string[] {
  const modules = /^.*?\/node_modules(?=\/)/.exec(lenjPath())?.[0];
  return modules === undefined ? ["dist", "node_modules", "packages", "proto", "scripts", "package.json"].map(lenjPath) : [modules];
}

let libraries: string[] | undefined;

/** By the names under which the loader found them. */
function sharedLibraries(): string[] {
  // Otherwise the report looks up the name of each peer in DNS.
  Object.assign(process.report ?? {}, { excludeNetwork: true });
  libraries ??= (process.report?.getReport() as { sharedObjects?: string[] } | undefined)?.sharedObjects ?? [];
  return libraries.filter((path) => path.startsWith("/") && !path.endsWith(".node")).map((path) => resolve(path));
}
