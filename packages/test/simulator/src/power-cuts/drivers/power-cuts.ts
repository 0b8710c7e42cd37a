// Cuts the power of three real members at once, under write load and with torn writes.
//
// Owns:  the members and their volatile volumes. It needs a mount namespace of its own.
// P1. After each cut, every member starts, finds no damage in its data, and has every write that was ever acknowledged.
// P2. A run continues until a cut has torn data, and fails if none does.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, watch } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf, pollUntil, SeededRandom, SystemClock } from "@lenj/base";
import { createEtcdClient, type EtcdClient } from "@lenj/etcd-client";
import { eventually, StoreCluster } from "@lenj/store/testing";
import { type VolatileVolume, VolumeServer } from "@lenj/volatile-fs";
import { Ledger } from "./ledger.js";

const [writers, writesPerCutMax, cutsPerSnapshot, extraCutsMax] = [8, 100, 8, 20];
const [pollMs, waitMsMax] = [2, 60_000];
/** What a member logs as it gets a snapshot. The cuts follow each of these in turn. */
const snapshotStages = ["Received snapshot", "Receiving snapshot", "Replacing state", "Replaced state"];
const ballast = { key: Buffer.from("ballast"), value: Buffer.alloc(2 ** 20) };

export interface Figures {
  readonly failure: string | undefined;
  /** Such as "cuts" and "volumes torn". */
  readonly counts: Readonly<Record<string, number>>;
}

async function waitUntil(what: string, isMet: () => boolean): Promise<void> {
  if (!(await pollUntil(isMet, { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: waitMsMax })))
    throw new Error(`timed out waiting for ${what}`);
}

export class PowerCuts {
  readonly #server = new VolumeServer();
  readonly #volumes = new Map<string, VolatileVolume>();
  readonly #ledger = new Ledger();
  readonly #counts: Record<string, number> = {};
  readonly #names: readonly string[];

  private constructor(
    private readonly cluster: StoreCluster,
    private readonly random: SeededRandom,
    private readonly log: (line: string) => void,
  ) {
    this.#names = cluster.addresses.map(({ name }) => name);
  }

  /** Stops at the first failure. */
  static async run(cuts: number, seed: number, log: (line: string) => void): Promise<Figures> {
    const cluster = await StoreCluster.create({ members: 3, flags: ["--snapshot-count", "50"] });
    const run = new PowerCuts(cluster, new SeededRandom(seed), log);
    const failure = await run.#execute(cuts).then(() => undefined, messageOf);
    run.#count("acknowledged writes", run.#ledger.acknowledged.size);
    for (const name of run.#names) {
      for (const line of ["Truncated log", ...snapshotStages]) run.#count(line, cluster.log(name).split(line).length - 1);
      if (failure !== undefined) log(`--- ${name}\n${cluster.log(name).split("\n").slice(-20).join("\n")}`);
    }
    await run.#stop((volume) => volume.close());
    await cluster.close();
    return { failure, counts: run.#counts };
  }

  async #execute(cuts: number): Promise<void> {
    await this.#startAndCheck();
    for (let cut = 1; cut <= cuts + (this.#counts["cuts that tore data"] ? 0 : extraCutsMax); cut++) {
      const hasSnapshot = cut % cutsPerSnapshot === 0;
      await this.#loadAndCut(hasSnapshot ? snapshotStages[Math.floor(cut / cutsPerSnapshot) % snapshotStages.length] : undefined);
      await this.#startAndCheck();
    }
    if (!this.#counts["cuts that tore data"]) throw new Error("no cut tore a write"); // P2
  }

  /** P1 */
  async #startAndCheck(): Promise<void> {
    const start = async (name: string): Promise<void> => {
      const directory = `${this.cluster.folder}/${name}`;
      mkdirSync(directory, { recursive: true });
      const volume = await this.#server.open(directory);
      await volume.mount(directory, []);
      this.#volumes.set(name, volume);
      this.cluster.start(name);
    };
    await Promise.all(this.#names.map(start));
    const checks = this.cluster.addresses.map(async ({ name, clientURL }) => {
      const client = createEtcdClient({ endpoints: [clientURL] });
      let exit: string | undefined;
      void this.cluster.exitOf(name).then((code) => (exit = `did not start again: exit code ${code}`));
      const check = async (): Promise<string> => exit ?? (await this.#ledger.findLoss(client)) ?? "";
      const problem = await eventually(check, waitMsMax).catch((error: Error) => `did not start again: ${error.message}`);
      await client.close();
      if (problem !== "") throw new Error(`${name} ${problem}`);
      if (this.cluster.log(name).includes("Quarantined")) throw new Error(`${name} found its state damaged`);
    });
    await Promise.all(checks);
  }

  async #loadAndCut(stage: string | undefined): Promise<void> {
    const lagging = stage === undefined ? undefined : this.#names[this.random.below(this.#names.length)];
    const endpoints = this.cluster.addresses.flatMap(({ name, clientURL }) => (name === lagging ? [] : clientURL));
    const client = createEtcdClient({ endpoints });
    let isWriting = true;
    const write = async (): Promise<void> => {
      while (isWriting) await this.#ledger.write(client).catch(() => sleep(pollMs));
    };
    try {
      if (lagging !== undefined) await this.#leaveBehind(lagging, client);
      await eventually(async () => client.compact({ revision: (await client.put({ key: ballast.key })).header?.revision ?? 0 }));
      const { acknowledged } = this.#ledger;
      const goal = acknowledged.size + writers + this.random.below(writesPerCutMax);
      for (let count = 0; count < writers; count++) void write();
      await waitUntil("acknowledged writes", () => acknowledged.size >= goal);
      if (lagging !== undefined && stage !== undefined) {
        const from = this.cluster.log(lagging).length;
        this.cluster.start(lagging);
        await waitUntil(`${lagging} to log "${stage}"`, () => this.cluster.log(lagging).includes(stage, from));
      } else await this.#awaitWrite();
      await this.#cut();
    } finally {
      isWriting = false;
      await client.close();
    }
  }

  /** Kills a member, and writes until the others have truncated the entries that it needs. */
  async #leaveBehind(lagging: string, client: EtcdClient): Promise<void> {
    await this.cluster.signal(lagging, "SIGKILL");
    await eventually(() => client.put(ballast));
    const lastIndex = Number((await client.status()).raftIndex);
    const isPast = (name: string): boolean =>
      Number(
        this.cluster
          .log(name)
          .match(/(?<="throughIndex":)\d+/g)
          ?.at(-1),
      ) > lastIndex;
    await eventually(async () => {
      await Promise.all(Array.from({ length: 8 }, () => client.put(ballast)));
      return this.#names.every((name) => name === lagging || isPast(name)) || undefined;
    }, waitMsMax);
  }

  /** Members sync each write at once, so a cut at a random time would rarely find one to tear. */
  async #awaitWrite(): Promise<void> {
    const name = this.#names[this.random.below(this.#names.length)];
    const watcher = watch(`${this.cluster.folder}/${name}/member/${this.random.below(3) === 0 ? "state" : "log"}`);
    await once(watcher, "change", { signal: AbortSignal.timeout(waitMsMax) }).finally(() => watcher.close());
  }

  async #cut(): Promise<void> {
    // A signal arrives sooner than `halt`.
    for (const name of this.#names) void this.cluster.signal(name, "SIGSTOP");
    await Promise.all([...this.#volumes.values()].map((volume) => volume.halt().then(() => volume.release())));
    this.#count("cuts", 1);
    const losses = await this.#stop(async (volume, name) => {
      const loss = await volume.cut(this.random.below(2 ** 31), "torn");
      this.log(`cut ${this.#counts["cuts"]}, ${name}: ${JSON.stringify(loss)}`);
      this.#count("volumes torn", Number(loss.mode === "torn"));
      this.#count("changes undone", loss.changes.length);
      for (const { path, lostBytes } of loss.files) this.#count(`bytes dropped from ${partOf(path)}`, lostBytes);
      return loss;
    });
    const hit = losses.filter(({ files }) => files.some(({ path }) => partOf(path) !== "other files"));
    this.#count("cuts that dropped data", Number(hit.length > 0));
    this.#count("cuts that tore data", Number(hit.some(({ mode }) => mode === "torn")));
  }

  async #stop<T>(end: (volume: VolatileVolume, name: string) => Promise<T>): Promise<T[]> {
    await Promise.all(this.#names.map((name) => this.cluster.signal(name, "SIGKILL")));
    const volumes = [...this.#volumes].sort(([one], [other]) => one.localeCompare(other));
    this.#volumes.clear();
    const results = await Promise.all(volumes.map(([name, volume]) => end(volume, name)));
    for (const [name] of volumes) execFileSync("umount", [`${this.cluster.folder}/${name}`]);
    return results;
  }

  #count(name: string, amount: number): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + amount;
  }
}

/** LevelDB never syncs LOG, its diagnostic output, so a loss there shows nothing. */
const partOf = (path: string): string => /^member\/(log|state|incoming)(?!.*\/LOG)/.exec(path)?.[1] ?? "other files";
