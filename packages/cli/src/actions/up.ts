// `lenj up`: creates a lab, or restarts one after `lenj down` or a crash, and waits until it is ready.
import type { AddressInfo, Server } from "node:net";
import { availableParallelism, totalmem } from "node:os";
import { SystemClock } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import { grpcDriverVariable } from "@lenj/grpc/driver-choice";
import { ensureBuiltInImages } from "@lenj/images/build";
import { ImageStore } from "@lenj/images/store";
import { isUp } from "@lenj/lab/api/drivers/connect";
import { startMachineHelper } from "@lenj/lab/backends/namespaces/drivers/host-helper";
import { enterWorld, isRoot, leaveWorld, listenLocally } from "@lenj/lab/backends/namespaces/drivers/lab-namespaces";
import { closeOutside, openOutside, writeResolvConf } from "@lenj/lab/backends/namespaces/network/drivers/outside";
import { detectCgroups } from "@lenj/lab/backends/namespaces/nodes/drivers/cgroups";
import { startJoinHelper } from "@lenj/lab/remote-hosts/drivers/join-helper";
import { finishRewind } from "@lenj/lab/snapshots/drivers/snapshots";
import { rememberLab } from "@lenj/lab/state/drivers/known-labs";
import {
  findLab,
  kubeconfigVariableOf,
  type Lab,
  labIdentity,
  labPaths,
  refuseContainers,
  writeLab,
} from "@lenj/lab/state/drivers/lab-state";
import { ensureCredentials } from "@lenj/lab/state/drivers/pki";
import { checkNewStateDirectory, createStateDirectory } from "@lenj/lab/state/drivers/state-directory";
import { quoteForShell } from "@lenj/lab/text/shell";
import { ordinals } from "@lenj/lab/topology/addresses";
import { groupByProcess } from "@lenj/lab/topology/compact";
import type { LabConfig } from "@lenj/lab/topology/config";
import { publishedListener } from "@lenj/lab/topology/published-port";
import { planTopology } from "@lenj/lab/topology/topology";
import { checkHost } from "../drivers/check-host.js";
import { followStart, type Progress, startProgress } from "../drivers/follow-start.js";
import { checkUnchanged, type PlannedConfig, planConfig, type UpFlags } from "../up-options.js";
import { hasExamples } from "./examples.js";
import { refreshKubeconfig } from "./kubeconfig.js";

/** Starts the lab and prints each step. Throws Error with what the user has to change if it cannot. */
export async function up(options: UpFlags & { readonly state: string }): Promise<void> {
  const say = startProgress();
  const existing = findLab(options.state);
  if (existing === undefined) checkNewStateDirectory(labPaths(options.state).state);
  if (existing !== undefined) refuseContainers(existing, "docker compose up -d");
  if (existing?.config.member !== undefined)
    throw new Error(`${options.state} holds a node that joined a lab on another host. Start it with \`lenj join\`.`);
  if (existing !== undefined && (await isUp(existing))) {
    checkUnchanged(options, existing.config);
    say("lab is already up");
    await buildImages(existing, say);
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

  const config = planConfig(options, existing?.config, {
    isRoot: isRoot(),
    hasMkfs: findProgram("mkfs.ext4") !== undefined,
    hasCgroups: detectCgroups() !== undefined,
    cpus: availableParallelism(),
    memoryBytes: totalmem(),
    nowMs: new SystemClock().wallMs(),
  });
  const { ports, listeners } = await openListeners(config, options.port, existing?.config.ports);
  const lab: Lab = { config: { id: labIdentity(options.state), ...config, ports }, paths: labPaths(options.state) };
  try {
    await writeState(lab, existing === undefined);
    rememberLab(lab.config.id, lab.paths.state);
    refreshKubeconfig(lab);
    say(existing === undefined ? "created the cluster CA and certificates" : "found the state of an earlier start");
    say(
      `starting ${groupByProcess(planTopology(lab.config, lab.paths).processes).length} processes (a few seconds, longer on a busy host)`,
    );
    // Every process of the lab inherits the variable.
    if (config.grpcDriver !== undefined) process.env[grpcDriverVariable] = config.grpcDriver;
    if (lab.config.hasOutside === true) writeResolvConf(lab.paths);
    await enterWorld(lab, listeners);
    if (lab.config.hasOutside === true) await openOutside(lab);
    startMachineHelper(lab);
    if (lab.config.joinAddress !== undefined)
      await startJoinHelper(lab).catch((error: Error) => say(`nodes on remote hosts cannot connect: ${error.message}`));
  } finally {
    for (const { server } of listeners) server.close();
  }
  // The processes start without the images, so both happen at once.
  await buildImages(lab, say);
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

async function buildImages({ paths }: Lab, say: Progress): Promise<void> {
  const built = await ensureBuiltInImages(new ImageStore(`${paths.state}/registry`));
  if (built.length > 0) say(`built images from this host's binaries: ${built.join(", ")}`);
}

/** Binds the lab's ports on 127.0.0.1: the requested ones, else those of the previous start, else free ones. */
async function openListeners(
  { storeReplicas, published = [] }: PlannedConfig,
  requestedPort: number | undefined,
  last: LabConfig["ports"] | undefined,
): Promise<{ ports: LabConfig["ports"]; listeners: { name: string; server: Server }[] }> {
  const listeners: { name: string; server: Server }[] = [];
  const open = async (name: string, preferred: number, flag?: string): Promise<number> => {
    const server = await listenLocally(preferred).catch((error: Error) => {
      if (flag === undefined) return listenLocally(0);
      throw new Error(`Cannot start the lab: ${error.message}. Choose another port with ${flag}.`, { cause: error });
    });
    listeners.push({ name, server });
    return (server.address() as AddressInfo).port;
  };
  try {
    const apiserver = await open("apiserver", requestedPort ?? last?.apiserver ?? 6443, requestedPort === undefined ? undefined : "--port");
    const grpc = await open("grpc", last?.grpc ?? 0);
    const labApi = await open("lab-api", last?.labApi ?? 0);
    const stores: number[] = [];
    for (const n of ordinals(storeReplicas)) stores.push(await open(`store-${n}`, last?.stores[n - 1] ?? 0));
    const [http = 9080, https = 9443] = last?.ingress ?? [];
    const ingress = [await open("ingress-http", http), await open("ingress-https", https)] as const;
    for (const { port } of published) await open(publishedListener(port), port, "--publish");
    return { ports: { apiserver, grpc, labApi, stores, ingress }, listeners };
  } catch (error) {
    for (const { server } of listeners) server.close();
    throw error;
  }
}

function printNextSteps(lab: Lab): void {
  const directory = process.env["INIT_CWD"] ?? process.cwd();
  const kubeconfig = kubeconfigVariableOf(lab.paths);
  process.stdout.write(`
Next steps:
  export KUBECONFIG=${/^[\w./-]+$/.test(kubeconfig) ? kubeconfig : quoteForShell(kubeconfig)}
  kubectl get nodes${hasExamples(directory) ? "" : "\n  npx lenj examples      copy example manifests to this directory"}
  kubectl apply -f examples/deployment.yaml
  npx lenj dashboard     watch the lab and inject faults in the browser
  http://127.0.0.1:${lab.config.ports.ingress?.[0]}  Ingresses and Gateways, by host name
  npx lenj status        show processes, store roles and nodes
  npx lenj kill store-1  kill a process and watch the cluster recover
  npx lenj down          stop the lab (--purge also deletes its state)
`);
}
