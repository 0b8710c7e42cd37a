// What is wrong on purpose with the network between containers.
//
// Owns:  the rules in the containers' networks, and the file that remembers them. Rules end with a container's life, and so do its faults.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { isUnknownDiscipline } from "../../faults/network/link-plan.js";
import { parseCounters } from "../../namespaces/network/filter-rules.js";
import { delayArguments, leavingDelayMs, listRules, type NetworkFaults, networkRules } from "../network-rules.js";
import { addressOf, type Container, lasting, nameOf } from "../status.js";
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

  get faults(): NetworkFaults {
    return this.file.read();
  }

  change(next: (before: NetworkFaults) => NetworkFaults): Promise<void> {
    return this.inTurn(() => this.#set(next(this.faults)));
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
        const container = lasting(await this.engine.containers()).find((one) => nameOf(one) === host && one.State.Status === "running");
        if (container !== undefined) counters.current = parseCounters(await this.#inNetworkOf(container, "nft", listRules));
      });
    }
    return [...counters.former, ...counters.current].reduce((sum, [name, packets]) => sum + (name === comment ? packets : 0), 0);
  }

  /** The network that they were in ended with it. */
  forget(name: string): void {
    const { cuts, links } = this.faults;
    this.#retire(name, this.#counters.get(name)?.current ?? []);
    this.file.update({ cuts: cuts.filter(([host]) => host !== name), links: links.filter(({ host }) => host !== name) });
  }

  async #set(faults: NetworkFaults): Promise<void> {
    const containers = lasting(await this.engine.containers());
    const addresses = new Map(containers.map((container) => [nameOf(container), addressOf(container)]));
    const before = this.faults;
    const hostsOf = ({ cuts, links }: NetworkFaults): string[] => [...cuts.map(([host]) => host), ...links.map(({ host }) => host)];
    const changed = new Set([...hostsOf(before), ...hostsOf(faults)]);
    for (const container of containers.filter((one) => changed.has(nameOf(one)) && one.State.Status === "running")) {
      const name = nameOf(container);
      if (leavingDelayMs(name, before) !== leavingDelayMs(name, faults)) await this.#delay(container, faults);
      const rulesOf = (some: NetworkFaults): string => networkRules(name, some, (other) => addresses.get(other) || undefined);
      if (rulesOf(before) === rulesOf(faults)) continue;
      // nft 1.0.6 crashes if one command lists a table and deletes it.
      const listing = await this.#inNetworkOf(container, "sh", "-c", 'nft "$0" && nft "$1"', listRules, rulesOf(faults));
      this.#retire(name, parseCounters(listing));
    }
    this.file.update(faults);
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
