// Runs a client of the user's data store, and records its output. Closing its standard input tells it to read once more and exit.
import { createInterface } from "node:readline";
import { attempt, groupBy, SystemClock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import { createHistoryReader, type Operation } from "@lenj/consistency";
import { podTarget } from "@lenj/faults";
import type { ClientLoad } from "../experiment.js";
import { isFailure } from "../judge/calls.js";
import { callsOf, connectionsOf, historyBytesMax, kindsOf } from "../judge/operations.js";
import { waitMsMax } from "../judge/outages.js";
import type { ClientRecord } from "../record.js";
import { awaitBaseline, type BaselineOptions } from "../run/baseline.js";
import { namespacesOfClient } from "../run/bypass.js";
import type { ClientCalls, RunningClient } from "../run/ports.js";
import { PermanentError, TimeoutError, withTimeout } from "../run/waiting.js";
import type { ClusterNetwork } from "./cluster-network.js";
import type { Commands, Started } from "./commands.js";
import { runChecker } from "./history-checker.js";
import { StoreLink } from "./store-link.js";
import { programOfClient } from "./store-load.js";

const clock = new SystemClock();
const linesMax = 2_000_000;
const exitMsMax = 60_000;

export class HistoryClient implements RunningClient {
  readonly #lines: string[] = [];
  /** These times are of `performance.now()`, because a client starts before the run. */
  readonly #timesMs: number[] = [];
  readonly #read: ReturnType<typeof createHistoryReader>;
  /** Why the history does not cover the whole run. */
  #failure: string | undefined;
  #isFinishing = false;
  #convergeWithinMs = 0;

  private constructor(
    readonly load: ClientLoad,
    readonly started: Started,
    private readonly commands: Commands,
    private readonly link: StoreLink | undefined,
  ) {
    this.#read = createHistoryReader(load.model);
    const { stdout } = started.child;
    let bytes = 0;
    stdout.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= historyBytesMax && this.#lines.length <= linesMax) return;
      this.#failure ??= `printed more than ${historyBytesMax / 2 ** 20} MiB or ${linesMax} lines`;
      stdout.destroy();
    });
    createInterface({ input: stdout, crlfDelay: Number.POSITIVE_INFINITY }).on("line", (line) => {
      this.#lines.push(line);
      this.#timesMs.push(performance.now());
    });
    void started.ended.then((failure) => {
      if (failure !== undefined) this.#failure ??= `failed: ${failure.message}`;
      else if (!this.#isFinishing) this.#failure ??= "exited before the end of the run; it must run until its standard input is closed";
    });
  }

  /** See `RunPorts.startClient`. Throws Error. */
  static async start(
    load: ClientLoad,
    api: ApiClient,
    commands: Commands,
    network: ClusterNetwork,
    baseline: BaselineOptions,
  ): Promise<HistoryClient> {
    const { signal } = baseline;
    const { argv, variables } = await programOfClient(load, api, signal);
    for (const [name, address] of Object.entries(load.forward)) variables[name] = await network.forward(address, load.namespace);
    const started = await commands.start({ ...load, argv, hasChannel: load.store !== undefined }, variables, signal);
    const link = load.store && new StoreLink(started.child, load, api, network);
    const client = new HistoryClient(load, started, commands, link);
    const check = async (): Promise<void> => {
      const { operations, problem } = client.#read(client.#lines);
      if (problem !== undefined) throw new PermanentError(`The output of client ${load.name} is invalid in ${problem}`);
      if (client.#failure !== undefined) throw new PermanentError(`Client ${load.name} ${client.#failure}`);
      const kinds = kindsOf({ timesMs: client.#timesMs }, operations).filter(({ calls }) => calls.some((call) => !call.isUnobserved));
      const failing = kinds.find(({ calls }) => calls.every(isFailure))?.name;
      if (kinds.length > 0 && failing === undefined) {
        if (link?.obstacle) throw new TimeoutError(`Client ${load.name} is not ready for faults: ${link.obstacle}`);
        return;
      }
      const failed = client.#lines.findLast((line) => line.includes('"error"'));
      const last =
        failed === undefined
          ? `line: ${client.#lines.at(-1) ?? "none (does it flush?)"}`
          : `error: ${Object(attempt(() => JSON.parse(failed))).error ?? failed}`;
      throw new TimeoutError(
        `Client ${load.name} completed no ${failing === undefined ? "" : `${failing} `}operation before any fault. Its last ${last}`,
      );
    };
    await awaitBaseline(check, (reason) => reason, baseline);
    return client;
  }

  log(): string {
    return this.started.log();
  }

  /** The pods of the members whose latest write was acknowledged, or of the leader if it is among them. */
  get primaries(): string[] {
    // A write that has only just begun says nothing yet.
    const isTelling = ({ invoked, completed }: Operation): boolean =>
      completed <= this.#lines.length || performance.now() - (this.#timesMs[invoked - 1] ?? 0) > waitMsMax;
    const writes = this.#read(this.#lines).operations.filter((one) => one.isMember && isTelling(one));
    const latest = new Map(writes.map(({ process, outcome }) => [process, outcome]));
    const writable = [...latest].flatMap(([name, outcome]) => (outcome === "ok" ? name : []));
    const leaders = writable.filter((name) => name === this.link?.leaders.at(-1)?.member);
    return (leaders.length > 0 ? leaders : writable).map((name) => podTarget(this.load.namespace, name));
  }

  onFaultsEnded(convergeWithinMs: number): void {
    if (this.load.store?.members === undefined) return;
    this.#convergeWithinMs = convergeWithinMs;
    this.link?.send({ convergeWithinMs });
  }

  observe(startMs: number): ClientCalls[] {
    const { operations, problem } = this.#read(this.#lines);
    if ((this.#failure ?? problem) !== undefined) return [];
    const timesMs = this.#timesMs.map((atMs) => atMs - startMs);
    const isOpen = ({ completed }: Operation): boolean => completed > timesMs.length;
    const ofService = operations.filter(({ isMember }) => !isMember);
    const kinds = [...groupBy(ofService, ({ f }) => f)].map(([name, some]) => ({
      name,
      calls: callsOf(
        { timesMs },
        some.filter((operation) => !isOpen(operation)),
      ),
      openSinceMs: timesMs[(some.find(isOpen)?.invoked ?? 0) - 1],
      conflictMs: timesMs[(some.findLast(({ isConflict }) => isConflict)?.invoked ?? 0) - 1],
    }));
    if (this.load.store === undefined || this.load.model !== "set") return kinds;
    return [...kinds, { name: "connect", calls: connectionsOf({ lines: this.#lines, timesMs }), openSinceMs: undefined }];
  }

  async finish(startMs: number, signal: AbortSignal): Promise<{ record: ClientRecord; failures: string[] }> {
    const { name, model, isolation, checker, in: pod } = this.load;
    this.#isFinishing = true;
    this.started.child.stdin.end();
    const waitMs = exitMsMax + this.#convergeWithinMs;
    await withTimeout(clock, waitMs, signal, () => this.started.ended).catch(() => {
      this.#failure ??= `did not exit within ${waitMs / 1_000} s after its standard input was closed`;
    });
    const timesMs = this.#timesMs.map((atMs) => Math.round((atMs - startMs) * 100) / 100);
    const leaders = (this.link?.leaders ?? []).map(({ member, atMs }) => ({ member, atMs: Math.round(atMs - startMs) }));
    const checked = checker && (await runChecker(checker, this.load, this.#lines, { commands: this.commands, clock, signal }));
    return {
      record: {
        name,
        model,
        ...(isolation && { isolation }),
        ...(checked && { checked }),
        ...(leaders.length > 0 && { leaders }),
        ...(pod !== undefined && { isInPod: true }),
        ...namespacesOfClient(this.load),
        lines: [...this.#lines],
        timesMs,
      },
      failures: this.#failure === undefined ? [] : [`client ${name} ${this.#failure}`],
    };
  }
}
