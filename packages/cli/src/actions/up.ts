// `lenj up`: from nothing, or from whatever a crash left, to a lab in which everything is Ready.

import type { Server } from "node:net";
import { availableParallelism, totalmem } from "node:os";
import { SystemClock } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import { ensureBuiltInImages } from "@lenj/images/build";
import { ImageStore } from "@lenj/images/store";
import { ControlClient } from "@lenj/lab/api/drivers/control-client";
import { refuseContainers } from "@lenj/lab/api/drivers/control-of";
import { startMachineHelper } from "@lenj/lab/backends/namespaces/drivers/host-helper";
import { enterWorld, isRoot, leaveWorld, listenLocally, probeWorld } from "@lenj/lab/backends/namespaces/drivers/lab-namespaces";
import { closeOutside, openOutside, writeResolvConf } from "@lenj/lab/backends/namespaces/network/drivers/outside";
import { detectCgroups } from "@lenj/lab/backends/namespaces/nodes/drivers/cgroups";
import { installMissing, missingPrograms } from "@lenj/lab/host/drivers/programs";
import { describeProblems, requiredPrograms, rootlessLimits } from "@lenj/lab/host/requirements";
import { startJoinHelper } from "@lenj/lab/remote-hosts/drivers/join-helper";
import { finishRewind } from "@lenj/lab/snapshots/drivers/snapshots";
import { rememberLab } from "@lenj/lab/state/drivers/known-labs";
import { findLab, kubeconfigVariableOf, type Lab, labIdentity, labPaths, writeLab } from "@lenj/lab/state/drivers/lab-state";
import { ensureCredentials } from "@lenj/lab/state/drivers/pki";
import { checkNewStateDirectory, createStateDirectory } from "@lenj/lab/state/drivers/state-directory";
import { plural } from "@lenj/lab/text/plural";
import { quoteForShell } from "@lenj/lab/text/shell";
import { ordinals } from "@lenj/lab/topology/addresses";
import { groupByProcess } from "@lenj/lab/topology/compact";
import type { ContainerRuntime, LabConfig } from "@lenj/lab/topology/config";
import { keptNodes, realGroupsOf, realGroupsProblem } from "@lenj/lab/topology/group-nodes";
import { type ClockOptions, describeClock, isOtherClock, planClock } from "@lenj/lab/topology/lab-clock";
import { formatPublishedPort, type PublishedPort, publishedListener } from "@lenj/lab/topology/published-port";
import { planTopology } from "@lenj/lab/topology/topology";
import type { IPFamily } from "../arguments.js";
import { followStart } from "../drivers/follow-start.js";
import { hasExamples } from "./examples.js";
import { refreshKubeconfig } from "./kubeconfig.js";

export interface UpOptions extends ClockOptions {
  readonly state: string;
  readonly nodes?: number;
  readonly storeReplicas?: number;
  readonly apiservers?: number;
  readonly dnsReplicas?: number;
  /** Whether components share processes. */
  readonly compact?: boolean;
  readonly port?: number;
  readonly containerRuntime?: ContainerRuntime;
  readonly nodeMemoryBytes?: number;
  readonly nodeCpus?: number;
  readonly nodeDiskBytes?: number;
  readonly evictionAfterSeconds?: number;
  /** Instead of the last start's. */
  readonly publish?: readonly PublishedPort[];
  /** 0: none from now on. */
  readonly pretendNodes?: number;
  /** Whether images that nodes ask for are pulled on the machine's side. */
  readonly pullThrough?: boolean;
  /** Whether pods and nodes reach what the machine reaches. */
  readonly outside?: boolean;
  /** Instead of the last start's. */
  readonly nodeGroups?: readonly string[];
  /** Families of the cluster's addresses, the first one's first. */
  readonly ipFamilies?: readonly IPFamily[];
}

/** Brings the lab up, printing each step to standard output. Throws Error with what has to change where it cannot. */
export async function up(options: UpOptions): Promise<void> {
  const startedMs = performance.now();
  const say = (text: string): void => {
    process.stdout.write(`[${((performance.now() - startedMs) / 1000).toFixed(1).padStart(5)} s] ${text}\n`);
  };
  const existing = findLab(options.state);
  if (existing === undefined) checkNewStateDirectory(labPaths(options.state).state);
  if (existing !== undefined) refuseContainers(existing, "docker compose up -d");
  if (existing?.config.member !== undefined)
    throw new Error(`${options.state} has a node of another machine's lab: \`lenj join\` starts it`);
  if (existing !== undefined && (await new ControlClient(existing).isUp())) {
    const different = differencesOf(options, existing.config);
    if (different.length > 0)
      throw new Error(
        `The lab is up with ${different.join(" and ")}, which cannot change while it runs${onlyNodesDiffer(options, existing.config) ? ` this way: \`lenj scale nodes ${options.nodes}\`, or` : ":"} \`lenj down\` first, then the same command again. What is in the cluster stays.`,
      );
    say("lab is already up");
    await makeOwnImages(existing, say);
    await followStart(existing, say, true);
    printNextSteps(existing);
    return;
  }
  await checkHost(say);
  if (existing !== undefined) {
    await leaveWorld(existing);
    await closeOutside(existing);
    finishRewind(existing.paths);
  }

  const { lab, listeners } = await openListeners(options, existing);
  try {
    await writeState(lab, existing === undefined);
    rememberLab(lab.config.id, lab.paths.state);
    refreshKubeconfig(lab);
    say(existing === undefined ? "cluster CA and certificates made" : "state of an earlier start found");
    say(
      `starting ${groupByProcess(planTopology(lab.config, lab.paths).processes).length} processes (some seconds, more on a busy machine)`,
    );
    if (lab.config.hasOutside === true) writeResolvConf(lab.paths);
    await enterWorld(lab, listeners);
    if (lab.config.hasOutside === true) await openOutside(lab);
    startMachineHelper(lab);
    if (lab.config.joinAddress !== undefined)
      await startJoinHelper(lab).catch((error: Error) => say(`nodes of other machines stay away: ${error.message}`));
  } finally {
    for (const { server } of listeners) server.close();
  }
  // The processes need none to start.
  await makeOwnImages(lab, say);
  await followStart(lab, say);
  printNextSteps(lab);
}

async function writeState(lab: Lab, isNew: boolean): Promise<void> {
  const undo = isNew ? createStateDirectory(lab.paths.state) : undefined;
  try {
    writeLab(lab);
    await ensureCredentials(lab.config, lab.paths, new SystemClock().wallMs());
  } catch (error) {
    undo?.();
    throw error;
  }
}

async function makeOwnImages({ paths }: Lab, say: (text: string) => void): Promise<void> {
  const made = await ensureBuiltInImages(new ImageStore(`${paths.state}/registry`));
  if (made.length > 0) say(`images of this machine's programs: ${made.join(", ")}`);
}

const onlyNodesDiffer = (options: UpOptions, config: LabConfig): boolean =>
  options.nodes !== config.nodes && differencesOf({ ...options, nodes: config.nodes }, config).length === 0;

const familiesOf = ({ hasIPv6 }: LabConfig): string => (hasIPv6 === true ? "ipv4,ipv6" : "ipv4");

/** What was asked for and is otherwise in the lab that runs, in its words. */
function differencesOf(options: UpOptions, config: LabConfig): string[] {
  const differs = (asked: unknown, is: unknown): boolean => asked !== undefined && asked !== is;
  return [
    ...(differs(options.nodes, config.nodes) ? [plural(config.nodes, "node")] : []),
    ...(differs(options.storeReplicas, config.storeReplicas) ? [plural(config.storeReplicas, "store replica")] : []),
    ...(differs(options.apiservers, config.apiservers ?? 1) ? [plural(config.apiservers ?? 1, "api-server")] : []),
    ...(differs(options.dnsReplicas, config.dnsReplicas ?? 1) ? [plural(config.dnsReplicas ?? 1, "DNS replica")] : []),
    ...(differs(options.port, config.ports.apiserver) ? [`port ${config.ports.apiserver}`] : []),
    ...(differs(options.containerRuntime, config.containerRuntime) ? [`the ${config.containerRuntime} runtime`] : []),
    ...(differs(options.nodeMemoryBytes, config.nodeMemoryBytes) ? ["another --node-memory"] : []),
    ...(differs(options.nodeCpus, config.nodeCPUs) ? ["another --node-cpus"] : []),
    ...(differs(options.nodeDiskBytes, config.nodeDiskBytes) ? ["another --node-disk"] : []),
    ...(differs(options.pretendNodes, config.pretendNodes ?? 0) ? [plural(config.pretendNodes ?? 0, "pretend node")] : []),
    ...(differs(options.nodeGroups?.join(" "), (config.nodeGroups ?? []).join(" ")) ? ["other --node-group"] : []),
    ...(differs(options.ipFamilies?.join(), familiesOf(config)) ? [`--ip-families ${familiesOf(config)}`] : []),
    ...(isOtherClock(options, config.clock) ? [describeClock(config.clock)] : []),
    ...(differs(options.compact, config.isCompact ?? false) ? ["another --compact"] : []),
    ...(differs(options.outside, config.hasOutside ?? false) ? ["another --outside"] : []),
    ...(differs(options.pullThrough, config.pullThrough ?? true) ? ["another --pull-through"] : []),
    ...(differs(options.evictionAfterSeconds, config.evictionAfterSeconds) ? ["another --eviction-after"] : []),
    ...(differs(options.publish?.map(formatPublishedPort).join(), config.published?.map(formatPublishedPort).join())
      ? ["other --publish"]
      : []),
  ];
}

/** Throws Error with everything that is missing. */
export async function checkHost(say: (text: string) => void): Promise<void> {
  let missing = missingPrograms(requiredPrograms);
  if (missing.some(({ isOptional }) => isOptional !== true) && isRoot()) {
    say(`installing ${[...new Set(missing.map(({ debianPackage }) => debianPackage))].join(", ")}`);
    await installMissing(missing);
    missing = missingPrograms(requiredPrograms);
  }
  for (const { program, debianPackage, why } of missing.filter(({ isOptional }) => isOptional))
    say(`going on without the program "${program}" (Debian package ${debianPackage}), which ${why}`);
  missing = missing.filter(({ isOptional }) => isOptional !== true);
  const problems = describeProblems({
    isRoot: isRoot(),
    world: missing.length > 0 ? { ok: true } : await probeWorld(),
    missingPrograms: missing,
  });
  if (problems.length > 0) throw new Error(problems.join("\n"));
  if (!isRoot()) for (const limit of rootlessLimits) say(limit);
}

/** Fixes the configuration and takes the ports on 127.0.0.1: the ones of the last start, or asked for, or free ones. */
async function openListeners(
  options: UpOptions,
  existing: Lab | undefined,
): Promise<{ lab: Lab; listeners: { name: string; server: Server }[] }> {
  const last = existing?.config;
  const isCompact = options.compact ?? last?.isCompact ?? false;
  const storeReplicas = last?.storeReplicas ?? options.storeReplicas ?? (isCompact ? 1 : 3);
  if (last !== undefined && options.storeReplicas !== undefined && options.storeReplicas !== last.storeReplicas) {
    throw new Error(
      `This lab was made with ${last.storeReplicas} store replicas; \`lenj down --purge\` first to make one with ${options.storeReplicas}`,
    );
  }
  const hasIPv6 = options.ipFamilies === undefined ? last?.hasIPv6 === true : options.ipFamilies.includes("ipv6");
  if (last !== undefined && hasIPv6 !== (last.hasIPv6 === true))
    throw new Error(
      `This lab's addresses are ${familiesOf(last)}; \`lenj down --purge\` first to make one with --ip-families ${options.ipFamilies}`,
    );
  if (last !== undefined && isOtherClock(options, last.clock))
    throw new Error("Objects of this lab have times of another clock; `lenj down --purge` first to make one with --clock");
  const clock = last?.clock ?? planClock(options, new SystemClock().wallMs());
  if (clock !== undefined && options.containerRuntime === "containerd")
    throw new Error("containerd knows the machine's time only: --clock needs the embedded runtime");
  const nodeDiskBytes = nodeDiskOf(options, last);
  const listeners: { name: string; server: Server }[] = [];
  const open = async (name: string, asked: number | undefined, preferred: number, flag = "--port"): Promise<number> => {
    const server =
      asked === undefined
        ? await listenLocally(preferred).catch(() => listenLocally(0))
        : await listenLocally(asked).catch((error: Error) => {
            throw new Error(`${error.message}: choose another ${flag}`, { cause: error });
          });
    listeners.push({ name, server });
    return (server.address() as { port: number }).port;
  };
  try {
    const apiserver = await open("apiserver", options.port, last?.ports.apiserver ?? 6443);
    const grpc = await open("grpc", undefined, last?.ports.grpc ?? 0);
    const stores: number[] = [];
    for (const n of ordinals(storeReplicas)) stores.push(await open(`store-${n}`, undefined, last?.ports.stores[n - 1] ?? 0));
    const [http = 9080, https = 9443] = last?.ports.ingress ?? [];
    const ingress = [await open("ingress-http", undefined, http), await open("ingress-https", undefined, https)] as const;
    const published = options.publish ?? last?.published;
    for (const { port } of published ?? []) await open(publishedListener(port), port, port, "--publish");
    const nodeMemoryBytes = options.nodeMemoryBytes ?? last?.nodeMemoryBytes;
    const nodeCPUs = options.nodeCpus ?? last?.nodeCPUs;
    const evictionAfterSeconds = options.evictionAfterSeconds ?? last?.evictionAfterSeconds;
    const apiservers = options.apiservers ?? last?.apiservers ?? 1;
    const dnsReplicas = options.dnsReplicas ?? last?.dnsReplicas ?? 1;
    const pretendNodes = options.pretendNodes ?? last?.pretendNodes ?? 0;
    const hasOutside = options.outside ?? last?.hasOutside ?? false;
    if (hasOutside && !isRoot()) throw new Error("Only root can let a lab out through this machine: --outside needs `lenj up` as root");
    const pullThrough = options.pullThrough ?? last?.pullThrough ?? true;
    const config: LabConfig = {
      id: labIdentity(options.state),
      nodes: options.nodes ?? last?.nodes ?? 3,
      storeReplicas,
      ports: { apiserver, grpc, stores, ingress },
      containerRuntime: options.containerRuntime ?? last?.containerRuntime ?? "embedded",
      ...(nodeMemoryBytes === undefined ? {} : { nodeMemoryBytes }),
      ...(nodeCPUs === undefined ? {} : { nodeCPUs }),
      ...(nodeDiskBytes === undefined ? {} : { nodeDiskBytes }),
      ...(evictionAfterSeconds === undefined ? {} : { evictionAfterSeconds }),
      ...(published === undefined ? {} : { published }),
      ...(apiservers === 1 ? {} : { apiservers }),
      ...(dnsReplicas === 1 ? {} : { dnsReplicas }),
      ...(clock === undefined ? {} : { clock }),
      ...(pretendNodes === 0 ? {} : { pretendNodes }),
      ...(pullThrough ? {} : { pullThrough }),
      ...(hasOutside ? { hasOutside } : {}),
      ...groupsOf(options, last),
      ...(isCompact ? { isCompact } : {}),
      ...(hasIPv6 ? { hasIPv6 } : {}),
      ...(last?.joinAddress === undefined ? {} : { joinAddress: last.joinAddress }),
    };
    return { lab: { config, paths: labPaths(options.state) }, listeners };
  } catch (error) {
    for (const { server } of listeners) server.close();
    throw error;
  }
}

/** Throws Error where this machine cannot have the real nodes that they may grow to. */
function groupsOf(options: UpOptions, last: LabConfig | undefined): Pick<LabConfig, "nodeGroups" | "groupNodes"> {
  const nodeGroups = options.nodeGroups ?? last?.nodeGroups ?? [];
  const real = realGroupsOf(nodeGroups);
  if (real.length === 0) return nodeGroups.length === 0 ? {} : { nodeGroups };
  const problem = realGroupsProblem(real, {
    cpus: availableParallelism(),
    memoryBytes: totalmem(),
    hasCgroups: detectCgroups() !== undefined,
  });
  if (problem !== undefined) throw new Error(problem);
  return { nodeGroups, groupNodes: keptNodes(last?.groupNodes ?? [], real) };
}

const nodeDiskBytesMin = 16 * 2 ** 20;

/** Throws Error where the lab cannot have what is asked for. */
function nodeDiskOf({ nodeDiskBytes: asked }: UpOptions, last: LabConfig | undefined): number | undefined {
  if (asked === undefined) return last?.nodeDiskBytes;
  if (asked < nodeDiskBytesMin) throw new Error(`--node-disk is ${asked} bytes, must be at least ${nodeDiskBytesMin / 2 ** 20}Mi`);
  if (last !== undefined && asked !== last.nodeDiskBytes)
    throw new Error("This lab's nodes have their data on other disks; `lenj down --purge` first to make one with this --node-disk");
  if (!isRoot()) throw new Error("Only root can mount disks: --node-disk needs `lenj up` as root");
  if (findProgram("mkfs.ext4") === undefined)
    throw new Error("--node-disk needs the program mkfs.ext4, which is missing (Debian package e2fsprogs)");
  return asked;
}

function printNextSteps(lab: Lab): void {
  const relative = process.env["INIT_CWD"] ?? process.cwd();
  const kubeconfig = kubeconfigVariableOf(lab.paths);
  process.stdout.write(`
Use it:
  export KUBECONFIG=${/^[\w./-]+$/.test(kubeconfig) ? kubeconfig : quoteForShell(kubeconfig)}
  kubectl get nodes${hasExamples(relative) ? "" : "\n  npx lenj examples      puts manifests to try into this folder"}
  kubectl apply -f examples/deployment.yaml
  npx lenj dashboard     see it all in the browser, and break it there
  http://127.0.0.1:${lab.config.ports.ingress?.[0]}  Ingresses and Gateways, by host name
  npx lenj status        processes, store roles, nodes
  npx lenj kill store-1  and watch the cluster heal
  npx lenj down          stop everything (--purge: forget everything)
`);
}
