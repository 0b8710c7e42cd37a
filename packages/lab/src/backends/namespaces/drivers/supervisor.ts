// The lab's supervisor: builds the world it runs in, keeps its processes alive, and answers the `lenj` command.
//
// Owns:  the fabric, the capsules, every process, the registry and the relays. It runs in namespaces of the lab's own;
//        when its pid namespace ends, so does all of that.
// L1. A node's processes run only while its capsule is on.
// L2. State that outlives the supervisor is under the state folder; nothing else needs to be known to start again.

import { mkdirSync } from "node:fs";
import type { Server } from "node:net";
import { programFile } from "@lenj/base/programs";
import type { LinkQuality } from "@lenj/faults";
import { sizeOf } from "@lenj/node-autoscaler/groups";
import type { LabStatus, NodeStatus, ProcessStatus } from "../../../api/control.js";
import { LabError } from "../../../api/errors.js";
import type { EventLog } from "../../../events/drivers/event-log.js";
import { nodeArgs, ownProgram } from "../../../host/drivers/own-programs.js";
import { run } from "../../../host/drivers/run.js";
import { remoteBridgeAddress } from "../../../remote-hosts/link.js";
import { isDiskFull } from "../../../state/drivers/disk-space.js";
import type { StoreStatus } from "../../../status/store-status.js";
import { addressPlan as addresses, apiserverPorts, clusterAddress, storePorts } from "../../../topology/addresses.js";
import { groupByProcess } from "../../../topology/compact.js";
import type { LabConfig, LabPaths } from "../../../topology/config.js";
import { volumeDirectory } from "../../../topology/control-plane.js";
import { allocatorEnvironmentOf } from "../../../topology/node-flags.js";
import { nodesOf, shutdownSeconds } from "../../../topology/nodes.js";
import type { Host, ProcessSpec, Topology } from "../../../topology/spec.js";
import { planTopology } from "../../../topology/topology.js";
import { Hardships } from "../faults/drivers/process-faults.js";
import { withSkew } from "../faults/skewed-clock.js";
import { Gateway } from "../network/drivers/gateway.js";
import { ingressArgs, ingressProcess } from "../network/drivers/ingress.js";
import { Fabric } from "../network/drivers/lab-network.js";
import { relay } from "../network/drivers/relay.js";
import type { HostFlow } from "../network/host-flows.js";
import { type CgroupLayout, detectCgroups, recordHierarchies } from "../nodes/drivers/cgroups.js";
import { writeContainerdConfig } from "../nodes/drivers/containerd.js";
import { prepareNodeDisk } from "../nodes/drivers/node-disk.js";
import { Capsule } from "../nodes/drivers/node-sandbox.js";
import { discardSingleOwnerImages, prepareWritableLayers } from "../nodes/drivers/runtime-storage.js";
import { StoreReplacement } from "./store-replacement.js";
import { SupervisedProcess } from "./supervised-process.js";

const stopGraceMs = 5_000;

export type NodeChange = Partial<Pick<LabConfig, "nodes" | "groupNodes">>;

export class Supervisor {
  #topology: Topology;
  #config: LabConfig;
  readonly #processes = new Map<string, SupervisedProcess>();
  readonly #capsules = new Map<string, Capsule>();
  readonly #cgroups: CgroupLayout | undefined = detectCgroups();
  readonly #cuts = new Map<string, LabStatus["cuts"][number]>();
  /** Nodes that are cut off from all others, and so from the lab's own address too. */
  readonly #isolated = new Set<string>();
  readonly #closers: (() => void | Promise<void>)[] = [];
  readonly #replacement: StoreReplacement;
  readonly hardships: Hardships;
  readonly gateway: Gateway;
  readonly ingress: Gateway;
  #fabric: Fabric | undefined;
  /** Hosts on other machines, by name. */
  readonly #machines = new Map<string, Host>();
  #onBuilt: () => void = () => {};
  readonly #built = new Promise<void>((resolve) => {
    this.#onBuilt = resolve;
  });
  /** The last change of a node's power: one begins when the one before it is done. */
  #powering: Promise<unknown> = Promise.resolve();

  constructor(
    config: LabConfig,
    readonly paths: LabPaths,
    readonly events: EventLog,
  ) {
    this.#config = config;
    this.#replacement = new StoreReplacement(config, paths);
    this.#topology = planTopology(config, paths);
    this.#supervise(this.#topology.processes);
    this.hardships = new Hardships({
      pidOf: (name) => this.process(name).pid(),
      commandOn: (node, program, args) => ({
        ...this.#capsuleOf(node).command(program, args),
        env: processEnvironment(),
        entersPidNamespace: true,
      }),
      logFileOf: (name) => logFileOf(paths, name),
    });
    this.gateway = new Gateway(this.#fabricProcess("gateway/proxy", "proxy", Gateway.argsOf(paths, config)));
    this.ingress = new Gateway(this.#fabricProcess("ingress", "ingress", ingressArgs(paths, config)), ingressProcess);
  }

  get config(): LabConfig {
    return this.#config;
  }

  get hasCgroups(): boolean {
    return this.#cgroups !== undefined;
  }

  get hosts(): readonly Host[] {
    return [...this.#topology.hosts, ...this.#machines.values()];
  }

  get processNames(): string[] {
    return [...this.#processes.keys()];
  }

  get cuts(): LabStatus["cuts"] {
    return [...this.#cuts.values()];
  }

  linkOf(host: string): LinkQuality | undefined {
    return this.#fabric?.links.get(host);
  }

  isPoweredOn(node: string): boolean {
    return this.#capsules.has(node);
  }

  /** Makes the network, starts the control plane and powers the nodes on. */
  async buildWorld(): Promise<void> {
    // A private /run: the namespaces named in /run/netns are this lab's alone and go with it.
    await run("mount", ["-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"]);
    for (const folder of ["/run/netns", volumeDirectory, `${this.paths.hosts}/volumes`]) mkdirSync(folder, { recursive: true });
    recordHierarchies(this.paths.hosts, this.#cgroups);
    discardSingleOwnerImages(this.paths.hosts);
    await run("mount", ["--bind", `${this.paths.hosts}/volumes`, volumeDirectory]);
    await run("sh", [
      "-c",
      "echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding || true; echo 0 > /proc/sys/net/ipv4/conf/all/send_redirects; echo 0 > /proc/sys/net/ipv4/conf/default/send_redirects",
    ]);
    this.#fabric = await Fabric.create(this.#topology.hosts, {
      partAddress: this.config.member && remoteBridgeAddress(this.config.member.link),
      hasIPv6: this.config.hasIPv6 === true,
      hasOutside: this.config.hasOutside === true,
    });
    // Everything waits for the control plane, which needs no node.
    for (const host of this.#topology.hosts)
      if (host.kind === "control-plane") for (const process of this.#processesOf(host.name)) process.start();
    await Promise.all(this.#topology.hosts.filter((host) => host.kind === "node").map((host) => this.#powerOnCapsule(host)));
    this.#onBuilt();
  }

  /** Puts a link to another machine, which is in this namespace already, on the lab's network. Waits for that to be there. */
  async adoptMachine(host: Omit<Host, "kind">, link: string): Promise<void> {
    await this.#built;
    await this.#fabric?.adopt(host.name, link);
    this.#machines.set(host.name, { ...host, kind: "machine" });
  }

  /** Its link is gone. */
  async forgetMachine(name: string): Promise<void> {
    if (!this.#machines.has(name)) return;
    await this.heal(name, undefined);
    this.#machines.delete(name);
  }

  /** Lets the machine in: `name` is the listener's, "apiserver", "grpc" or "store-2". */
  addRelay(name: string, server: Server): void {
    const isStore = name.startsWith("store-");
    const address = isStore ? this.#host(name).address : clusterAddress(this.config);
    const port = isStore ? storePorts.client : name === "grpc" ? apiserverPorts.grpc : apiserverPorts.rest;
    this.#closers.push(relay(server, () => ({ address, port })));
  }

  addCloser(close: () => void | Promise<void>): void {
    this.#closers.push(close);
  }

  startAll(): void {
    for (const process of this.#processes.values()) process.start();
  }

  process(name: string): SupervisedProcess {
    const process = this.#processes.get(name);
    if (process === undefined)
      throw new LabError("NOT_FOUND", `Unknown process ${JSON.stringify(name)}: must be one of ${[...this.#processes.keys()].join(", ")}`);
    return process;
  }

  async restart(name: string): Promise<void> {
    const process = this.process(name);
    await process.stop(stopGraceMs);
    process.start();
  }

  /** To be told once the store has a leader. */
  onStoreFounded(): void {
    this.#replacement.markFounded();
  }

  /** Puts a new, empty member in the place of a store replica. Resolves when it votes. */
  async replaceStore(name: string): Promise<void> {
    const process = this.process(name);
    await this.#replacement.run(name, { stop: () => process.stop(stopGraceMs), start: () => process.start() });
  }

  /** `isGraceful`: its pods end in their own time first. */
  powerOff(node: string, isGraceful = false): Promise<void> {
    return this.#inTurn(async () => {
      if (isGraceful && this.#capsules.has(this.node(node).name))
        await this.process(`${node}/kubelet`).stop(shutdownSeconds.total * 1_000 + stopGraceMs, "SIGPWR");
      await this.#powerOff(node);
    });
  }

  powerOn(node: string): Promise<void> {
    return this.#inTurn(() => this.#powerOn(node));
  }

  /** Powers on the nodes that the lab has more after `change`, and takes away those that it has no more. */
  setNodes(change: NodeChange): Promise<void> {
    return this.#inTurn(async () => {
      const config = { ...this.#config, ...change };
      const next = planTopology(config, this.paths);
      const isIn = (hosts: readonly Host[], { name }: Host): boolean => hosts.some((host) => host.name === name);
      for (const host of this.#topology.hosts.filter((one) => !isIn(next.hosts, one))) {
        await this.heal(host.name, undefined);
        await this.setLink(host.name, undefined);
        if (this.#capsules.has(host.name)) await this.#powerOff(host.name);
        for (const spec of this.#topology.processes) if (spec.host === host.name) this.#processes.delete(spec.name);
      }
      const added = next.hosts.filter((host) => !isIn(this.#topology.hosts, host));
      this.#supervise(next.processes.filter(({ name }) => !this.#processes.has(name)));
      [this.#topology, this.#config] = [next, config];
      for (const { name } of added) await this.#powerOn(name);
    });
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#powering.then(change);
    this.#powering = done.catch(() => {}); // Whoever asked for the change hears of its failure.
    return done;
  }

  async #powerOff(node: string): Promise<void> {
    const capsule = this.#capsules.get(this.node(node).name);
    if (capsule === undefined) throw new Error(`${node} is already powered off`);
    this.#capsules.delete(node);
    // First: the kernel would answer for programs that have ended, which no machine without power does.
    await this.#fabric?.unplug(node);
    const stopping = this.#processesOf(node).map((process) => process.stop(0));
    await capsule.kill();
    await Promise.all(stopping);
    await this.#fabric?.detach(node);
  }

  async #powerOn(node: string): Promise<void> {
    const host = this.node(node);
    if (this.#capsules.has(node)) throw new Error(`${node} is already powered on`);
    // A power on that failed half-way may have left its network.
    await this.#fabric?.detach(node);
    await this.#fabric?.attach(host);
    await this.#powerOnCapsule(host);
    for (const process of this.#processesOf(node)) process.start();
  }

  /** Cuts two hosts off from each other; with one name, that host from all others. One way: only what `a` sends is lost. */
  async partition(a: string, b: string | undefined, isOneWay = false): Promise<void> {
    const host = this.#host(a).name;
    for (const other of this.#others(host, b)) {
      await this.#fabric?.cut(host, other);
      if (!isOneWay) await this.#fabric?.cut(other, host);
      this.#cuts.set(pairOf(host, other), isOneWay ? [host, other, "one-way"] : [host, other]);
    }
    // The control plane stays reachable: `lenj status` and kubectl come from that address.
    if (b !== undefined || this.#host(host).kind !== "node") return;
    this.#isolated.add(host);
    await this.#fabric?.setIsolated(host, isOneWay ? "one-way" : "both-ways");
  }

  async heal(a: string | undefined, b: string | undefined): Promise<void> {
    if (a === undefined) {
      await this.#fabric?.healAll();
      this.#cuts.clear();
    } else {
      const host = this.#host(a).name;
      for (const other of this.#others(host, b)) {
        await this.#fabric?.heal(host, other);
        await this.#fabric?.heal(other, host);
        this.#cuts.delete(pairOf(host, other));
      }
    }
    for (const node of [...this.#isolated].filter((name) => ![...this.#cuts.values()].some((cut) => cut.includes(name)))) {
      await this.#fabric?.setIsolated(node, undefined);
      this.#isolated.delete(node);
    }
  }

  checkHasClock(name: string): void {
    const isTimeless = this.#topology.processes.some((spec) => spec.name === name && (spec.kind === "store" || spec.program !== undefined));
    if (isTimeless) throw new Error(`${name} has no clock of its own that could be wrong`);
  }

  /** Restarts a process with a clock that is this far ahead. */
  async skew(name: string, skewMs: number): Promise<void> {
    this.hardships.skewsMs.set(name, skewMs);
    await this.restart(name);
  }

  /** Makes a host's link worse; undefined: as good as it was. */
  async setLink(host: string, quality: LinkQuality | undefined): Promise<void> {
    await this.#fabric?.setLink(this.#host(host).name, quality);
  }

  flows(): Promise<HostFlow[]> {
    return this.#fabric?.flows() ?? Promise.resolve([]);
  }

  routePods(podCIDRs: readonly string[], nodeAddress: string): Promise<void> {
    return this.#fabric?.routePods(podCIDRs, nodeAddress) ?? Promise.resolve();
  }

  /** Pids are the supervisor's own view; the command translates them. No ready nodes: the api-server did not answer. */
  status(phase: LabStatus["phase"], stores: ReadonlyMap<string, StoreStatus>, readyNodes: ReadonlySet<string> | undefined): LabStatus {
    const commit = Math.max(0, ...[...stores.values()].map((store) => store.commit));
    const processes = this.#topology.processes.map((spec): ProcessStatus => {
      const process = this.process(spec.name);
      const { record } = process;
      return {
        name: spec.name,
        kind: spec.kind,
        state: process.phase,
        pid: process.pid() ?? null,
        restarts: record.restarts,
        ...(spec.kind === "store" ? storeFields(stores.get(spec.name), commit) : {}),
        ...(record.lastExit === undefined ? {} : { lastExit: record.lastExit }),
      };
    });
    const nodes = this.hosts
      .filter((host) => host.kind === "node" || (host.kind === "machine" && this.config.member === undefined))
      .map(
        (host): NodeStatus => ({
          name: host.name,
          // What another machine does is not known here.
          power: this.#capsules.has(host.name) || host.kind === "machine" ? "on" : "off",
          ready: readyNodes?.has(host.name) ?? false,
          address: host.address,
        }),
      );
    const links = [...(this.#fabric?.links ?? [])].map(([host, quality]) => ({ host, ...quality }));
    const found = { id: this.config.id, phase, processes, nodes, apiAnswers: readyNodes !== undefined };
    return { ...found, cuts: this.cuts, links, ...(isDiskFull(this.paths) && { isDiskFull: true }) };
  }

  /** Ends everything in order: nodes' agents and controllers first, the stores last. */
  async close(): Promise<void> {
    await Promise.all([this.gateway.close(), this.hardships.close()]);
    const order: readonly (readonly ProcessSpec["kind"][])[] = [
      ["node-autoscaler", "pretend-nodes", "kubelet", "proxy", "runtime", "dns", "scheduler", "controller-manager"],
      ["apiserver"],
      ["balancer"],
      ["store"],
    ];
    for (const kinds of order) {
      const specs = this.#topology.processes.filter((spec) => kinds.includes(spec.kind));
      await Promise.all(groupByProcess(specs).map(([spec]) => this.process(spec.name).stop(stopGraceMs)));
    }
    await Promise.all([...this.#capsules.values()].map((capsule) => capsule.kill()));
    this.#capsules.clear();
    for (const close of this.#closers.reverse()) await close();
  }

  async #powerOnCapsule(host: Host): Promise<void> {
    const folder = `${this.paths.hosts}/${host.name}`;
    const group = nodesOf(this.config).find(({ name }) => name === host.name)?.group;
    const limits = {
      ...(this.config.nodeMemoryBytes === undefined ? {} : { memoryBytes: this.config.nodeMemoryBytes }),
      ...(this.config.nodeCPUs === undefined ? {} : { cpus: this.config.nodeCPUs }),
      ...(group === undefined ? {} : sizeOf(group)),
    };
    for (const name of ["runtime", "kubelet", "manifests", "log/pods"]) mkdirSync(`${folder}/${name}`, { recursive: true });
    await prepareWritableLayers(folder);
    if (this.config.nodeDiskBytes !== undefined) await prepareNodeDisk(folder, this.config.nodeDiskBytes);
    if (this.config.containerRuntime === "containerd")
      writeContainerdConfig(folder, `http://${addresses.address}:${addresses.registryPort}`);
    const capsule = await Capsule.start({ labID: this.config.id, host, folder, cgroups: this.#cgroups, limits });
    this.#capsules.set(host.name, capsule);
  }

  #supervise(specs: readonly ProcessSpec[]): void {
    for (const group of groupByProcess(specs)) {
      const [spec, ...others] = group;
      const process = new SupervisedProcess({
        spec,
        logFile: logFileOf(this.paths, spec.name),
        otherLogFiles: others.map(({ name }) => logFileOf(this.paths, name)),
        command: () => this.#command(spec, others),
        onEvent: (text) => {
          for (const { name } of group) {
            this.events.add(name, text);
            if (text === "started") void this.hardships.onStarted(name);
          }
        },
      });
      for (const { name } of group) this.#processes.set(name, process);
    }
  }

  /** On no host, but where the hosts meet. */
  #fabricProcess(name: (typeof fabricProcesses)[number], kind: "proxy" | "ingress", flags: readonly string[]): SupervisedProcess {
    const args = [...nodeArgs([kind], ownProgram(kind)), ...flags];
    return new SupervisedProcess({
      spec: { name },
      logFile: logFileOf(this.paths, name),
      command: () => ({ program: process.execPath, args, env: processEnvironment(), entersPidNamespace: false }),
      onEvent: (text) => this.events.add(name, text),
    });
  }

  /** What Node.js is given for these components. */
  #programOf(spec: ProcessSpec, others: readonly ProcessSpec[]): string[] {
    const argsOf = (one: ProcessSpec): readonly string[] => withSkew(this.#replacement.argsOf(one), this.hardships.skewsMs.get(one.name));
    if (others.length === 0) return [...nodeArgs([spec.kind], ownProgram(spec.kind)), ...argsOf(spec)];
    const lodgers = [spec, ...others].map((one) => ({ kind: one.kind, args: argsOf(one), logFile: logFileOf(this.paths, one.name) }));
    const kinds = lodgers.map(({ kind }) => kind);
    return [...nodeArgs(kinds, programFile("lab/dist/bin/combined.js")), JSON.stringify(lodgers)];
  }

  #command(
    spec: ProcessSpec,
    others: readonly ProcessSpec[],
  ): { program: string; args: string[]; env: NodeJS.ProcessEnv; entersPidNamespace: boolean } {
    const program = spec.program ?? process.execPath;
    const args = spec.program === undefined ? this.#programOf(spec, others) : [...spec.args];
    const env = { ...processEnvironment(), ...allocatorEnvironmentOf(spec.kind) };
    const host = this.#host(spec.host);
    if (host.kind === "control-plane") {
      return { program: "nsenter", args: [`--net=/run/netns/${host.name}`, "--", program, ...args], env, entersPidNamespace: false };
    }
    return { ...this.#capsuleOf(host.name).command(program, args), env, entersPidNamespace: true };
  }

  #capsuleOf(node: string): Capsule {
    const capsule = this.#capsules.get(this.node(node).name);
    if (capsule === undefined) throw new Error(`Cannot start anything on ${node}: it is powered off`);
    return capsule;
  }

  #processesOf(node: string): SupervisedProcess[] {
    return groupByProcess(this.#topology.processes.filter((spec) => spec.host === node)).map(([spec]) => this.process(spec.name));
  }

  #host(name: string): Host {
    const host = this.hosts.find((candidate) => candidate.name === name);
    if (host === undefined)
      throw new LabError(
        "NOT_FOUND",
        `Unknown host ${JSON.stringify(name)}: must be one of ${this.hosts.map((candidate) => candidate.name).join(", ")}`,
      );
    return host;
  }

  /** Throws LabError unless this is a node on this host. */
  node(name: string): Host {
    const host = this.#host(name);
    if (host.kind === "machine") throw new LabError("NOT_FOUND", `${name} is on another machine: \`lenj down\` and \`lenj join\` there`);
    if (host.kind !== "node") throw new LabError("NOT_FOUND", `${name} is not a node`);
    return host;
  }

  #others(host: string, other: string | undefined): string[] {
    return other === undefined ? this.hosts.map(({ name }) => name).filter((name) => name !== host) : [this.#host(other).name];
  }
}

/** Those that run only while somebody needs them. */
export const fabricProcesses = ["gateway/proxy", "ingress"] as const;

/** The same for both orders. */
const pairOf = (a: string, b: string): string => [a, b].sort().join(" ");

function processEnvironment(): NodeJS.ProcessEnv {
  const { PATH = "/usr/sbin:/usr/bin:/sbin:/bin", TZ = "UTC", LENJ_GRPC_DRIVER } = process.env;
  return { PATH, HOME: "/root", TZ, LENJ_GRPC_DRIVER };
}

export function logFileOf(paths: LabPaths, processName: string): string {
  return `${paths.logs}/${processName.replaceAll("/", "_")}.log`;
}

function storeFields(store: StoreStatus | undefined, commit: number): Pick<ProcessStatus, "role" | "store"> {
  return store === undefined ? { role: "unknown" } : { role: store.role, store: { ...store, lag: Math.max(0, commit - store.applied) } };
}
