// What the supervisor is for a lab of namespaces, for one of containers: says how it is, and breaks and mends it.

import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabStatus } from "../../../api/control.js";
import { ControlClient, type RequestParameters, type Session } from "../../../api/drivers/control-client.js";
import { sessionObject } from "../../../api/drivers/session-objects.js";
import type { Entrance } from "../../../api/drivers/tunnels.js";
import { EventLog } from "../../../events/drivers/event-log.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { parseStoreStatus, type StoreStatus } from "../../../status/store-status.js";
import { storePorts } from "../../../topology/addresses.js";
import type { LabChange } from "../../fault-keeper.js";
import { isNodeReady } from "../../namespaces/drivers/bring-up.js";
import { linkOf } from "../../namespaces/faults/drivers/lab-changes.js";
import type { HostFlow } from "../../namespaces/network/host-flows.js";
import { describeLink } from "../../netem/link-plan.js";
import { everybody, healed } from "../network-rules.js";
import { addressOf, type Container, isNode, lasting, nameOf, statusOfContainers } from "../status.js";
import { ContainerEngine, readPage } from "./engine.js";
import { openEntrance } from "./entrance.js";
import { readFailedUndos, startFaultProcess } from "./fault-process.js";
import { ContainerNetwork } from "./network.js";

const apiMsMax = 2_000;

export class ContainerControl extends ControlClient {
  readonly #engine: ContainerEngine;
  readonly #network: ContainerNetwork;
  readonly #events: EventLog;

  constructor(lab: Lab) {
    super(lab);
    this.#engine = new ContainerEngine(lab.paths.state);
    this.#network = new ContainerNetwork(this.#engine);
    this.#events = new EventLog(lab.paths, new SystemClock());
  }

  override async isUp(): Promise<boolean> {
    return (await this.#engine.containers()).some(({ State }) => State.Status === "running");
  }

  override status(): Promise<LabStatus> {
    return this.look();
  }

  override async look(): Promise<LabStatus> {
    const containers = await this.#engine.containers();
    const [stores, readyNodes] = await Promise.all([storesAmong(containers), this.#readyNodes()]);
    const status = statusOfContainers(this.lab.config.id, { containers, stores, readyNodes, ...this.#network.faults });
    return { ...status, failedUndos: readFailedUndos(this.lab) };
  }

  override flows(): Promise<HostFlow[]> {
    return Promise.resolve([]);
  }

  override async enter(): Promise<Entrance> {
    return openEntrance(await this.#engine.containers());
  }

  override openSession(): Promise<Session> {
    return Promise.resolve(startFaultProcess(this.lab));
  }

  /** Waits for the end of a fault that has a duration. If this process dies meanwhile, the fault is undone at once. */
  override async post(path: string, parameters: RequestParameters = {}): Promise<string> {
    const forMs = Number(parameters["forMs"] ?? 0);
    if (forMs === 0) {
      const { subject, text } = await this.change(path, parameters);
      this.#events.add(subject, text);
      return `${subject} ${text}`;
    }
    const session = await this.openSession();
    let text: string;
    try {
      text = await session.post(path, parameters);
      await sleep(forMs);
    } finally {
      await session.close();
    }
    return [text, ...readFailedUndos(this.lab)].join("\n");
  }

  /** Makes a change without recording or timing it. */
  async change(path: string, given: RequestParameters): Promise<LabChange> {
    switch (path) {
      case "/session-object":
        return sessionObject({ delete: (...args) => this.#withClient((client) => client.delete(...args)) }, (name) => given[name]);
      case "/process":
        return this.#onContainer(given["name"] ?? "", given["verb"] ?? "", { isHeld: given["hold"] === "true", signal: given["signal"] });
      case "/power": {
        const node = given["node"] ?? "";
        if (!isNode(await this.#find(node))) throw new Error(`${node} is no node`);
        const { text, undo } = await this.#onContainer(node, given["to"] === "off" ? "kill" : "start", { isHeld: true });
        return given["to"] === "off" ? { subject: node, text: "powered off", ...(undo && { undo }) } : { subject: node, text };
      }
      case "/partition": {
        const [a = "", b = everybody] = [given["a"], given["b"]];
        for (const name of b === everybody ? [a] : [a, b]) await this.#find(name);
        const isOneWay = given["oneWay"] === "true";
        const heal = (): Promise<void> => this.#network.change(({ cuts, links }) => ({ links, cuts: healed(cuts, a, b) }));
        await this.#network.change(({ cuts, links }) => ({
          links,
          cuts: [...healed(cuts, a, b), isOneWay ? [a, b, "one-way"] : [a, b]],
        }));
        const undo = async (): Promise<string> => {
          await heal();
          return `connected to ${b} again`;
        };
        return { subject: a, text: isOneWay ? `is not heard by ${b} any more` : `cut off from ${b}`, undo };
      }
      case "/heal": {
        const { a, b } = given;
        await this.#network.change(({ cuts, links }) => ({ links, cuts: healed(cuts, a, b) }));
        return a === undefined ? { subject: "lab", text: "all cuts healed" } : { subject: a, text: `connected to ${b ?? everybody} again` };
      }
      case "/link": {
        const [host, quality] = [given["host"] ?? "", linkOf((name) => given[name])];
        await this.#find(host);
        const set = (worse: typeof quality): Promise<void> =>
          this.#network.change(({ cuts, links }) => ({
            cuts,
            links: [...links.filter((link) => link.host !== host), ...(worse === undefined ? [] : [{ host, ...worse }])],
          }));
        await set(quality);
        const restored = "has its whole link again";
        if (quality === undefined) return { subject: host, text: restored };
        return { subject: host, text: `has a link ${describeLink(quality)}`, undo: () => set(undefined).then(() => restored) };
      }
      default:
        throw new Error("This cannot be done to a lab of containers: see deploy/README.md");
    }
  }

  async #onContainer(
    name: string,
    verb: string,
    { isHeld, signal = "SIGKILL" }: { isHeld: boolean; signal?: string | undefined },
  ): Promise<LabChange> {
    const [node = "", part] = name.split("/");
    if (part !== undefined) return await this.#onProcess(node, part, verb, { isHeld, signal });
    const { Id } = await this.#find(name);
    const docker = async (...args: string[]): Promise<void> => void (await this.#engine.docker(...args, Id));
    const start = async (): Promise<string> => {
      await docker("start");
      return "started by the user";
    };
    // An undo is retried until it succeeds, so it must accept a container that was restored or removed meanwhile.
    const statusNow = async (): Promise<string | undefined> =>
      (await this.#engine.containers()).find((container) => container.Id === Id)?.State.Status;
    const startAgain = async (): Promise<string> => ([undefined, "paused"].includes(await statusNow()) ? "needs no start" : await start());
    switch (verb) {
      case "kill":
        await docker("kill", `--signal=${signal}`);
        this.#network.forget(name);
        if (isHeld) return { subject: name, text: `killed with ${signal}; it stays down until \`lenj start ${name}\``, undo: startAgain };
        // The engine takes a kill by its user for a wish that it stays down.
        await docker("start");
        return { subject: name, text: `killed with ${signal}; it is started again` };
      case "pause":
        await docker("pause");
        return {
          subject: name,
          text: `paused until \`lenj resume ${name}\``,
          undo: async () => {
            if ((await statusNow()) === "paused") await docker("unpause");
            return "goes on";
          },
        };
      case "resume":
        await docker("unpause");
        return { subject: name, text: "goes on" };
      case "start":
        return { subject: name, text: await start() };
      case "restart":
        await docker("restart");
        this.#network.forget(name);
        return { subject: name, text: "stopped in order and started again" };
      default:
        throw new Error(`Cannot ${verb} a container: see deploy/README.md`);
    }
  }

  /** One of the three programs of a node: its container keeps them running. */
  async #onProcess(node: string, part: string, verb: string, { isHeld, signal }: { isHeld: boolean; signal: string }): Promise<LabChange> {
    const { Id } = await this.#find(node);
    const name = `${node}/${part}`;
    if (!["kubelet", "runtime", "proxy"].includes(part))
      throw new Error(`Unknown process ${JSON.stringify(name)}: a node has a kubelet, a runtime and a proxy`);
    const running = await this.#engine.docker("exec", Id, "ps", "-eo", "pid,args");
    const pid = new RegExp(`^ *(\\d+) .*packages/${part}/dist/main\\.js`, "m").exec(running)?.[1];
    if (pid === undefined) throw new Error(`${name} is not running at the moment`);
    const send = async (what: string): Promise<void> =>
      void (await this.#engine.docker("exec", Id, "kill", `-${what.replace(/^SIG/, "")}`, pid));
    const resume = async (): Promise<string> => {
      await send("SIGCONT");
      return "goes on";
    };
    if (verb === "resume") return { subject: name, text: await resume() };
    if (verb === "pause") {
      await send("SIGSTOP");
      const undo = async (): Promise<string> => {
        const status = (await this.#engine.containers()).find((container) => container.Id === Id)?.State.Status;
        if (status !== "running" && status !== "paused") return "exited while it was paused";
        await this.#engine.docker("exec", Id, "sh", "-c", `kill -CONT ${pid} 2>/dev/null || true`);
        return "goes on";
      };
      return { subject: name, text: `paused until \`lenj resume ${name}\``, undo };
    }
    if (verb !== "kill" || isHeld) throw new Error(`${name} is started again as soon as it ends: kill, pause or resume it`);
    await send(signal);
    return { subject: name, text: `killed with ${signal}; it is started again` };
  }

  async #find(name: string): Promise<Container> {
    const all = lasting(await this.#engine.containers());
    const found = all.find((container) => nameOf(container) === name);
    if (found === undefined) throw new Error(`Unknown name ${JSON.stringify(name)}: must be one of ${all.map(nameOf).join(", ")}`);
    return found;
  }

  async #readyNodes(): Promise<ReadonlySet<string> | undefined> {
    return await this.#withClient(async (client) => {
      const list = await client.list<corev1.Node>(resources.nodes, { signal: AbortSignal.timeout(apiMsMax) }).catch(() => undefined);
      return list && new Set(list.items.filter(isNodeReady).map(({ metadata }) => metadata?.name ?? ""));
    });
  }

  async #withClient<T>(use: (client: ApiClient) => Promise<T>): Promise<T> {
    const client = await createApiClient(await loadKubeconfig(`${this.lab.paths.state}/kubeconfig`), { clock: new SystemClock() });
    try {
      return await use(client);
    } finally {
      await client.close();
    }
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
