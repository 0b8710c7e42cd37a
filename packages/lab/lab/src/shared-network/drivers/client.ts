// On the host: a network namespace for programs of the host, which is a client on one lab's network or on that of the kind clusters.
//
// Owns:  the namespace, by a process in it; its links to labs; the relays to the host's loopback; and its slirp4netns.
// N1. It is on the nodes' network as the host is with kind on Linux: it reaches what answers there, and has no route to pods or Services.
// N2. What listens on the host's loopback is at the same address in it, so kubeconfigs, registries and resolvers work unchanged.
// N3. It has a link of its own to each cluster, also to one that starts later, so a fault between clusters leaves it alone.

import { setTimeout } from "node:timers/promises";
import { KeyedLock, messageOf } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import { supervisorMethods } from "../../api/drivers/lab-channel.js";
import { asRootBeside, insideNetworkOf } from "../../backends/namespaces/drivers/lab-namespaces.js";
import { formatClientLines, formatClientLink } from "../../backends/namespaces/network/address-lines.js";
import { PodRouteTable } from "../../backends/namespaces/network/drivers/pod-route-table.js";
import { startClientSlirp } from "../../backends/namespaces/network/drivers/slirp.js";
import { SocketBinder } from "../../backends/namespaces/network/drivers/socket-binder.js";
import { nodeArgs } from "../../host/drivers/own-programs.js";
import { run, systemPath } from "../../host/drivers/run.js";
import { describeStopped, type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { isLoadBalancer } from "../plan.js";
import { addClient, clientMark } from "./client-list.js";
import {
  findNeighbour,
  formatVeth,
  isCluster,
  newLinkName,
  runningClusters,
  sharedClientsDirectory,
  withChannel,
  withNetworkLock,
} from "./clusters.js";
import { LoopbackMirror } from "./loopback-mirror.js";

const pollMs = 500;
/** A new namespace forwards if the host does, and would then give nodes a way to the host's networks. */
const inNewNetwork = ["unshare", "--net", "sh", "-c", 'echo 0 > /proc/sys/net/ipv4/ip_forward && exec "$@"', "sh"];

export interface ClientOptions {
  /** Undefined, or a kind cluster: the network of all kind clusters. */
  readonly lab: Lab | undefined;
  readonly hasEgress: boolean;
  readonly warn: (text: string) => void;
}

export class NetworkClient {
  readonly #mirror: LoopbackMirror;
  /** The labs that have a link, by the PIDs of their namespaces. */
  readonly #linked = new Set<number>();
  readonly #lock = new KeyedLock();
  readonly #closed = new AbortController();

  private constructor(
    private readonly binder: SocketBinder,
    private readonly address: string,
    private readonly labs: () => readonly Lab[],
  ) {
    this.#mirror = new LoopbackMirror(binder);
  }

  static async start({ lab, hasEgress, warn }: ClientOptions): Promise<NetworkClient> {
    if (lab !== undefined && readLabPid(lab) === undefined) throw new Error(describeStopped(lab.paths.state));
    const own = lab !== undefined && !isCluster(lab.paths.state, lab.config.kind) ? lab : undefined;
    const helper = [process.execPath, ...nodeArgs(["helper"], programFile("lab/dist/bin/host-helper.js")), clientMark, "bind"];
    const client = await withNetworkLock(async () => {
      const binder = await SocketBinder.start(asRootBeside(own ? readLabPid(own) : findNeighbour(), [...inNewNetwork, ...helper]).flat());
      const address = addClient(own ? `${own.paths.sockets}/clients` : sharedClientsDirectory(), binder.pid);
      return new NetworkClient(binder, address, own ? () => [own] : runningClusters);
    });
    try {
      await client.#runIP(formatClientLines(client.address));
      if (hasEgress)
        await startClientSlirp(client.binder.pid).catch((error: unknown) =>
          warn(`the command reaches no other network: ${messageOf(error)}`),
        );
      await client.sync();
    } catch (error) {
      client.close();
      throw error;
    }
    void client.#follow(warn);
    return client;
  }

  /** A command line that runs another in the namespace. */
  commandOf(command: readonly string[]): string[] {
    return insideNetworkOf(this.binder.pid, command);
  }

  /** Resolves when it has the labs that run now, and the host's present listeners. */
  sync(): Promise<void> {
    return this.#lock.run("", async () => {
      await Promise.all([this.#mirror.sync(), ...this.labs().map((lab) => this.#link(lab))]);
    });
  }

  close(): void {
    this.#closed.abort();
    this.#mirror.close();
    this.binder.close();
  }

  async #follow(warn: ClientOptions["warn"]): Promise<void> {
    const { signal } = this.#closed;
    while (await setTimeout(pollMs, true, { signal }).catch(() => false))
      await this.sync().catch((error: unknown) => signal.aborted || warn(messageOf(error)));
  }

  /** N3 */
  async #link(lab: Lab): Promise<void> {
    const [pid, link] = [readLabPid(lab), newLinkName()];
    // Under the lock, the lab is past the point where it has its namespaces and its socket.
    if (pid === undefined || this.#linked.has(pid) || (await withNetworkLock(async () => readLabPid(lab))) !== pid) return;
    this.#linked.add(pid);
    try {
      await this.#runIP([formatVeth(link, pid), ...formatClientLink(link, this.address, lab.config)]);
      await withChannel(lab, (channel) => channel.call(supervisorMethods.addClient, { name: link }));
      await new Promise<void>((onRouted, onFailed) => void this.#routeToBalancers(lab, onRouted).then(onRouted, onFailed));
    } catch (cause) {
      if (readLabPid(lab) === pid) throw new Error(`Cannot reach the lab in ${lab.paths.state}: ${messageOf(cause)}`, { cause });
    }
  }

  /** Until the lab or this client ends. */
  #routeToBalancers(lab: Lab, onRouted: () => void): Promise<void> {
    const table = new PodRouteTable({ runLines: (lines) => this.#runIP(lines) });
    return withChannel(lab, async (channel) => {
      for await (const { routes } of channel.stream(supervisorMethods.watchEntrances, {}, this.#closed.signal)) {
        await table.update(() => new Map(Object.entries(routes).filter(([range]) => isLoadBalancer(range, lab.config))));
        onRouted();
      }
    }).finally(() => this.#closed.signal.aborted || table.update(() => new Map()));
  }

  async #runIP(lines: readonly string[]): Promise<void> {
    const [program = "", ...args] = this.commandOf(["ip", "-batch", "-"]);
    await run(program, args, { input: lines.join("\n"), env: { PATH: systemPath() }, detached: true });
  }
}
