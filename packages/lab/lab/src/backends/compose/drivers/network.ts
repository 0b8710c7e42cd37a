// What is wrong on purpose with the network between containers.
//
// Owns:  the rules in the containers' networks, and the file that remembers them.
// N1. Rules end with a run of their container, whoever ends it. The file's faults count only for the run that it names.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { isUnknownDiscipline } from "../../faults/network/link-plan.js";
import { parseCounters } from "../../namespaces/network/filter-rules.js";
import {
  delayArguments,
  faultsInEffect,
  hostsOf,
  leavingDelayMs,
  listRules,
  type NetworkFaults,
  networkRules,
  runsOf,
} from "../network-rules.js";
import { type Container, lasting, lastingAddressOf, nameOf, runOf } from "../status.js";
import { type ContainerEngine, firstLine } from "./engine.js";
import type { FaultFile } from "./fault-file.js";

/** Reading the counters starts a container, and changes wait for it. So it takes at most a tenth of the time. */
const countEveryMs = 5_000;

type Counters = ReturnType<typeof parseCounters>;

export class ContainerNetwork {
  /** By host: the packets that its former rules and its current rules have counted. */
  readonly #counters = new Map<string, { former: Counters; current: Counters; readMs: number }>();
  #lastRunMs = 0;
  #changing: Promise<unknown> = Promise.resolve();

  constructor(
    readonly engine: ContainerEngine,
    readonly file: FaultFile,
  ) {}

  async observe(): Promise<NetworkFaults> {
    const stored = this.file.read();
    return hostsOf(stored).length === 0 ? { cuts: [], links: [] } : faultsInEffect(stored, lasting(await this.engine.containers()));
  }

  change(next: (before: NetworkFaults) => NetworkFaults): Promise<void> {
    return this.inTurn(() => this.#set(next));
  }

  /** Runs one action at a time. Stopping a container takes a turn too, because rules cannot be written to a container that is stopping. */
  inTurn(action: () => Promise<void>): Promise<void> {
    const done = this.#changing.then(action);
    this.#changing = done.catch(() => {}); // Whoever asked for the change hears of its failure.
    return done;
  }

  /** The packets that a host's rules with this comment have counted. */
  async countPackets(host: string, comment: string): Promise<number> {
    const counters = this.#counters.get(host);
    if (counters === undefined) return 0;
    if (performance.now() - counters.readMs > Math.max(countEveryMs, 9 * this.#lastRunMs)) {
      counters.readMs = performance.now();
      await this.inTurn(async () => {
        const container = lasting(await this.engine.containers()).find((one) => nameOf(one) === host);
        if (container !== undefined && runOf(container) === (this.file.read().runs?.[host] ?? ""))
          counters.current = parseCounters(await this.#inNetworkOf(container, "nft", listRules));
      });
    }
    return [...counters.former, ...counters.current].reduce((sum, [name, packets]) => sum + (name === comment ? packets : 0), 0);
  }

  async #set(next: (before: NetworkFaults) => NetworkFaults): Promise<void> {
    const containers = lasting(await this.engine.containers());
    const [stored, runs] = [this.file.read(), runsOf(containers)];
    const addresses = new Map(containers.map((container) => [nameOf(container), lastingAddressOf(container)]));
    const before = faultsInEffect(stored, containers);
    const faults = next(before);
    const down = hostsOf(faults).find((host) => runs[host] === undefined);
    if (down !== undefined)
      throw new Error(`${down} is not running, and a Compose lab keeps network faults in the container. Start it first.`);
    for (const [host, { current }] of this.#counters) if (stored.runs?.[host] !== runs[host]) this.#retire(host, current);
    const changed = new Set([...hostsOf(before), ...hostsOf(faults)]);
    for (const container of containers.filter((one) => changed.has(nameOf(one)))) {
      const name = nameOf(container);
      if (leavingDelayMs(name, before) !== leavingDelayMs(name, faults)) await this.#delay(container, faults);
      if (networkRules(name, before, String) === networkRules(name, faults, String)) continue;
      const rules = networkRules(name, faults, (other) => addresses.get(other));
      // nft 1.0.6 crashes if one command lists a table and deletes it.
      const listing = await this.#inNetworkOf(container, "sh", "-c", 'nft "$0" && nft "$1"', listRules, rules);
      this.#retire(name, parseCounters(listing));
    }
    this.file.update({ ...faults, runs });
  }

  /** `last` are the counters of the rules that have just ended. */
  #retire(host: string, last: Counters): void {
    this.#counters.set(host, { former: [...(this.#counters.get(host)?.former ?? []), ...last], current: [], readMs: performance.now() });
  }

  async #delay(container: Container, faults: NetworkFaults): Promise<void> {
    const line = (await this.engine.docker("ps", "--quiet", `--filter=label=${delayLabelOf(container)}`)).trim();
    if (line !== "") await this.engine.docker("stop", line);
    try {
      await this.#inNetworkOf(container, "tc", ...delayArguments(nameOf(container), faults));
    } catch (error) {
      if (!isUnknownDiscipline(error)) throw error;
      await startDelayContainer(container, leavingDelayMs(nameOf(container), faults));
    }
  }

  /** The container itself has no right to change its network: one that ends at once, in the same network, has it. */
  #inNetworkOf({ Id, Config }: Container, program: string, ...args: readonly string[]): Promise<string> {
    const once = ["run", "--rm", "--pull=never", `--network=container:${Id}`, "--cap-add=NET_ADMIN", `--entrypoint=${program}`];
    const sinceMs = performance.now();
    return this.engine.docker(...once, Config.Image, ...args).finally(() => (this.#lastRunMs = performance.now() - sinceMs));
  }
}

const delayLabelOf = ({ Id }: Container): string => `dev.lenj.delays=${Id}`;

/** For kernels without netem. It outlives this command, and ends with its host, among whose processes it runs. */
async function startDelayContainer(host: Container, delayMs: number): Promise<void> {
  const client = spawn("docker", [
    ...[
      "run",
      "--rm",
      "--pull=never",
      "--sig-proxy=false",
      `--name=lenj-delay-${randomBytes(4).toString("hex")}`,
      `--label=${delayLabelOf(host)}`,
    ],
    ...[`--network=container:${host.Id}`, `--pid=container:${host.Id}`, "--cap-add=NET_ADMIN", "--device=/dev/net/tun"],
    ...[host.Config.Image, "dist/programs/lab-deploy.js", "delay", "eth0", String(Math.round(delayMs * 1_000))],
  ]);
  await firstLine(client, `Cannot slow the link of ${nameOf(host)}`);
  client.kill("SIGKILL");
}
