// `lenj kind create cluster` and `lenj kind delete`.

import { existsSync, mkdirSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { text as readAll } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import { attempt, kubernetesRelease, messageOf } from "@lenj/base";
import { type KindCluster, quoteIfNeeded } from "@lenj/lab";
import { openMapping, removeNamespaces } from "@lenj/lab/backends";
import { changeKindNetwork, findLabToStop, type Lab, readUserText, stateOfKindCluster } from "@lenj/lab/drivers";
import type { Command } from "commander";
import { findUpstream } from "../drivers/find-upstream.js";
import { hostSocketVariable, repeatOnHost } from "../drivers/host-commands.js";
import { type ConvertedCluster, convertClusterFile } from "../kind/cluster-file.js";
import { findCluster, type Log, listClusters, nodeNamesOf, withClusterLock } from "../kind/drivers/clusters.js";
import { findUnusablePorts } from "../kind/drivers/host-ports.js";
import { authorityOf, checkContextIsFree, contextOf, exportKubeconfig, removeKubeconfig } from "../kind/drivers/kubeconfig.js";
import { withOwnComponents } from "../kind/own-components.js";
import { resolveValues } from "../lab-file/components.js";
import { describeRefused } from "../lab-file/conversion.js";
import { honoursFlag, takesText } from "../lab-file/drivers/check-components.js";
import { NotReadyError, PortInUseError } from "../start-errors.js";
import type { UpFlags } from "../up-options.js";
import { releaseOfUpstream } from "../upstream-options.js";
import { down } from "./down.js";
import { startLab } from "./up.js";
import { readUpConfig, withAbsolutePaths } from "./up-config.js";

export interface CreateOptions {
  readonly name?: string | undefined;
  readonly config?: string;
  readonly image?: string;
  readonly retain?: boolean;
  readonly kubeconfig?: string;
}

/** The user's programs may need Lenj's usual ports, such as 9443 for a webhook. */
const defaults: UpFlags = { compact: true, isolateNodes: true, registryPort: 0, ingressPort: 0, ingressTlsPort: 0 };

/** `up` is the command `lenj up`, whose options $LENJ_KIND_OPTIONS names. */
export async function createCluster(options: CreateOptions, up: Command, log: Log): Promise<void> {
  const hostSocket = process.env[hostSocketVariable];
  if (hostSocket !== undefined) {
    // The file may be a pipe that only this process has.
    const text = await readConfigText(options.config);
    process.exitCode = await repeatOnHost(hostSocket, text === undefined ? [] : ["--config=-"], text ?? "");
    return;
  }
  const file = process.env["LENJ_KIND_OPTIONS"];
  const own = file ? readUpConfig(file, up) : {};
  const release = own.upstream === undefined ? undefined : releaseOfUpstream(await findUpstream(own.upstream));
  const cluster = await readCluster(options, release ?? own.kubernetesVersion ?? kubernetesRelease);
  if (process.platform !== "linux") throw new Error("`lenj kind` needs Linux or WSL2. On this host, use `lenj up --config FILE`.");
  const { name } = cluster.flags.kind;
  const check = async (): Promise<void> => {
    checkNameIsFree(name, stateOfKindCluster(name));
    const refused = [...cluster.refused, ...(await findUnusablePorts(cluster.listeners))];
    if (refused.length > 0) throw new Error(`${prefixOf(options.config)}${describeRefused(refused, "use kind itself for this cluster")}`);
  };
  if (cluster.refused.length > 0) return await check();
  // Another command that creates this cluster has its ports before it has its files.
  await withClusterLock(name, () => check().then(() => startCluster(cluster, options, own, log)));
}

async function startCluster({ flags }: ConvertedCluster, options: CreateOptions, allOwn: UpFlags, log: Log): Promise<void> {
  const { name } = flags.kind;
  const state = stateOfKindCluster(name);
  await checkContextIsFree(name, options.kubeconfig);
  try {
    log(`Creating cluster "${name}" ...`);
    const own = withoutDecided(allOwn, flags, Boolean(options.config), log);
    const given = withAbsolutePaths({ ...flags, components: resolveValues(flags.components ?? {}, takesText) }, ".");
    // As Docker does.
    for (const { hostPath } of given.mount ?? []) if (!existsSync(hostPath)) attempt(() => mkdirSync(hostPath, { recursive: true }));
    const { components, overridden } = withOwnComponents(given.components, own.components);
    for (const option of overridden) log(`${option} in $LENJ_KIND_OPTIONS is ignored, because the kind configuration sets it`, "warning");
    const merged: UpFlags = {
      ...defaults,
      ...given,
      ...own,
      mount: [...(given.mount ?? []), ...(own.mount ?? [])],
      components,
      kind: await withChosenPorts(flags.kind),
    };
    const systemPods = own.upstream === undefined;
    const lab = await startLab({ ...merged, backend: "namespaces", systemPods, state }, (text) => log(` • ${text}`));
    const network = process.env["KIND_EXPERIMENTAL_DOCKER_NETWORK"] || "kind";
    await changeKindNetwork((current) => ({ ...current, name: network }));
    const { ingress, registry } = lab.config.ports;
    log(` • Lenj's ingress proxy is at the ports ${ingress?.join(" and ")}, and its registry at localhost:${registry}`);
    await exportKubeconfig(name, lab, options.kubeconfig, false, log);
  } catch (error) {
    const lab = findCluster(name);
    if (options.retain !== true && lab !== undefined) await destroy(lab);
    if (error instanceof PortInUseError && error.flag === "--port")
      throw new PortInUseError(error.flag, error.cause, "Change networking.apiServerPort.");
    if (!(error instanceof NotReadyError) || options.retain === true) throw error;
    throw new NotReadyError(error.problem, "Add --retain to keep the cluster and its logs.", { cause: error });
  }
  const explicit = options.kubeconfig ? ` --kubeconfig ${quoteIfNeeded(options.kubeconfig)}` : "";
  log(`You can now use your cluster with:\n\nkubectl cluster-info --context ${contextOf(name)}${explicit}\n`);
  log(`To inject faults, see \`lenj --name ${contextOf(name)} --help\`.`);
}

/** Those of $LENJ_KIND_OPTIONS, except what the command line or the kind configuration decides. */
function withoutDecided(own: UpFlags, cluster: UpFlags, hasFile: boolean, log: Log): UpFlags {
  const file = process.env["LENJ_KIND_OPTIONS"];
  const { kubernetesVersion, nodes, port, ipFamilies, podSubnet, serviceSubnet, podNetwork, serviceProxy } = cluster;
  const decided: Readonly<Record<string, unknown>> = {
    backend: "namespaces",
    systemPods: own.upstream === undefined,
    kubernetesVersion,
    ipFamilies,
    podSubnet,
    serviceSubnet,
    podNetwork,
    serviceProxy,
    ...(hasFile && { nodes, port: port || undefined }),
  };
  const entries = Object.entries(own).filter(([key, value]) => {
    if (isDeepStrictEqual(decided[key] ?? value, value)) return true;
    log(`${key.replace(/[A-Z]/g, "-$&").toLowerCase()} in ${file} is ignored, because this cluster has ${decided[key]}`, "warning");
    return false;
  });
  return Object.fromEntries(entries);
}

const prefixOf = (config: string | undefined): string => (config ? `${config === "-" ? "standard input" : config}: ` : "");

const readConfigText = async (config: string | undefined): Promise<string | undefined> =>
  config === "-" ? await readAll(process.stdin) : config ? readUserText(config) : undefined;

async function readCluster({ name, config, image }: CreateOptions, defaultVersion: string): Promise<ConvertedCluster> {
  const text = await readConfigText(config);
  try {
    return convertClusterFile(text, {
      name,
      image,
      defaultVersion,
      honoursFlag,
      logDirectoryOf: (cluster, node) => `${stateOfKindCluster(cluster)}/hosts/${node}/log`,
    });
  } catch (cause) {
    throw new Error(`${prefixOf(config)}${messageOf(cause)}`, { cause });
  }
}

function checkNameIsFree(name: string, state: string): void {
  if (findLabToStop(state) === undefined) return;
  if (findCluster(name) === undefined)
    throw new Error(
      `an ordinary lab is named ${contextOf(name)}. Choose another name, or delete it: lenj --name ${contextOf(name)} down --purge`,
    );
  throw new Error(`node(s) already exist for a cluster with the name "${name}"`);
}

/** A kubeconfig and `docker port` need ports that stay the same. The endpoint's mapping is the last. */
async function withChosenPorts(kind: KindCluster): Promise<KindCluster> {
  const given = kind.portMappings ?? [];
  if (given.every(({ hostPort }) => hostPort !== 0)) return kind;
  const sockets = await Promise.all(given.map((mapping) => (mapping.hostPort === 0 ? openMapping(mapping) : undefined)));
  const portMappings = given.map((mapping, at) => ({
    ...mapping,
    hostPort: (sockets[at]?.address() as AddressInfo | undefined)?.port ?? mapping.hostPort,
  }));
  for (const socket of sockets) socket?.close();
  return { ...kind, portMappings, ...(kind.endpoint && { endpoint: kind.endpoint.replace(/:0$/, `:${portMappings.at(-1)?.hostPort}`) }) };
}

/** Nothing is kept, so nothing has to stop in order. */
async function destroy(lab: Lab): Promise<void> {
  await removeNamespaces(lab);
  await down({ state: lab.paths.state, purge: true, print: () => {} });
}

/** A cluster that does not exist is no error. */
export async function deleteCluster(name: string, kubeconfig: string | undefined, log: Log): Promise<void> {
  if (findCluster(name) === undefined) return;
  await withClusterLock(name, async () => {
    const lab = findCluster(name);
    if (lab === undefined) return;
    const [authority, nodes] = [authorityOf(lab), nodeNamesOf(lab).map((node) => `"${node}"`)];
    await destroy(lab);
    log(`Deleted nodes: [${nodes.join(" ")}]`);
    if (authority !== undefined) await removeKubeconfig(name, authority, kubeconfig);
  });
}

/** Undefined names all of them. */
export async function deleteClusters(given: readonly string[] | undefined, kubeconfig: string | undefined, log: Log): Promise<void> {
  const names = given ?? listClusters();
  const results = await Promise.allSettled(names.map((name) => deleteCluster(name, kubeconfig, log)));
  log(`Deleted clusters: [${names.flatMap((name, at) => (results[at]?.status === "fulfilled" ? `"${name}"` : [])).join(" ")}]`);
  const failures = results.flatMap((one, at) =>
    one.status === "rejected" ? `failed to delete cluster "${names[at]}": ${messageOf(one.reason)}` : [],
  );
  if (failures.length > 0) throw new Error(failures.join("\n"));
}
