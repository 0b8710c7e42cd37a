// Stops, pauses and starts the targets of faults: containers, and the processes in a node's container, such as "node-1/kubelet".
//
// Owns:  which of them a fault keeps down or paused, and the files that deploy/run.sh reads.
import { setTimeout } from "node:timers/promises";
import { unknownName } from "../../../api/errors.js";
import { shutdownSeconds } from "../../../topology/nodes.js";
import { type Container, flagFileOf, isNode, lasting, nameOf, nodeParts, runOf } from "../status.js";
import type { ContainerEngine } from "./engine.js";
import type { ContainerNetwork } from "./network.js";

const stopGraceSeconds = 10;
const execStartMsMax = 750;
const isProcess = (target: string): boolean => target.includes("/");
const isUp = (container: Container | undefined): boolean => runOf(container) !== undefined;
const holdFileOf = (target: string): string => `/dev/shm/lenj-hold-${componentOf(target)}`;

/** "kubelet" for node-1/kubelet, "store" for store-1. */
export const componentOf = (target: string): string => target.replace(/^.*\/|-\d+$/, "");

/** If a pause freezes a health check while that is starting, `docker unpause` hangs until the check's timeout. */
async function avoidHealthCheck({ State, Config }: Container): Promise<void> {
  const dueInMs =
    Date.parse(State.Health?.Log?.at(-1)?.End ?? State.StartedAt ?? "") + Number(Config.Healthcheck?.Interval) / 1e6 - Date.now();
  if (Math.abs(dueInMs) < execStartMsMax) await setTimeout(dueInMs + execStartMsMax);
}

export class Targets {
  /** When each target was last told to exit. */
  readonly signalledMs = new Map<string, number>();
  /** The node processes that are paused: the run of the container, and the PID in it. */
  readonly #paused = new Map<string, { run: string | undefined; pid: string }>();
  /** The ID of the container that has each target's flag. A restart keeps the flag, but a new container lacks it. */
  readonly #flagged = new Map<string, string>();
  /** Targets that a fault keeps down, with their container at that time. One may still be running, because a signal takes time. */
  readonly #held = new Map<string, Container>();

  constructor(
    readonly engine: ContainerEngine,
    readonly network: ContainerNetwork,
  ) {}

  async hosts(filter: (container: Container) => boolean = () => true): Promise<string[]> {
    return lasting(await this.engine.containers())
      .filter(filter)
      .map(nameOf);
  }

  async all(): Promise<string[]> {
    return lasting(await this.engine.containers()).flatMap((container) => [
      nameOf(container),
      ...(isNode(container) ? nodeParts.map((part) => `${nameOf(container)}/${part}`) : []),
    ]);
  }

  /** The container that is, or runs, the target. */
  async lookUp(target: string): Promise<Container | undefined> {
    if (isProcess(target) && !nodeParts.includes(componentOf(target))) return undefined;
    return lasting(await this.engine.containers()).find((container) => nameOf(container) === target.split("/")[0]);
  }

  async find(target: string): Promise<Container> {
    const found = await this.lookUp(target);
    if (found === undefined) throw unknownName("name", target, await this.all());
    return found;
  }

  /** The PID of a component in its container. */
  async pidOf(container: Container, target: string): Promise<string> {
    const pid = await this.#findPid(container, target);
    if (pid === undefined) throw new Error(`${target} is not running at the moment`);
    return pid;
  }

  async kill(target: string, signal: string, hold: boolean): Promise<void> {
    const container = await this.find(target);
    if (isProcess(target)) {
      const pid = await this.pidOf(container, target);
      this.signalledMs.set(target, Date.now());
      await this.#shell(container, `${hold ? `touch ${holdFileOf(target)}; ` : ""}kill -${signal.replace(/^SIG/, "")} ${pid}`);
      if (signal === "SIGKILL") this.#paused.delete(target);
    } else {
      await this.network.inTurn(async () => {
        // `docker kill` does not wait for an orderly exit, and Docker does not restart a container that its user has killed.
        await this.engine.docker(...(signal === "SIGTERM" ? ["stop"] : ["kill", `--signal=${signal}`]), container.Id);
        if (!hold) await this.engine.docker("start", container.Id);
      });
    }
    if (hold) this.#held.set(target, container);
  }

  /** Lets the kubelet terminate its pods, and keeps it down until the node restarts. */
  async shutDownPods(node: string): Promise<void> {
    const container = await this.find(node);
    if (container.State.Status === "paused") await this.resume(node);
    await this.#shell(container, `touch ${holdFileOf(`${node}/kubelet`)}`);
    await this.#stopProcess(container, `${node}/kubelet`, "PWR", shutdownSeconds.total + stopGraceSeconds);
  }

  async restart(target: string): Promise<void> {
    const container = await this.find(target);
    if (isProcess(target)) {
      await this.#stopProcess(container, target, "TERM", stopGraceSeconds);
      return await this.start(target);
    }
    await this.network.inTurn(async () => {
      await this.engine.docker("restart", container.Id);
      this.#held.delete(target);
    });
  }

  async start(target: string): Promise<void> {
    const container = await this.find(target);
    await (isProcess(target) ? this.#shell(container, `rm -f ${holdFileOf(target)}`) : this.engine.docker("start", container.Id));
    this.#held.delete(target);
  }

  /** Like `start`, but accepts a target that was restored or removed meanwhile. */
  async release(target: string): Promise<void> {
    const container = await this.lookUp(target);
    if (isProcess(target) ? isUp(container) : container !== undefined && container.State.Status !== "paused") await this.start(target);
  }

  /** Also false once the user has started the container with Docker itself. */
  async isHeld(target: string): Promise<boolean> {
    const [killed, now] = [this.#held.get(target), await this.lookUp(target)];
    return killed !== undefined && killed.Id === now?.Id && [0, killed.State.Pid].includes(now.State.Pid);
  }

  async pause(target: string): Promise<void> {
    const container = await this.find(target);
    if (!isProcess(target)) return void (await avoidHealthCheck(container).then(() => this.engine.docker("pause", container.Id)));
    const pid = await this.pidOf(container, target);
    await this.#shell(container, `kill -STOP ${pid}`);
    this.#paused.set(target, { run: runOf(container), pid });
  }

  async resume(target: string): Promise<void> {
    const container = await this.find(target);
    if (!isProcess(target)) return void (await this.engine.docker("unpause", container.Id));
    await this.#shell(
      container,
      `kill -CONT ${this.#paused.get(target)?.pid ?? (await this.pidOf(container, target))} 2> /dev/null || true`,
    );
    this.#paused.delete(target);
  }

  async isPaused(target: string): Promise<boolean> {
    const container = await this.lookUp(target);
    if (this.#paused.get(target)?.run !== runOf(container)) this.#paused.delete(target);
    return isProcess(target) ? this.#paused.has(target) : container?.State.Status === "paused";
  }

  /** Gives a component one more flag, or none, and restarts it if it is running. */
  async setFlag(target: string, flag: string): Promise<void> {
    const container = await this.lookUp(target);
    if (container === undefined) return;
    await this.engine.writeFile(container, flagFileOf(componentOf(target)), flag);
    this.#flagged.set(target, container.Id);
    if (isUp(container)) await this.restart(target);
  }

  async hasFlag(target: string): Promise<boolean> {
    return this.#flagged.get(target) === ((await this.lookUp(target))?.Id ?? "");
  }

  async #stopProcess(container: Container, target: string, signal: string, graceSeconds: number): Promise<void> {
    const pid = await this.#findPid(container, target);
    if (pid === undefined) return;
    const wait = `n=0; while kill -CONT ${pid}; do [ $((n += 1)) -lt ${graceSeconds * 10} ] || kill -KILL ${pid}; sleep 0.1; done`;
    this.signalledMs.set(target, Date.now());
    await this.#shell(container, `kill -${signal} ${pid}; ${wait}`);
    this.#paused.delete(target);
  }

  async #findPid({ Id }: Container, target: string): Promise<string | undefined> {
    const running = await this.engine.docker("exec", Id, "ps", "-eo", "pid,args");
    return new RegExp(`^ *(\\d+) (?:node|kubelet) (?:-\\S+ )*\\S*dist/programs/${componentOf(target)}\\.js`, "m").exec(running)?.[1];
  }

  #shell({ Id }: Container, script: string): Promise<string> {
    return this.engine.docker("exec", Id, "sh", "-c", script);
  }
}
