// The lab's supervisor: creates its network and nodes, keeps its processes alive, and answers the `lenj` command.
//
// Owns:  the lab's network, the sandboxes, every process, the registry and the relays. It runs in namespaces of the lab's own;
//        when its pid namespace ends, so does all of that.
// L1. A node's processes run only while its sandbox is on.
// L2. State that outlives the supervisor is under the state directory; nothing else needs to be known to start again.

import { chmodSync, mkdirSync } from "node:fs";
import { defined, messageOf } from "@lenj/base";
import { sizeOf } from "@lenj/node-autoscaler/groups";
import type { EventLog } from "../../../events/drivers/event-log.js";
import { nodeArgs, ownProgram } from "../../../host/drivers/own-programs.js";
import { run } from "../../../host/drivers/run.js";
import { NetworkPeers } from "../../../shared-network/drivers/peers.js";
import { addressPlan as addresses } from "../../../topology/addresses.js";
import type { LabConfig, LabPaths } from "../../../topology/config.js";
import { volumeDirectory } from "../../../topology/control-plane.js";
import { formatControlPlanePorts } from "../../../topology/kind-cluster.js";
import { allocatorEnvironmentOf } from "../../../topology/node-flags.js";
import { controlPlaneNodesOf, nodesOf, shutdownSeconds } from "../../../topology/nodes.js";
import type { Host, PodRoutes, ProcessSpec } from "../../../topology/spec.js";
import { planTopology } from "../../../topology/topology.js";
import { NodeVolumes } from "../../drivers/node-volumes.js";
import { Hardships } from "../../faults/nodes-and-components/drivers/process-faults.js";
import { type Command, LabSupervisor, logFileOf, stopGraceMs } from "../../supervision/drivers/lab-supervisor.js";
import type { Link } from "../../supervision/partitions.js";
import { absentGateway, Gateway, type ServiceGateway } from "../network/drivers/gateway.js";
import { ingressArgs, ingressProcess } from "../network/drivers/ingress.js";
import { BridgeNetwork } from "../network/drivers/lab-network.js";
import { mountResolvConf } from "../network/drivers/lab-resolver.js";
import { PodRouteTable } from "../network/drivers/pod-route-table.js";
import { type CgroupLayout, detectCgroups, recordHierarchies } from "../nodes/drivers/cgroups.js";
import { writeContainerdConfig } from "../nodes/drivers/containerd.js";
import { prepareNodeDisk } from "../nodes/drivers/node-disk.js";
import { NodeSandbox, observeProcess } from "../nodes/drivers/node-sandbox.js";
import { discardSingleOwnerImages, prepareWritableLayers } from "../nodes/drivers/runtime-storage.js";
import { writeKubeletDropIn } from "../nodes/drivers/upstream-kubelet.js";
import { SystemPodServer } from "../system-pods/drivers/system-pod-server.js";
import { SupervisedProcess } from "./supervised-process.js";

/** The lab's own address is a router, and its bridge a mere switch: the gateway's rules are not for what hosts send to each other. */
const networkSettings = `cd /proc/sys/net
echo 1 > ipv6/conf/all/forwarding; echo 0 > bridge/bridge-nf-call-iptables; echo 0 > bridge/bridge-nf-call-ip6tables
echo 1 > ipv4/ip_forward; echo 0 > ipv4/conf/all/send_redirects; echo 0 > ipv4/conf/default/send_redirects`;

export class Supervisor extends LabSupervisor {
  readonly #sandboxes = new Map<string, NodeSandbox>();
  readonly #cgroups: CgroupLayout | undefined = detectCgroups();
  readonly hardships: Hardships;
  readonly volumes = new NodeVolumes({
    areAllVolatile: this.config.hasVolatileVolumes === true,
    hostsDirectory: this.paths.hosts,
    // The init of a PID namespace is the last of its processes to end.
    isGone: (initPid) => observeProcess(initPid) === "gone",
  });
  readonly systemPods: SystemPodServer | undefined = this.runs && new SystemPodServer(this, this.runs);
  readonly gateway: ServiceGateway;
  readonly ingress: Gateway;
  protected network: BridgeNetwork | undefined;
  readonly peers: NetworkPeers = new NetworkPeers(this);
  readonly #podRoutes = new PodRouteTable({ onChanged: () => this.peers.onChanged() });
  /** Hosts on other machines, other clusters and the clients, by name. */
  readonly #outsiders = new Map<string, Host>();
  #onBuilt: () => void = () => {};
  readonly built = new Promise<void>((resolve) => {
    this.#onBuilt = resolve;
  });

  constructor(config: LabConfig, paths: LabPaths, events: EventLog) {
    super(config, paths, events, { plan: planTopology });
    this.hardships = new Hardships({
      pidOf: (name) => this.process(name).pid(),
      initPidOf: (node) => this.initPidOf(node),
      pidsOf: (node) => this.processesOf(node).flatMap((process) => process.pid() ?? []),
      pausedPidsOf: (node) => this.processesOf(node).flatMap((process) => (process.isPaused && process.pid()) || []),
      commandOn: (node, program, args) => ({
        ...this.#sandboxOf(node).command(program, args),
        env: processEnvironment(),
        entersPidNamespace: true,
      }),
      logFileOf: (name) => logFileOf(paths, name),
    });
    this.gateway = config.lacksServiceProxy
      ? absentGateway
      : new Gateway(this.#bridgeProcess("gateway/proxy", "proxy", Gateway.argsOf(paths, config)));
    this.ingress = new Gateway(this.#bridgeProcess("ingress", "ingress", ingressArgs(paths, config)), ingressProcess);
  }

  get hasCgroups(): boolean {
    return this.#cgroups !== undefined;
  }

  override get hosts(): readonly Host[] {
    return [...this.topology.hosts, ...this.#outsiders.values()];
  }

  get podRoutes(): PodRoutes {
    return this.#podRoutes.current;
  }

  override get packets(): LabSupervisor["packets"] {
    const { network, peers } = this;
    return (
      network && {
        countBlocked: async (links) => ({ ...(await network.countBlocked(links)), ...(await peers.countBlocked(links)) }),
        countPackets: (host, which) => network.countPackets(host, which),
        checkDelay: () => network.checkDelay(),
      }
    );
  }

  protected override async block(links: readonly Link[]): Promise<void> {
    await super.block(links);
    await this.peers.setBlocked(links);
  }

  isPoweredOn(node: string): boolean {
    return this.#sandboxes.has(node);
  }

  /** Undefined unless the node is on this host and powered on. */
  initPidOf(node: string): number | undefined {
    return this.#sandboxes.get(node)?.initPid();
  }

  /** Makes the network, starts the control plane and powers the nodes on. */
  async buildWorld(): Promise<void> {
    // A private /run: the namespaces named in /run/netns are this lab's alone and go with it.
    await run("mount", ["-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"]);
    for (const directory of ["/run/netns", volumeDirectory, this.paths.hosts]) mkdirSync(directory, { recursive: true });
    // Below a set-group-ID directory, containers and volumes would inherit that bit and its group.
    chmodSync(this.paths.hosts, 0o700);
    mkdirSync(`${this.paths.hosts}/volumes`, { recursive: true });
    await mountResolvConf(this);
    recordHierarchies(this.paths.hosts, this.#cgroups);
    discardSingleOwnerImages(this.paths.hosts);
    await run("mount", ["--bind", `${this.paths.hosts}/volumes`, volumeDirectory]);
    await run("sh", ["-c", networkSettings]);
    this.network = await BridgeNetwork.create(this.topology.hosts, this.config, this.#podRoutes);
    // Everything waits for the control plane, which needs no node.
    for (const host of this.topology.hosts)
      if (host.kind === "control-plane") for (const process of this.processesOf(host.name)) process.start();
    await Promise.all(this.topology.hosts.filter((host) => host.kind === "node").map((host) => this.#powerOnSandbox(host)));
    this.#onBuilt();
  }

  /** Puts a link to another machine, which is in this namespace already, on the lab's network. Waits for that to be there. */
  async adoptMachine(host: Omit<Host, "kind">, link: string): Promise<void> {
    await this.built;
    await this.network?.adopt(host.name, link);
    this.#outsiders.set(host.name, { ...host, kind: "machine" });
  }

  /** The same for a link to another cluster or a client, once the network is there. */
  async plug(host: Host, link: string): Promise<void> {
    const network = this.network as BridgeNetwork;
    if (this.#outsiders.get(host.name)?.kind !== host.kind) {
      if (this.hosts.some(({ name }) => name === host.name)) throw new Error(`the lab has another host of the name ${host.name}`);
      await network.attachBridge(host);
      this.#outsiders.set(host.name, host);
      await this.partitions.onHostAdded(host.name);
    }
    await network.plug(host.name, link);
  }

  /** Its link is gone. */
  async forgetOutsider(name: string): Promise<void> {
    const host = this.#outsiders.get(name);
    if (host === undefined) return;
    await this.heal(name, undefined);
    if (host.kind === "cluster") await this.setLink(name, undefined).then(() => this.network?.detach(name));
    this.#outsiders.delete(name);
  }

  protected async stopNode(node: string, isGraceful: boolean): Promise<void> {
    if (isGraceful) await this.process(`${node}/kubelet`).stop(shutdownSeconds.total * 1_000 + stopGraceMs, "SIGPWR");
    const sandbox = this.#sandboxOf(node);
    this.#sandboxes.delete(node);
    // First: the kernel would answer for programs that have ended, which no machine without power does.
    await this.network?.unplug(node);
    await this.volumes.onUnplugged(node);
    const stopping = [...this.processesOf(node), ...this.processesStandingOn(node)].map((process) => process.stop(0));
    await sandbox.kill();
    await Promise.all(stopping);
    this.systemPods?.onPoweredOff(node);
    await this.volumes.onPoweredOff(node);
    await this.peers.onPoweredOff(node);
    await this.network?.detach(node);
  }

  protected async startNode(host: Host): Promise<void> {
    // A power on that failed half-way may have left its network.
    await this.network?.detach(host.name);
    await this.network?.attach(host);
    await this.#powerOnSandbox(host);
    this.hardships.onPoweredOn(host.name);
  }

  protected override onStarted(name: string): void {
    this.hardships.onStarted(name).catch((error: unknown) => {
      this.events.add({ code: "warning", subject: name, text: `lost its disk fault: ${messageOf(error)}` });
    });
  }

  protected override async stopProcesses(): Promise<void> {
    await Promise.all([this.gateway.close(), this.hardships.close()]);
    await super.stopProcesses();
    await Promise.all([...this.#sandboxes.values()].map((sandbox) => sandbox.kill()));
    await Promise.all([...this.#sandboxes.keys()].map((node) => this.volumes.onPoweredOff(node)));
    this.#sandboxes.clear();
  }

  async #powerOnSandbox(host: Host): Promise<void> {
    const directory = `${this.paths.hosts}/${host.name}`;
    const group = nodesOf(this.config).find(({ name }) => name === host.name)?.group;
    const limits = {
      ...defined({ memoryBytes: this.config.nodeMemoryBytes, cpus: this.config.nodeCPUs }),
      ...(group === undefined ? {} : sizeOf(group)),
    };
    for (const name of ["runtime", "kubelet", "manifests", "log/pods"]) mkdirSync(`${directory}/${name}`, { recursive: true });
    await prepareWritableLayers(directory);
    if (this.config.nodeDiskBytes !== undefined) await prepareNodeDisk(directory, this.config.nodeDiskBytes);
    if (this.config.containerRuntime === "containerd")
      writeContainerdConfig(directory, `http://${addresses.address}:${addresses.registryPort}`, this.config);
    const hasOwnKubelet = this.binaryOf(`${host.name}/kubelet`) === undefined;
    if (!hasOwnKubelet) writeKubeletDropIn(directory);
    const ordinal = controlPlaneNodesOf(this.config).findIndex(({ name }) => name === host.name) + 1;
    if ((this.config.hasSystemPods || this.config.kind) && ordinal > 0)
      await run("nsenter", [`--net=/run/netns/${host.name}`, "nft", "-f", "-"], { input: formatControlPlanePorts(ordinal, this.config) });
    await this.peers.onPoweredOn(host.name);
    const sandbox = await NodeSandbox.start({ labID: this.config.id, host, directory, cgroups: this.#cgroups, limits, files: this.config });
    this.#sandboxes.set(host.name, sandbox);
    await this.volumes.onPoweredOn(host.name, sandbox.initPid(), hasOwnKubelet);
    await this.systemPods?.onPoweredOn(host.name, sandbox.initPid());
  }

  /** On no host, but where the hosts meet. */
  #bridgeProcess(name: (typeof fabricProcesses)[number], kind: "proxy" | "ingress", flags: readonly string[]): SupervisedProcess {
    const args = [...nodeArgs([kind], ownProgram(kind)), ...flags];
    return new SupervisedProcess({
      spec: { name },
      logFile: logFileOf(this.paths, name),
      command: () => ({ program: process.execPath, args, env: processEnvironment(), entersPidNamespace: false }),
      onEvent: (event) => this.events.add({ subject: name, ...event }),
    });
  }

  protected commandOf(spec: ProcessSpec, program: string, args: string[]): Command {
    const env = { ...processEnvironment(), ...allocatorEnvironmentOf(spec.kind) };
    const host = this.host(spec.host);
    if (host.kind === "control-plane") {
      return { program: "nsenter", args: [`--net=/run/netns/${host.name}`, "--", program, ...args], env, entersPidNamespace: false };
    }
    return { ...this.#sandboxOf(host.name).command(program, args), env, entersPidNamespace: true };
  }

  #sandboxOf(node: string): NodeSandbox {
    const sandbox = this.#sandboxes.get(this.node(node).name);
    if (sandbox === undefined) throw new Error(`Cannot start anything on ${node}: it is powered off`);
    return sandbox;
  }
}

/** Those that run only while somebody needs them. */
export const fabricProcesses = ["gateway/proxy", "ingress"] as const;

function processEnvironment(): NodeJS.ProcessEnv {
  const { PATH = "/usr/sbin:/usr/bin:/sbin:/bin" } = process.env;
  // As on kind, whatever the user's zone is. CronJobs without `timeZone` depend on it.
  return { PATH, HOME: "/root", TZ: "UTC" };
}
