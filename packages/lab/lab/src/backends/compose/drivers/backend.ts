// A Compose lab (deploy/docker-compose.yml) as a LabBackend.
import { type ApiClient, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import { apiFaultTypes, type FaultType } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { Change } from "../../../api/lab-client.js";
import type { ReadStores } from "../../../events/drivers/record-reactions.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { allowanceMsOf } from "../../../status/delay-allowance.js";
import { ConditionObserver } from "../../../status/drivers/conditions.js";
import { probeMsMax } from "../../../status/drivers/probes.js";
import { readPage } from "../../../status/drivers/read-page.js";
import { NodeZones } from "../../../status/node-zones.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { apiserverPorts, storePorts } from "../../../topology/addresses.js";
import type { FaultHandlers, LabBackend, ObjectFaultHandler, ObjectFaultHandlers } from "../../backend.js";
import { pageOperations } from "../../drivers/control-plane-pages.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { Throttles, throttleNameOf } from "../../faults/nodes-and-components/drivers/throttle.js";
import { withSkew } from "../../faults/nodes-and-components/skewed-clock.js";
import { canThrottle } from "../../faults/nodes-and-components/throttled-users.js";
import { finalizeObjects } from "../../finalize-objects.js";
import { countedPackets, describeHeal, linkHandlers } from "../../network-faults.js";
import { type ApiServers, apiFaultHandlers, countRejections } from "../../supervision/drivers/api-faults.js";
import { everybody, faultsInEffect, healed } from "../network-rules.js";
import { addressOf, type Container, hostPortOf, isNode, lasting, nameOf, statusOfContainers } from "../status.js";
import { ContainerEngine } from "./engine.js";
import { FaultFile } from "./fault-file.js";
import { FaultHelpers, straceArguments, stressArguments } from "./fault-helpers.js";
import { ContainerNetwork } from "./network.js";
import { observeConditions, withLastWords } from "./observe-conditions.js";
import { PodAgents } from "./pod-agents.js";
import { snapshotOperations } from "./snapshots.js";
import { componentOf, Targets } from "./targets.js";
import { findTunnel, readPageInside } from "./tunnel.js";
import { ContainerVolumes } from "./volumes.js";

const apiMsMax = 2_000;
const componentsWithClock = ["apiserver", "scheduler", "controller-manager", "dns", "kubelet", "runtime", "proxy"];

export class ComposeBackend implements LabBackend {
  readonly name = "compose";
  readonly faults: FaultHandlers;
  readonly podFaults: LabBackend["podFaults"];
  readonly serviceAccountFaults: ObjectFaultHandlers;
  readonly operations: LabBackend["operations"];
  readonly requestVolatileVolumes: LabBackend["requestVolatileVolumes"];
  readonly network: ContainerNetwork;
  readonly targets: Targets;
  readonly #engine: ContainerEngine;
  readonly #conditions: ConditionObserver;
  readonly #zones = new NodeZones();

  constructor(
    readonly lab: Lab,
    readonly client: ApiClient,
  ) {
    this.#engine = new ContainerEngine(lab);
    this.#conditions = new ConditionObserver(client, () => probeMsMax + this.#allowanceMs);
    this.network = new ContainerNetwork(this.#engine, new FaultFile(lab.paths.state));
    const targets = new Targets(this.#engine, this.network);
    this.targets = targets;
    const volumes = new ContainerVolumes(this.#engine);
    this.requestVolatileVolumes = (namespace) => volumes.request(namespace);
    this.faults = { ...lifecycleFaults(targets, volumes), ...this.#networkFaults(targets), ...this.#componentFaults(targets) };
    const agents = new PodAgents(this.#engine, client);
    this.podFaults = agents.handlers;
    this.serviceAccountFaults = this.#apiFaults();
    this.operations = {
      ...this.#operationsOn(targets),
      ...snapshotOperations(this.#engine, this.status),
      selectPods: (selection) => agents.select(selection),
    };
  }

  get #allowanceMs(): number {
    return allowanceMsOf(this.network.file.read().links);
  }

  readonly status: LabBackend["status"] = async () => {
    const containers = await this.#engine.containers();
    const listed = this.client.list<corev1.Node>(resources.nodes, { signal: AbortSignal.timeout(apiMsMax + this.#allowanceMs) }).then(
      ({ items }) => items,
      () => undefined,
    );
    const [stores, nodes, conditions] = await Promise.all([
      this.#readStores(containers),
      listed,
      observeConditions(this.#conditions, this.lab.paths, containers, listed),
    ]);
    const readyNodes = nodes && new Set(nodes.filter(isReady).map(({ metadata }) => metadata?.name ?? ""));
    const status = statusOfContainers(this.lab.config.id, {
      containers,
      stores,
      readyNodes,
      ...faultsInEffect(this.network.file.read(), lasting(containers)),
    });
    return {
      ...status,
      conditions,
      nodes: this.#zones.addTo(status.nodes, nodes),
      processes: await Promise.all(status.processes.map((process) => withLastWords(containers, process))),
    };
  };

  readonly readStores: ReadStores = async (onRead) => this.#readStores(await this.#engine.containers(), onRead);

  readonly deleteObject: LabBackend["deleteObject"] = (object) => deleteObject(this.client, object);
  readonly finalizeObjects: NonNullable<LabBackend["finalizeObjects"]> = (objects, clock) => finalizeObjects(this.client, objects, clock);

  async hasContainers(): Promise<boolean> {
    return (await this.#engine.ids()).length > 0;
  }

  #networkFaults(targets: Targets): FaultHandlers {
    return {
      partition: {
        targets: () => targets.hosts(),
        inject: ({ target, from = everybody, oneWay }) =>
          this.network.change(({ cuts, links }) => ({
            links,
            cuts: [...healed(cuts, target, from), oneWay ? [target, from, "one-way"] : [target, from]],
          })),
        clear: ({ target, from = everybody }) => this.#heal(target, from),
        isActive: async ({ target, from = everybody }) =>
          (await this.network.observe()).cuts.some((cut) => cut.includes(target) && cut.includes(from)),
        countHits: async ({ target, from = everybody }) => ({
          here: await this.network.countPackets(target, `to ${from}`),
          there: await this.network.countPackets(from, `to ${target}`),
        }),
      },
      ...linkHandlers({
        targets: () => targets.hosts(),
        countHits: async ({ type, target }) => ({ packets: await this.network.countPackets(target, countedPackets[type]) }),
        get: async (name) => (await this.network.observe()).links.flatMap(({ host, ...quality }) => (host === name ? [quality] : []))[0],
        set: (host, quality) =>
          this.network.change(({ cuts, links }) => ({
            cuts,
            links: [...links.filter((link) => link.host !== host), ...(quality === undefined ? [] : [{ host, ...quality }])],
          })),
      }),
    };
  }

  #componentFaults(targets: Targets): FaultHandlers {
    const { file } = this.network;
    const [helpers, throttles] = [new FaultHelpers(), new Throttles(this.client)];
    const among = async (components: readonly string[]): Promise<string[]> =>
      (await targets.all()).filter((target) => components.includes(componentOf(target)));
    return {
      stress: {
        targets: () => targets.hosts(isNode),
        check: ({ target, diskBytes }) => {
          if (diskBytes !== undefined) throw new Error(`Cannot fill the disk of ${target}: it is shared by all of Docker's containers.`);
        },
        inject: (fault) => helpers.start(fault, async () => stressArguments(await targets.find(fault.target), fault)),
        clear: (fault) => helpers.stop(fault),
      },
      "io-fault": {
        targets: () => among(["store", ...componentsWithClock]),
        inject: (fault) =>
          helpers.start(fault, async () => {
            const container = await targets.find(fault.target);
            return straceArguments(container, await targets.pidOf(container, fault.target), fault);
          }),
        clear: (fault) => helpers.stop(fault),
        countHits: ({ target }) => ({ calls: helpers.diskHits.get(target) ?? 0 }),
      },
      "clock-skew": {
        targets: () => among(componentsWithClock),
        ...file.recording<"clock-skew">({
          inject: ({ target, skewMs }) => targets.setFlag(target, withSkew([], skewMs).join()),
          clear: ({ target }) => targets.setFlag(target, ""),
          isActive: ({ target }) => targets.hasFlag(target),
        }),
      },
      throttle: {
        targets: async () => (await targets.all()).filter(canThrottle),
        ...file.recording<"throttle">({
          inject: ({ target }) => throttles.add(target),
          clear: ({ target }) => throttles.remove(target),
        }),
        countHits: ({ target }) => countRejections(this.#apiServers(), throttleNameOf(target)),
      },
    };
  }

  #apiServers(): Omit<ApiServers, "apiFaults"> {
    const { paths } = this.lab;
    const observeApiServers: ApiServers["observeApiServers"] = async () =>
      lasting(await this.#engine.containers())
        .filter((container) => componentOf(nameOf(container)) === "apiserver")
        .map((container) => {
          const { Status } = container.State;
          const state = Status === "running" || Status === "paused" ? Status : "down";
          return { name: nameOf(container), address: `127.0.0.1:${hostPortOf(container, apiserverPorts.rest)}`, state };
        });
    return { paths, observeApiServers };
  }

  /** A server that restarts gets them again when their hits are next counted. */
  #apiFaults(): ObjectFaultHandlers {
    // The generation must exceed those of this process's predecessors.
    const handlers = apiFaultHandlers({ ...this.#apiServers(), apiFaults: { generation: Date.now(), rules: [] } }, this.client);
    return Object.fromEntries(
      apiFaultTypes.map((type) => [type, this.network.file.recording(handlers[type] as ObjectFaultHandler<FaultType>)]),
    );
  }

  #operationsOn(targets: Targets): LabBackend["operations"] {
    const start = (subject: string): Promise<Change> => targets.start(subject).then(() => ({ subject, text: "started by the user" }));
    return {
      resume: (subject) => targets.resume(subject).then(() => ({ subject, text: "resumed" })),
      start,
      powerOn: async (node) => {
        if (!isNode(await targets.find(node))) throw new Error(`${node} is not a node`);
        return await start(node);
      },
      heal: (host, other) => this.#heal(host, other).then(() => describeHeal(host, other)),
      flows: async () => [],
      ...pageOperations(async () => {
        const [{ paths }, containers] = [this.lab, await this.#engine.containers()];
        const hosts = lasting(containers).map((container) => ({ name: nameOf(container), address: addressOf(container) }));
        return { paths, hosts, tunnel: findTunnel(containers, paths) };
      }),
      openServiceProxy: async () => {
        const server = findTunnel(await this.#engine.containers(), this.lab.paths);
        if (server !== undefined) return { server, close: async () => {} };
        throw new Error(
          "Cannot reach the lab's Services: its gateway is not running. Run `lenj start gateway`, or add it with `docker compose up -d --build`.",
        );
      },
    };
  }

  #heal(host: string | undefined, other: string | undefined): Promise<void> {
    return this.network.change(({ cuts, links }) => ({ links, cuts: healed(cuts, host, other) }));
  }

  async #readStores(containers: readonly Container[], onRead?: Parameters<ReadStores>[0]): Promise<ReadonlyMap<string, StoreStatus>> {
    const tunnel = findTunnel(containers, this.lab.paths);
    const stores = lasting(containers).filter(
      (container) => nameOf(container).startsWith("store-") && container.State.Status === "running",
    );
    const read = async (store: Container): Promise<[string, StoreStatus][]> => {
      const url = `http://${addressOf(store)}:${storePorts.metrics}/metrics`;
      // A Linux host reaches containers without the gateway, too.
      const text = await (tunnel === undefined ? readPage(url, this.#allowanceMs) : readPageInside(tunnel, url, this.#allowanceMs));
      if (text === undefined) return [];
      const status = parseStoreStatus(text);
      onRead?.(nameOf(store), status);
      return [[nameOf(store), status]];
    };
    return new Map((await Promise.all(stores.map(read))).flat());
  }
}

function lifecycleFaults(targets: Targets, volumes: ContainerVolumes): FaultHandlers {
  return {
    kill: {
      targets: () => targets.all(),
      inject: ({ target, signal = "SIGKILL", hold = false }) => targets.kill(target, signal, hold),
      clear: ({ target }) => targets.release(target),
      isActive: ({ target }) => targets.isHeld(target),
    },
    pause: {
      targets: () => targets.all(),
      inject: ({ target }) => targets.pause(target),
      clear: async ({ target }) => {
        if (await targets.isPaused(target)) await targets.resume(target);
      },
      isActive: ({ target }) => targets.isPaused(target),
    },
    restart: { targets: () => targets.all(), inject: ({ target }) => targets.restart(target), clear: async () => {} },
    "power-off": {
      targets: () => targets.hosts(isNode),
      inject: async (fault) => {
        if (fault.graceful) await targets.shutDownPods(fault.target);
        await volumes.powerOff(fault, targets.find(fault.target));
        await targets.kill(fault.target, "SIGKILL", true);
      },
      takeCut: (fault) => volumes.takeCut(fault),
      clear: ({ target }) => targets.release(target),
      isActive: ({ target }) => targets.isHeld(target),
    },
  };
}
