// A lab of containers (deploy/docker-compose.yml) as a LabBackend.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { unknownName } from "../../../api/errors.js";
import type { Change } from "../../../api/lab-client.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { storePorts } from "../../../topology/addresses.js";
import type { FaultHandlers, LabBackend } from "../../backend.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { isNodeReady } from "../../namespaces/drivers/bring-up.js";
import { describeHeal, linkHandlers } from "../../network-faults.js";
import { everybody, healed } from "../network-rules.js";
import { addressOf, type Container, isNode, lasting, nameOf, statusOfContainers } from "../status.js";
import { ContainerEngine, readPage } from "./engine.js";
import { openEntrance } from "./entrance.js";
import { ContainerNetwork } from "./network.js";

const apiMsMax = 2_000;
/** A node's container keeps these running. Each is a target of its own: "node-1/kubelet". */
const nodeProcesses = ["kubelet", "runtime", "proxy"];
const isProcess = (target: string): boolean => target.includes("/");
const isUp = (state: string | undefined): boolean => state === "running" || state === "paused";

export class ComposeBackend implements LabBackend {
  readonly name = "compose";
  readonly network: ContainerNetwork;
  readonly #engine: ContainerEngine;
  /** The PIDs, in their containers, of the node processes that are paused. */
  readonly #paused = new Map<string, string>();
  /** Containers that a fault keeps down. One may still be running, because a signal takes time. */
  readonly #held = new Map<string, Container>();

  constructor(
    readonly lab: Lab,
    readonly client: ApiClient,
  ) {
    this.#engine = new ContainerEngine(lab.paths.state);
    this.network = new ContainerNetwork(this.#engine);
  }

  readonly faults: FaultHandlers = {
    kill: {
      targets: () => this.#targets(),
      check: ({ target, hold }) => {
        if (isProcess(target) && hold) throw new Error(`${target} is started again as soon as it ends: kill, pause or resume it`);
      },
      inject: async ({ target, signal = "SIGKILL", hold }) => {
        if (isProcess(target)) return void (await this.#signal(target, signal));
        await this.network.inTurn(async () => {
          await this.#kill(target, signal);
          // Docker does not restart a container that its user killed.
          if (!hold) await this.#start(target);
        });
      },
      clear: ({ target }) => this.#startAgain(target),
      isActive: ({ target }) => this.#isHeld(target),
    },
    pause: {
      targets: () => this.#targets(),
      inject: async ({ target }) => {
        if (isProcess(target)) this.#paused.set(target, await this.#signal(target, "SIGSTOP"));
        else await this.#docker(target, "pause");
      },
      clear: async ({ target }) => {
        const container = await this.#lookUp(target);
        const pid = this.#paused.get(target);
        if (!isProcess(target) && container?.State.Status === "paused") await this.#docker(target, "unpause");
        if (pid !== undefined && container !== undefined && isUp(container.State.Status))
          await this.#engine.docker("exec", container.Id, "sh", "-c", `kill -CONT ${pid} 2>/dev/null || true`);
        this.#paused.delete(target);
      },
      isActive: async ({ target }) => {
        const state = (await this.#lookUp(target))?.State.Status;
        return isProcess(target) ? isUp(state) && this.#paused.has(target) : state === "paused";
      },
    },
    restart: {
      targets: () => this.#names(),
      inject: ({ target }) =>
        this.network.inTurn(async () => {
          await this.#docker(target, "restart");
          this.#held.delete(target);
          this.network.forget(target);
        }),
      clear: async () => {},
    },
    "power-off": {
      targets: () => this.#names(isNode),
      inject: ({ target }) => this.network.inTurn(() => this.#kill(target, "SIGKILL")),
      clear: ({ target }) => this.#startAgain(target),
      isActive: ({ target }) => this.#isHeld(target),
    },
    partition: {
      targets: () => this.#names(),
      inject: ({ target, from = everybody, oneWay }) =>
        this.network.change(({ cuts, links }) => ({
          links,
          cuts: [...healed(cuts, target, from), oneWay ? [target, from, "one-way"] : [target, from]],
        })),
      clear: ({ target, from = everybody }) => this.#heal(target, from),
      isActive: ({ target, from = everybody }) => this.network.faults.cuts.some((cut) => cut.includes(target) && cut.includes(from)),
    },
    ...linkHandlers({
      targets: () => this.#names(),
      get: (name) => this.network.faults.links.flatMap(({ host, ...quality }) => (host === name ? [quality] : []))[0],
      set: (host, quality) =>
        this.network.change(({ cuts, links }) => ({
          cuts,
          links: [...links.filter((link) => link.host !== host), ...(quality === undefined ? [] : [{ host, ...quality }])],
        })),
    }),
  };

  readonly operations: LabBackend["operations"] = {
    resume: async (target) => {
      await (isProcess(target) ? this.#signal(target, "SIGCONT") : this.#docker(target, "unpause"));
      this.#paused.delete(target);
      return { subject: target, text: "resumed" };
    },
    start: (target) => this.#start(target),
    powerOn: async (node) => {
      if (!isNode(await this.#find(node))) throw new Error(`${node} is not a node`);
      return await this.#start(node);
    },
    heal: (host, other) => this.#heal(host, other).then(() => describeHeal(host, other)),
    flows: async () => [],
    openServiceProxy: async () => openEntrance(await this.#engine.containers()),
  };

  readonly status: LabBackend["status"] = async () => {
    const containers = await this.#engine.containers();
    const [stores, nodes] = await Promise.all([
      storesAmong(containers),
      this.client.list<corev1.Node>(resources.nodes, { signal: AbortSignal.timeout(apiMsMax) }).catch(() => undefined),
    ]);
    const readyNodes = nodes && new Set(nodes.items.filter(isNodeReady).map(({ metadata }) => metadata?.name ?? ""));
    return statusOfContainers(this.lab.config.id, { containers, stores, readyNodes, ...this.network.faults });
  };

  readonly deleteObject: LabBackend["deleteObject"] = (object) => deleteObject(this.client, object);

  async hasContainers(): Promise<boolean> {
    return (await this.#engine.containers()).length > 0;
  }

  async #names(filter: (container: Container) => boolean = () => true): Promise<string[]> {
    return lasting(await this.#engine.containers())
      .filter(filter)
      .map(nameOf);
  }

  async #targets(): Promise<string[]> {
    return lasting(await this.#engine.containers()).flatMap((container) => [
      nameOf(container),
      ...(isNode(container) ? nodeProcesses.map((part) => `${nameOf(container)}/${part}`) : []),
    ]);
  }

  /** The container that is, or runs, the target. */
  async #lookUp(target: string): Promise<Container | undefined> {
    return lasting(await this.#engine.containers()).find((container) => nameOf(container) === target.split("/")[0]);
  }

  async #find(target: string): Promise<Container> {
    const found = await this.#lookUp(target);
    if (found === undefined) throw unknownName("name", target, await this.#names());
    return found;
  }

  async #docker(name: string, ...args: string[]): Promise<Container> {
    if (isProcess(name)) throw new Error(`${name} is started again as soon as it ends: kill, pause or resume it`);
    const container = await this.#find(name);
    await this.#engine.docker(...args, container.Id);
    return container;
  }

  async #kill(name: string, signal: string): Promise<void> {
    this.#held.set(name, await this.#docker(name, "kill", `--signal=${signal}`));
    this.network.forget(name);
  }

  /** Also false once the user has started the container with Docker itself. */
  async #isHeld(name: string): Promise<boolean> {
    const [killed, now] = [this.#held.get(name), await this.#lookUp(name)];
    return killed !== undefined && killed.Id === now?.Id && [0, killed.State.Pid].includes(now.State.Pid);
  }

  async #start(name: string): Promise<Change> {
    await this.#docker(name, "start");
    this.#held.delete(name);
    return { subject: name, text: "started by the user" };
  }

  /** Accepts a container that was restored or removed meanwhile. */
  async #startAgain(name: string): Promise<void> {
    if (![undefined, "paused"].includes((await this.#lookUp(name))?.State.Status)) await this.#start(name);
  }

  #heal(host: string | undefined, other: string | undefined): Promise<void> {
    return this.network.change(({ cuts, links }) => ({ links, cuts: healed(cuts, host, other) }));
  }

  /** Signals a process of a node, and returns its PID. */
  async #signal(target: string, signal: string): Promise<string> {
    const { Id } = await this.#find(target);
    const part = nodeProcesses.find((known) => target.endsWith(`/${known}`));
    if (part === undefined) throw unknownName("process", target, await this.#targets());
    const running = await this.#engine.docker("exec", Id, "ps", "-eo", "pid,args");
    const pid = new RegExp(`^ *(\\d+) .*packages/${part}/dist/main\\.js`, "m").exec(running)?.[1];
    if (pid === undefined) throw new Error(`${target} is not running at the moment`);
    await this.#engine.docker("exec", Id, "kill", `-${signal.replace(/^SIG/, "")}`, pid);
    if (signal === "SIGKILL") this.#paused.delete(target);
    return pid;
  }
}

async function storesAmong(containers: readonly Container[]): Promise<ReadonlyMap<string, StoreStatus>> {
  const stores = lasting(containers).filter((container) => nameOf(container).startsWith("store-") && container.State.Status === "running");
  const answers = await Promise.all(stores.map((store) => readPage(`http://${addressOf(store)}:${storePorts.metrics}/metrics`)));
  return new Map(
    stores.flatMap((store, position) => {
      const text = answers[position];
      return text === undefined ? [] : [[nameOf(store), parseStoreStatus(text)] as const];
    }),
  );
}
