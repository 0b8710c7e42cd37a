// What `npm run bench:store` can measure, in the order in which it does.
import { note } from "../aims.js";
import { type Comparison, cell, compare, print, printColumns } from "../rows.js";
import type { BenchCluster } from "./cluster.js";
import { deletionFigures } from "./deletion.js";
import type { Figure, Work } from "./figures.js";
import { goClientWorks } from "./go-client.js";
import { growthFigures, memoryFigures } from "./growth.js";
import { leaseWorks } from "./leases.js";
import type { Load } from "./load.js";
import { handOverFigures, killFigures } from "./recovery.js";
import { Watched } from "./watchers.js";

export interface Settings {
  /** Least operations of a row before it is measured. */
  readonly warmUp: number;
  /** Times that each row is measured, in turn. */
  readonly rounds: number;
  readonly watchers: number;
  /** Times that the leader is killed, and that it is asked to hand over. */
  readonly kills: number;
  /** Where growth ends. */
  readonly keys: number;
  /** Keys that one request deletes. */
  readonly deletedKeys: number;
  /** Multiplies the keys and requests of the Go client's rows. */
  readonly scale: number;
}

interface Contest {
  readonly lenj: BenchCluster;
  readonly etcd: BenchCluster;
  readonly settings: Settings;
  /** A temporary directory. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

type Part = (contest: Contest) => Promise<void>;

const figures =
  (observe: (cluster: BenchCluster, settings: Settings) => Promise<Figure[]>): Part =>
  async ({ lenj, etcd, settings }) => {
    const [ours, theirs] = [await observe(lenj, settings), await observe(etcd, settings)];
    for (const [n, { name, unit, value }] of ours.entries()) print(name, unit, [[value, theirs[n]?.value ?? Number.NaN]]);
  };

/** The columns of a row of work. */
export const loadColumns = {
  "per second": "perSecond",
  "p50 ms": "p50Ms",
  "p99 ms": "p99Ms",
  "server CPU us each": "cpuMicros",
  "bytes written each": "writtenBytesEach",
} as const;
export const loadColumnWidth = 23;

export const parts = {
  "go-client": runGoClient,
  lease: runLeases,
  watch: runWatchers,
  kill: figures((cluster, { kills }) => killFigures(cluster, kills)),
  "hand-over": figures((cluster, { kills }) => handOverFigures(cluster, kills)),
  growth: figures((cluster, { keys }) => growthFigures(cluster, keys)),
  deletion: figures((cluster, { deletedKeys }) => deletionFigures(cluster, deletedKeys)),
} as const satisfies Readonly<Record<string, Part>>;

export type PartName = keyof typeof parts;

/** The first pass over the rows runs on new processes, and is the warm-up of the second. */
async function runGoClient(contest: Contest): Promise<void> {
  const { settings, folder, signal } = contest;
  const works = await goClientWorks(folder, settings.scale, signal);
  for (const work of works) await compareRounds(contest, { ...work, name: `${work.name}, cold` }, 1);
  if (settings.rounds > 0) for (const work of works) await compareRounds(contest, work, settings.rounds);
  await figures((cluster) => Promise.resolve(memoryFigures(cluster, "after the Go client")))(contest);
}

async function compareWork(contest: Contest, work: Work): Promise<void> {
  const { lenj, etcd, settings } = contest;
  const warmUp = work.warmUp ?? Math.max(settings.warmUp, work.operations);
  for (const cluster of [lenj, etcd]) await work.measure(cluster, warmUp);
  await compareRounds(contest, work, settings.rounds);
}

/** Ours first and last in turn: whatever the machine does meanwhile meets both. */
async function compareRounds({ lenj, etcd }: Contest, work: Work, rounds: number): Promise<void> {
  const pairs: Load[][] = [];
  const measure = (cluster: BenchCluster): Promise<Load> => work.measure(cluster, work.operations);
  for (let round = 0; round < rounds; round += 1)
    pairs.push(round % 2 === 0 ? [await measure(lenj), await measure(etcd)] : [await measure(etcd), await measure(lenj)].reverse());
  const of = (key: keyof Load): Comparison => compare(pairs.map((pair) => pair.map((load) => load[key])));
  note(work.name, { ...of("perSecond"), unit: "/s" });
  note(`${work.name}, p50`, { ...of("p50Ms"), unit: "ms" });
  printColumns(work.name, Object.values(loadColumns).map(of).map(cell), loadColumnWidth);
}

async function runLeases(contest: Contest): Promise<void> {
  for (const work of leaseWorks()) await compareWork(contest, work);
}

async function runWatchers(contest: Contest): Promise<void> {
  const watched = new Watched(contest.settings.watchers);
  try {
    for (const work of watched.works()) await compareWork(contest, work);
  } finally {
    await watched.close();
  }
}
