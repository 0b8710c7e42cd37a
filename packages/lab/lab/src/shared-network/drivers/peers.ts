// In a supervisor: the other clusters on the shared network, and the clients on it.
//
// Owns:  the hosts behind which they are, the routes to them, and the file of names that cluster DNS reads.
// P1. A peer is a host of this lab for as long as its supervisor responds, so faults can name it.
// P2. Routes and names follow from the peers' lab.json and their routes to pods and Services. Every change applies all of them again.

import { renameSync, writeFileSync } from "node:fs";
import { attempt, KeyedLock, messageOf } from "@lenj/base";
import { untilAborted } from "../../api/drivers/grpc-serving.js";
import { LabChannel, supervisorMethods } from "../../api/drivers/lab-channel.js";
import type { SupervisorHandlers } from "../../api/drivers/lab-server.js";
import type { HitCounters } from "../../backends/backend.js";
import { PodRouteTable, runLinesIn } from "../../backends/namespaces/network/drivers/pod-route-table.js";
import type { LabSupervisor } from "../../backends/supervision/drivers/lab-supervisor.js";
import type { Link } from "../../backends/supervision/partitions.js";
import { run } from "../../host/drivers/run.js";
import { readKindNetwork, watchKindNetwork } from "../../state/drivers/kind-network.js";
import { readLab } from "../../state/drivers/lab-state.js";
import { addressIPv6Of, addressPlan, balancerAddress } from "../../topology/addresses.js";
import { hostsFileOf } from "../../topology/config.js";
import { hasExternalBalancer, internalNameOf } from "../../topology/kind-cluster.js";
import { nodesOf } from "../../topology/nodes.js";
import type { Host, PodRoutes } from "../../topology/spec.js";
import {
  areConnected,
  type ClusterConfig,
  clientHost,
  formatKeptSources,
  isInPodSubnet,
  peerNameOf,
  peerRangesOf,
  planPeerRoutes,
  publicAddressOf,
} from "../plan.js";
import { type RelayEnd, RelayedCuts } from "./relayed-cuts.js";

interface PeerHost extends Pick<LabSupervisor, "config" | "paths" | "events" | "hosts"> {
  readonly built: Promise<void>;
  readonly podRoutes: PodRoutes;
  plug(host: Host, link: string): Promise<void>;
  forgetOutsider(name: string): Promise<void>;
}

interface Peer {
  readonly state: string;
  config: ClusterConfig;
  podRoutes: PodRoutes;
  entrances: PodRoutes;
}

/** What one start of a node has been given. */
interface NodeState {
  readonly routes: PodRouteTable;
  rules?: string;
}

export class NetworkPeers {
  readonly #peers = new Map<string, Peer>();
  readonly #nodes = new Map<string, NodeState>();
  readonly #bridgeRoutes: PodRouteTable;
  readonly #watchers = new Set<() => void>();
  readonly #lock = new KeyedLock();
  readonly #cuts = new RelayedCuts((name) => this.#rangesOf(name));
  readonly #warn = (error: unknown): void =>
    void this.supervisor.events.add({
      code: "warning",
      subject: "supervisor",
      text: `has an outdated view of the shared network: ${messageOf(error)}`,
    });

  constructor(private readonly supervisor: PeerHost) {
    this.#bridgeRoutes = new PodRouteTable({ source: publicAddressOf(addressPlan.address, supervisor.config) });
    if (supervisor.config.kind !== undefined)
      watchKindNetwork(() => void supervisor.built.then(() => this.#inTurn(() => this.#apply())).catch(this.#warn));
  }

  /** The addresses of each peer, by its name. */
  get groups(): [name: string, ranges: readonly string[]][] {
    return [...this.#peers].map(([name, { config }]) => [name, peerRangesOf(this.supervisor.config as ClusterConfig, config)]);
  }

  readonly handlers: SupervisorHandlers = {
    addCluster: ({ link, state }) => this.#addCluster(link, state).then(() => ({})),
    routeClusters: async ({ names }) => {
      const own = this.supervisor.config.kind?.name;
      const missing = names.find((name) => name !== own && ![...this.#peers.values()].some(({ config }) => config.kind.name === name));
      if (missing !== undefined) throw new Error(`The cluster ${own} has no link to the cluster ${missing}. Restart one of them.`);
      await this.#inTurn(() => this.#apply());
      return {};
    },
    watchPodRoutes: async (_, send, signal) => {
      const report = (): void => send({ routes: Object.fromEntries(this.supervisor.podRoutes) });
      this.#watchers.add(report);
      report();
      await untilAborted(signal);
      this.#watchers.delete(report);
    },
    addClient: async ({ name: link }) => {
      await this.supervisor.built;
      await this.#inTurn(() => this.supervisor.plug({ name: clientHost, address: "", kind: "client" }, link));
      return {};
    },
  };

  /** The lab's nodes, or its routes to pods, have changed. */
  onChanged(): void {
    for (const report of this.#watchers) report();
    this.#cuts.apply().catch(this.#warn);
  }

  /** Replaces all blocked links. Only those between a host and another cluster matter here. */
  setBlocked(links: readonly Link[]): Promise<void> {
    return this.#cuts.setBlocked(links);
  }

  countBlocked(links: readonly Link[]): Promise<HitCounters> {
    return this.#cuts.count(links);
  }

  #rangesOf(name: string): RelayEnd | undefined {
    const [peer, { config, hosts, podRoutes }] = [this.#peers.get(name), this.supervisor];
    if (peer !== undefined) return { isPeer: true, ranges: peerRangesOf(config as ClusterConfig, peer.config) };
    const host = hosts.find((one) => one.name === name && one.address !== "");
    const pods = [...podRoutes].flatMap(([range, node]) => (node === host?.address && isInPodSubnet(range, config) ? range : []));
    return host && { isPeer: false, ranges: [host.address, addressIPv6Of(host.address), ...(host.aliases ?? []), ...pods] };
  }

  /** Before the node's processes start. */
  onPoweredOn(node: string): Promise<void> {
    this.onChanged();
    return this.#inTurn(async () => {
      await this.#cuts.onPoweredOn(node);
      this.#nodes.set(node, { routes: new PodRouteTable({ runLines: runLinesIn(node) }) });
      await this.#apply();
    });
  }

  /** Before the node's network goes. */
  onPoweredOff(node: string): Promise<void> {
    return this.#inTurn(async () => {
      this.#nodes.delete(node);
      await this.#cuts.onPoweredOff(node);
    });
  }

  async #addCluster(link: string, state: string): Promise<void> {
    const lab = readLab(state);
    const peer: Peer = { state, config: lab.config as ClusterConfig, podRoutes: new Map(), entrances: new Map() };
    const name = peerNameOf(peer.config.kind);
    await this.supervisor.built;
    await this.#inTurn(async () => {
      await this.supervisor.plug({ name, address: "", kind: "cluster" }, link);
      this.#peers.set(name, peer);
      await this.#apply();
    });
    void this.#follow(name, peer, new LabChannel(lab.paths));
  }

  /** P1 */
  async #follow(name: string, peer: Peer, channel: LabChannel): Promise<void> {
    const follow = async (
      method: (typeof supervisorMethods)["watchPodRoutes" | "watchEntrances"],
      field: "podRoutes" | "entrances",
    ): Promise<void> => {
      for await (const { routes } of channel.stream(method, {})) {
        peer[field] = new Map(Object.entries(routes));
        await this.#inTurn(() => this.#apply()).catch(this.#warn);
      }
    };
    // They end with its supervisor.
    await Promise.allSettled([
      follow(supervisorMethods.watchPodRoutes, "podRoutes"),
      follow(supervisorMethods.watchEntrances, "entrances"),
    ]);
    channel.close();
    await this.#inTurn(async () => {
      // The cluster may have started again already.
      if (this.#peers.get(name) !== peer) return;
      this.#peers.delete(name);
      await this.supervisor.forgetOutsider(name);
      await this.#apply();
    }).catch(this.#warn);
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    return this.#lock.run("", change);
  }

  /** P2 */
  async #apply(): Promise<void> {
    const { config, paths } = this.supervisor;
    if (config.kind === undefined) return;
    // `lenj kind connect` writes the file while the lab runs.
    const own = { ...config, kind: readLab(paths.state).config.kind ?? config.kind };
    const peers = [...this.#peers.values()];
    for (const peer of peers) peer.config = attempt(() => readLab(peer.state).config as ClusterConfig) ?? peer.config;
    const configs = peers.map((peer) => peer.config);
    this.#writeNames([own, ...configs]);
    const routes = new Map(peers.flatMap((peer) => [...planPeerRoutes(own, peer.config, peer.podRoutes, peer.entrances)]));
    const connected = configs.filter((peer) => areConnected(own, peer));
    const applyOnNode = async ([name, node]: readonly [string, NodeState]): Promise<void> => {
      const rules = connected.length > 0 || node.rules !== undefined ? formatKeptSources(own, connected) : undefined;
      if (rules !== undefined && rules !== node.rules)
        await run("nsenter", [`--net=/run/netns/${name}`, "nft", "-f", "-"], { input: rules });
      if (rules !== undefined) node.rules = rules;
      await node.routes.update(() => routes);
    };
    const ipv4Routes = new Map([...routes].filter(([range]) => !range.includes(":")));
    await Promise.all([this.#bridgeRoutes.update(() => ipv4Routes), ...[...this.#nodes].map(applyOnNode)]);
  }

  /** Docker resolves the names of all nodes and other containers on its network. */
  #writeNames(clusters: readonly ClusterConfig[]): void {
    const file = hostsFileOf(this.supervisor.paths);
    const containers = attempt(readKindNetwork)?.containers ?? [];
    const named = containers.map(({ name, aliases, address }) => ({ name: [name, ...aliases].join(" "), address }));
    const balancers = clusters
      .filter(hasExternalBalancer)
      .map((one) => ({ name: internalNameOf(one), address: publicAddressOf(balancerAddress, one) }));
    const lines = [...named, ...balancers, ...clusters.flatMap(nodesOf)].map(({ name, address }) => `${address} ${name}\n`);
    // biome-ignore lint/plugin: the file ends with the supervisor
    writeFileSync(`${file}.tmp`, lines.join(""));
    // biome-ignore lint/plugin: the same
    renameSync(`${file}.tmp`, file);
  }
}
