// The supervisor of a process lab: plain child processes on a network of relays. A node is one process.
import { createServer } from "node:net";
import { listenPrivately } from "../../../api/drivers/lab-server.js";
import type { EventLog } from "../../../events/drivers/event-log.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { allocatorEnvironmentOf } from "../../../topology/node-flags.js";
import { type Host, labHost, type ProcessSpec } from "../../../topology/spec.js";
import type { NodeFreezer } from "../../supervision/drivers/fault-handlers.js";
import { type Command, LabSupervisor } from "../../supervision/drivers/lab-supervisor.js";
import { planProcessTopology } from "../topology.js";
import { agentEnvironment, agentSocketOf } from "./agent-protocol.js";
import { Agents } from "./agents.js";
import { redirectConnections } from "./redirect-sockets.js";
import { RelayNetwork } from "./relay-network.js";

export class ProcessSupervisor extends LabSupervisor implements NodeFreezer {
  protected readonly network: RelayNetwork = new RelayNetwork(() => this.hosts);
  readonly #agents: Agents;
  readonly #poweredOn = new Set(this.hosts.map(({ name }) => name));
  readonly #frozen = new Set<string>();

  constructor({ config, paths }: Lab, events: EventLog) {
    const agents = new Agents(paths);
    super(config, paths, events, { plan: planProcessTopology, signals: agents });
    this.#agents = agents;
  }

  /** Also puts this process on the network, with the `lenj-store` commands that it runs. */
  async startNetwork(): Promise<void> {
    redirectConnections((endpoint) => this.network.route(labHost, endpoint));
    Object.assign(process.env, agentEnvironment(this.paths));
    const server = createServer((socket) => this.#agents.accept(socket, this.network));
    await listenPrivately(server, agentSocketOf(this.paths));
    this.addCloser(() => {
      server.close();
      this.network.close();
    });
  }

  isPoweredOn(node: string): boolean {
    return this.#poweredOn.has(node);
  }

  async freeze(node: string): Promise<void> {
    for (const process of this.processesOf(node)) await process.pause(false);
    this.#frozen.add(node);
  }

  async thaw(node: string): Promise<void> {
    this.#frozen.delete(node);
    for (const process of this.processesOf(node)) if (process.isPaused) process.resume();
  }

  isFrozen(node: string): boolean {
    return this.#frozen.has(node) || this.processesOf(node).some(({ isPaused }) => isPaused);
  }

  keepFrozen(node: string): void {
    if (!this.#frozen.has(node)) return;
    // One that is down is paused when it starts.
    for (const process of this.processesOf(node)) if (!process.isPaused) process.pause(false).catch(() => {});
  }

  onPoweredOff(node: string): void {
    this.#frozen.delete(node);
  }

  protected override onStarted(name: string): void {
    this.keepFrozen(this.hostOfProcess(name));
  }

  protected async startNode({ name }: Host): Promise<void> {
    this.#poweredOn.add(name);
    this.network.plugIn(name);
  }

  protected async stopNode(node: string, isGraceful: boolean): Promise<void> {
    if (isGraceful)
      throw new Error(`The process backend does not support a graceful power-off. Run \`kubectl drain ${node}\` first instead.`);
    this.#poweredOn.delete(node);
    this.network.unplugged.add(node);
    await Promise.all(this.processesOf(node).map((process) => process.stop(0, "SIGKILL")));
  }

  protected commandOf({ host, kind }: ProcessSpec, program: string, args: string[]): Command {
    if (!this.isPoweredOn(host)) throw new Error(`Cannot start anything on ${host}: it is powered off`);
    // Not the whole environment: the store would read the user's ETCD_* variables, and gRPC their proxy.
    const { PATH, TMPDIR, LD_LIBRARY_PATH } = process.env;
    const env = {
      PATH,
      TZ: "UTC",
      TMPDIR,
      LD_LIBRARY_PATH,
      ...allocatorEnvironmentOf(kind),
      ...agentEnvironment(this.paths, host),
    };
    return { program, args, env, entersPidNamespace: false };
  }
}
