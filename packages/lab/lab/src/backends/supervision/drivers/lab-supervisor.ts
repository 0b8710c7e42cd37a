import type { Server } from "node:net";
import { programFile } from "@lenj/base/programs";
import type { ApiFaultSet, LinkQuality } from "@lenj/faults";
import type { LabStatus, NodeStatus, ProcessStatus } from "../../../api/control.js";
import { LabError, unknownName } from "../../../api/errors.js";
import type { EventLog } from "../../../events/drivers/event-log.js";
import { exitEvent, startEvent } from "../../../events/status-changes.js";
import { nodeArgs, ownProgram } from "../../../host/drivers/own-programs.js";
import { isDiskFull } from "../../../state/drivers/disk-space.js";
import type { Component } from "../../../status/component-flags.js";
import type { StoreStatus } from "../../../status/store-status.js";
import { apiserverPorts, clusterAddress, storePorts } from "../../../topology/addresses.js";
import { type ColocatedReport, type ColocatedRequest, groupByProcess } from "../../../topology/compact.js";
import type { LabConfig, LabPaths } from "../../../topology/config.js";
import type { Host, PodRoutes, ProcessSpec, Topology } from "../../../topology/spec.js";
import { withSkew } from "../../faults/nodes-and-components/skewed-clock.js";
import { StoreReplacement } from "../../namespaces/drivers/store-replacement.js";
import type { ProcessOptions } from "../../namespaces/drivers/supervised-process.js";
import { SupervisedProcess, sizeOf } from "../../namespaces/drivers/supervised-process.js";
import { relayConnections } from "../../namespaces/network/drivers/relay.js";
import type { HostFlow } from "../../namespaces/network/host-flows.js";
import { ComponentRuns } from "../component-runs.js";
import type { LabNetwork } from "../lab-network.js";
import { type Link, Partitions } from "../partitions.js";
import type { ApiServer } from "./api-faults.js";

export const stopGraceMs = 5_000;

export type NodeChange = Partial<Pick<LabConfig, "nodes" | "groupNodes">>;
export type Command = ReturnType<ProcessOptions["command"]>;

export interface SupervisorOptions extends Pick<ProcessOptions, "signals"> {
  readonly plan: (config: LabConfig, paths: LabPaths) => Topology;
}

export abstract class LabSupervisor {
  protected topology: Topology;
  #config: LabConfig;
  readonly #processes = new Map<string, SupervisedProcess>();
  readonly partitions = new Partitions(
    () => this.hosts,
    (links) => this.block(links),
  );
  readonly #closers: (() => void | Promise<void>)[] = [];
  readonly #replacement: StoreReplacement;
  /** How far the clocks of processes are ahead. */
  readonly skewsMs = new Map<string, number>();
  /** What an api-server gets when it starts. */
  apiFaults: ApiFaultSet = { generation: 0, rules: [] };
  /** Only with system pods. */
  protected readonly runs: ComponentRuns | undefined;
  /** Components that are stopped, or about to be, because their system pod is gone. */
  readonly #unwanted = new Set<string>();
  /** Power changes run one at a time. This is the last one. */
  #powering: Promise<unknown> = Promise.resolve();
  /** The last change of power other than a power-off. */
  #lastTurn = this.#powering;
  #isClosing = false;

  constructor(
    config: LabConfig,
    readonly paths: LabPaths,
    readonly events: EventLog,
    private readonly options: SupervisorOptions,
  ) {
    this.#config = config;
    this.#replacement = new StoreReplacement(config, paths);
    const logOf = (name: string): { path: string; size: number } => ({
      path: logFileOf(paths, name),
      size: sizeOf(logFileOf(paths, name)),
    });
    this.runs = config.hasSystemPods && new ComponentRuns({ nowMs: Date.now, logOf });
    this.topology = options.plan(config, paths);
    this.#supervise(this.topology.processes);
  }

  /** Undefined until it is created. */
  protected abstract readonly network: LabNetwork | undefined;
  abstract isPoweredOn(node: string): boolean;
  /** Prepares a node for its processes. */
  protected abstract startNode(host: Host): Promise<void>;
  /** Stops a node and its processes. */
  protected abstract stopNode(node: string, isGraceful: boolean): Promise<void>;
  /** Runs a program on the host of `spec`. Throws Error while that is powered off (L1). */
  protected abstract commandOf(spec: ProcessSpec, program: string, args: string[]): Command;
  protected onStarted(_process: string): void {}

  /** Replaces all blocked links. */
  protected async block(links: readonly Link[]): Promise<void> {
    await this.network?.setBlocked(links);
  }

  get config(): LabConfig {
    return this.#config;
  }

  get hosts(): readonly Host[] {
    return this.topology.hosts;
  }

  get processNames(): string[] {
    return [...this.#processes.keys()];
  }

  /** Whether the host at this address is partitioned from the supervisor too. */
  isIsolated(address: string): boolean {
    return this.hosts.some((host) => host.address === address && this.partitions.isIsolated(host.name));
  }

  get specs(): readonly ProcessSpec[] {
    return this.topology.processes;
  }

  /** Except those of nodes that are powered off, and those that have lost their system pod. */
  get components(): Component[] {
    const isOff = (host: Host): boolean => host.kind === "node" && !this.isPoweredOn(host.name);
    return this.specs.filter(({ name, host }) => this.isWanted(name) && !isOff(this.host(host))).map((spec) => this.componentOf(spec));
  }

  componentOf({ name, kind, args, host: hostName, health }: ProcessSpec): Component {
    const [host, { phase, startedAtWallMs }] = [this.host(hostName), this.process(name)];
    // A component that a compact lab moves to another host keeps its address.
    const address = host.aliases?.find((alias) => health.startsWith(`${alias}:`)) ?? host.address;
    const startedAtMs = phase === "running" ? startedAtWallMs : undefined;
    return { name, kind, address, startedAtMs, args: withSkew(args, this.skewsMs.get(name)) };
  }

  hostOfProcess(name: string): string {
    return this.topology.processes.find((spec) => spec.name === name)?.host ?? name;
  }

  observeApiServers(): ApiServer[] {
    const servers = this.specs.filter(({ kind }) => kind === "apiserver");
    return servers.map(({ name, health, program }) => {
      const process = this.process(name);
      return { name, program, address: health, state: !process.isRunning ? "down" : process.isPaused ? "paused" : "running" };
    });
  }

  /** Undefined until the network is created. */
  get packets(): Pick<LabNetwork, "countBlocked" | "countPackets" | "checkDelay"> | undefined {
    return this.network;
  }

  linkOf(host: string): LinkQuality | undefined {
    return this.network?.links.get(host);
  }

  /** Relays connections from the host. `name` is the listener's, "apiserver", "grpc" or "store-2". */
  addRelay(name: string, server: Server): void {
    const isStore = name.startsWith("store-");
    const address = isStore ? this.host(name).address : clusterAddress(this.config);
    const port = isStore ? storePorts.client : name === "grpc" ? apiserverPorts.grpc : apiserverPorts.rest;
    this.#closers.push(relayConnections(server, () => ({ address, port })));
  }

  addCloser(close: () => void | Promise<void>): void {
    this.#closers.push(close);
  }

  startAll(): void {
    for (const process of this.#processes.values()) process.start();
  }

  process(name: string): SupervisedProcess {
    const process = this.#processes.get(name);
    if (process === undefined) throw unknownName("process", name, this.processNames);
    return process;
  }

  async restart(name: string, graceMs = stopGraceMs): Promise<void> {
    const process = this.process(name);
    await process.stop(graceMs);
    process.start();
  }

  isWanted(name: string): boolean {
    return !this.#unwanted.has(name);
  }

  /** Stops or starts one component after `delayMs`. Those that share its process continue, and a hold stays in effect. */
  setWanted(name: string, isWanted: boolean, delayMs: number): void {
    if (isWanted === this.isWanted(name)) return;
    if (isWanted) this.#unwanted.delete(name);
    else this.#unwanted.add(name);
    const apply = (): void => {
      const [process, host] = [this.#processes.get(name), this.hosts.find((one) => one.name === this.hostOfProcess(name))];
      if (process === undefined || this.#isClosing || isWanted !== this.isWanted(name)) return;
      if (process.options.onMessage !== undefined)
        process.send({ logFile: logFileOf(this.paths, name), isWanted } satisfies ColocatedRequest);
      else if (!isWanted) void process.stop(stopGraceMs);
      else if (!process.isKeptDown && !process.isRunning && (host?.kind !== "node" || this.isPoweredOn(host.name)))
        process.startIfPossible();
    };
    setTimeout(apply, delayMs);
  }

  /** To be told once the store has a leader. */
  onStoreFounded(): void {
    this.#replacement.markFounded();
  }

  /** Puts a new, empty member in the place of a store replica. Resolves when it votes. */
  async replaceStore(name: string): Promise<void> {
    const process = this.process(name);
    if (name.startsWith("store-")) this.checkIsOwn(name, "Replacing a member");
    await this.#replacement.run(name, { stop: () => process.stop(stopGraceMs), start: () => process.start() });
  }

  /** `isGraceful`: its pods end in their own time first. Power-offs of different nodes do not wait for each other. */
  powerOff(node: string, isGraceful = false): Promise<void> {
    const done = this.#lastTurn.then(async () => {
      if (!this.isPoweredOn(this.node(node).name)) throw new Error(`${node} is already powered off`);
      await this.stopNode(node, isGraceful);
    });
    this.#powering = Promise.allSettled([this.#powering, done]).then(() => {});
    return done;
  }

  powerOn(node: string): Promise<void> {
    return this.#inTurn(() => this.#powerOn(node));
  }

  /** Powers on the nodes that the lab has more after `change`, and takes away those that it has no more. */
  setNodes(change: NodeChange): Promise<void> {
    return this.#inTurn(async () => {
      const config = { ...this.#config, ...change };
      const next = this.options.plan(config, this.paths);
      const isIn = (hosts: readonly Host[], { name }: Host): boolean => hosts.some((host) => host.name === name);
      for (const host of this.topology.hosts.filter((one) => !isIn(next.hosts, one))) {
        await this.heal(host.name, undefined);
        await this.setLink(host.name, undefined);
        if (this.isPoweredOn(host.name)) await this.stopNode(host.name, false);
      }
      // Together with the topology, because timers look up each of its processes.
      for (const { name, host } of this.topology.processes) if (!next.hosts.some((one) => one.name === host)) this.#processes.delete(name);
      const added = next.hosts.filter((host) => !isIn(this.topology.hosts, host));
      this.#supervise(next.processes.filter(({ name }) => !this.#processes.has(name)));
      [this.topology, this.#config] = [next, config];
      for (const { name } of added) await this.#powerOn(name).then(() => this.partitions.onHostAdded(name));
    });
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#powering.then(change);
    this.#lastTurn = this.#powering = done.catch(() => {}); // Whoever asked for the change hears of its failure.
    return done;
  }

  async #powerOn(node: string): Promise<void> {
    const host = this.node(node);
    if (this.isPoweredOn(node)) throw new Error(`${node} is already powered on`);
    await this.startNode(host);
    for (const process of [...this.processesStandingOn(node), ...this.processesOf(node)])
      if (!process.isKeptDown && this.isWanted(process.options.spec.name)) process.start();
  }

  async heal(host: string | undefined, other: string | undefined): Promise<void> {
    for (const name of [host, other]) if (name !== undefined) this.host(name);
    await this.partitions.heal(host, other);
  }

  /** Undefined for a process of Lenj's. */
  binaryOf(name: string): string | undefined {
    return this.specs.find((spec) => spec.name === name)?.program;
  }

  /** Throws LabError if the process is not Lenj's. `feature` begins the message. */
  checkIsOwn(name: string, feature: string): void {
    const binary = this.binaryOf(name);
    if (binary !== undefined) throw new LabError("UNIMPLEMENTED", `${feature} needs Lenj's own component, but ${name} runs ${binary}`);
  }

  checkHasClock(name: string): void {
    this.checkIsOwn(name, "The clock-skew fault");
    const isTimeless = this.topology.processes.some((spec) => spec.name === name && spec.kind === "store");
    if (isTimeless) throw new Error(`${name} has no clock of its own that could be wrong`);
  }

  /** Makes a host's link worse; undefined: as good as it was. */
  async setLink(host: string, quality: LinkQuality | undefined): Promise<void> {
    await this.network?.setLink(this.host(host).name, quality);
  }

  flows(): Promise<HostFlow[]> {
    return this.network?.flows() ?? Promise.resolve([]);
  }

  /** Adds the routes to one node's pods. */
  async routePods(podCIDRs: readonly string[], nodeAddress: string): Promise<void> {
    await this.network?.podRoutes?.update((routes) => new Map([...routes, ...podCIDRs.map((range) => [range, nodeAddress] as const)]));
  }

  /** Replaces all routes to pods, also those of nodes on other hosts. */
  async setPodRoutes(routes: PodRoutes): Promise<void> {
    await this.network?.podRoutes?.update(() => routes);
  }

  /** Pids are the supervisor's own view; the command translates them. No ready nodes: the api-server did not answer. */
  status(phase: LabStatus["phase"], stores: ReadonlyMap<string, StoreStatus>, readyNodes: ReadonlySet<string> | undefined): LabStatus {
    const commit = Math.max(0, ...[...stores.values()].map((store) => store.commit));
    const processes = this.topology.processes
      .filter(({ name }) => this.isWanted(name))
      .map((spec): ProcessStatus => {
        const process = this.process(spec.name);
        const lastExit = process.lastExitOf(spec.name);
        return {
          name: spec.name,
          kind: spec.kind,
          state: process.phase,
          pid: process.pid() ?? null,
          restarts: process.record.restarts,
          quickExits: process.quickExitsOf(spec.name),
          ...(spec.kind === "store" ? storeFields(stores.get(spec.name), commit) : {}),
          ...(lastExit === undefined ? {} : { lastExit }),
        };
      });
    const nodes = this.hosts
      .filter((host) => host.kind === "node" || (host.kind === "machine" && this.config.member === undefined))
      .map(
        (host): NodeStatus => ({
          name: host.name,
          // What a remote host does is not known here.
          power: this.isPoweredOn(host.name) || host.kind === "machine" ? "on" : "off",
          ready: readyNodes?.has(host.name) ?? false,
          address: host.address,
        }),
      );
    const links = [...(this.network?.links ?? [])].map(([host, quality]) => ({ host, ...quality }));
    const found = { id: this.config.id, phase, processes, nodes, apiAnswers: readyNodes !== undefined };
    return { ...found, cuts: this.partitions.cuts, links, ...(isDiskFull(this.paths) && { isDiskFull: true }) };
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.stopProcesses();
    for (const close of this.#closers.reverse()) await close();
  }

  /** Node agents and controllers stop first, the stores last. */
  protected async stopProcesses(): Promise<void> {
    const order: readonly (readonly ProcessSpec["kind"][])[] = [
      ["chaos-mesh", "provisioner"],
      ["node-autoscaler", "fake-nodes", "kubelet", "proxy", "runtime", "dns", "scheduler", "controller-manager"],
      ["apiserver"],
      ["balancer"],
      ["store"],
    ];
    for (const kinds of order) {
      const specs = this.topology.processes.filter((spec) => kinds.includes(spec.kind));
      await Promise.all(groupByProcess(specs).map(([spec]) => this.process(spec.name).stop(stopGraceMs)));
    }
  }

  #supervise(specs: readonly ProcessSpec[]): void {
    for (const group of groupByProcess(specs)) {
      const [spec, ...others] = group;
      const supervised = new SupervisedProcess({
        spec,
        logFile: logFileOf(this.paths, spec.name),
        colocatedLogs: new Map(others.map(({ name }) => [name, logFileOf(this.paths, name)])),
        command: () =>
          this.commandOf(
            spec,
            spec.program ?? process.execPath,
            spec.program === undefined ? this.#programOf(spec, others) : [...spec.args],
          ),
        signals: this.options.signals,
        onEvent: (event) => {
          for (const { name } of group) {
            this.events.add({ subject: name, ...event });
            if (event.code !== "process-started") continue;
            this.onStarted(name);
            if (others.length === 0 || this.isWanted(name)) this.runs?.onStarted(name);
          }
        },
        onExit: (code) => {
          for (const { name } of group) this.runs?.onExited(name, code);
        },
        onMessage: this.runs && others.length > 0 ? (report) => this.#onReport(group, report as ColocatedReport) : undefined,
      });
      for (const { name } of group) this.#processes.set(name, supervised);
    }
  }

  #onReport(group: readonly ProcessSpec[], { logFile, exitCode }: ColocatedReport): void {
    const name = group.find((spec) => logFileOf(this.paths, spec.name) === logFile)?.name ?? "";
    this.events.add({ subject: name, ...(exitCode === undefined ? startEvent : exitEvent(`exit code ${exitCode}`, true)) });
    if (exitCode === undefined) this.runs?.onStarted(name);
    else this.runs?.onExited(name, exitCode);
  }

  /** What Node.js is given for these components. */
  #programOf(spec: ProcessSpec, others: readonly ProcessSpec[]): string[] {
    const argsOf = (one: ProcessSpec): readonly string[] => withSkew(this.#replacement.argsOf(one), this.skewsMs.get(one.name));
    const faults = spec.kind === "apiserver" ? [`--api-faults=${JSON.stringify(this.apiFaults)}`] : [];
    if (others.length === 0) return [...nodeArgs([spec.kind], ownProgram(spec.kind)), ...argsOf(spec), ...faults];
    const components = [spec, ...others].map((one) => ({
      kind: one.kind,
      args: argsOf(one),
      logFile: logFileOf(this.paths, one.name),
      ...(!this.isWanted(one.name) && { isStopped: true }),
    }));
    const kinds = components.map(({ kind }) => kind);
    return [...nodeArgs(kinds, programFile("lab/dist/bin/combined.js")), JSON.stringify(components)];
  }

  protected processesOf(node: string): SupervisedProcess[] {
    return groupByProcess(this.topology.processes.filter((spec) => spec.host === node)).map(([spec]) => this.process(spec.name));
  }

  /** Those of the control plane that lose their power with a node of a kind cluster. */
  protected processesStandingOn(node: string): SupervisedProcess[] {
    return this.topology.hosts.flatMap(({ name, standsOn }) => (standsOn === node ? this.processesOf(name) : []));
  }

  protected host(name: string): Host {
    const host = this.hosts.find((candidate) => candidate.name === name);
    const names = (): string[] => this.hosts.map((candidate) => candidate.name);
    if (host === undefined) throw unknownName("host", name, names());
    return host;
  }

  /** Throws LabError unless this is a node on this host. */
  node(name: string): Host {
    const host = this.host(name);
    if (host.kind === "machine") throw new LabError("NOT_FOUND", `${name} is on a remote host: \`lenj down\` and \`lenj join\` there`);
    if (host.kind !== "node") throw new LabError("NOT_FOUND", `${name} is not a node`);
    return host;
  }
}

export function logFileOf(paths: LabPaths, processName: string): string {
  return `${paths.logs}/${processName.replaceAll("/", "_")}.log`;
}

function storeFields(store: StoreStatus | undefined, commit: number): Pick<ProcessStatus, "role" | "store"> {
  return store === undefined ? { role: "unknown" } : { role: store.role, store: { ...store, lag: Math.max(0, commit - store.applied) } };
}
