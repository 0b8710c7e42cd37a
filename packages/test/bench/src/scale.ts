import { measureAside, note } from "./aims.js";
import { benchCluster } from "./cluster/table.js";
import { benchNetwork } from "./network/table.js";
import { etcdFlag, namesFlag, readFlags } from "./read-flags.js";
import { printColumns } from "./rows.js";
import { benchStore } from "./store/table.js";

type Row = readonly [name: string, cells: readonly string[]];

interface Series {
  readonly usual: number;
  readonly run: (size: number, etcd: string) => Promise<void>;
  /** Of what the part measures; N stands for the size. */
  readonly rows: readonly string[];
}

const series: Readonly<Record<string, Series>> = {
  keys: {
    usual: 10_000,
    run: (size, etcd) => benchStore([`--etcd=${etcd}`, "--only=growth", `--keys=${size}`]),
    rows: [
      "put at N keys, 8 clients, p50",
      "first 1000 of all keys at N keys, 8 clients, p50",
      "memory of three members at N keys, resident",
      "restart with N keys: first linearizable read",
    ],
  },
  watchers: {
    usual: 1_000,
    run: (size, etcd) => benchStore([`--etcd=${etcd}`, "--only=watch", "--rounds=1", `--watchers=${size}`]),
    rows: ["a write to the last of N watchers, p50"],
  },
  objects: {
    usual: 1_000,
    run: (size) => benchCluster(["--only=collection", `--objects=${size}`]),
    rows: ["N objects: time", "N objects: memory after the first step"],
  },
  nodes: {
    usual: 100,
    run: (size) => benchCluster(["--only=basic", "--rounds=1", `--nodes=${size}`]),
    rows: ["pods a second, basic"],
  },
  services: {
    usual: 500,
    run: (size) => benchNetwork(["--rounds=1", `--services=${size}`]),
    rows: ["all Services work after a start", "a changed endpoint is in the kernel", "memory of the proxy", "DNS responses per second"],
  },
};
const names = Object.keys(series);
const flags = {
  only: namesFlag("Dimensions to scale", names),
  etcd: etcdFlag,
} as const;

export async function benchScale(argv: readonly string[]): Promise<void> {
  const values = readFlags("scale", flags, argv);
  const rows: Row[] = [];
  for (const name of values.only) rows.push(["", []], ...(await measureSeries(name, values.etcd)));
  for (const [name, cells] of rows) printColumns(name, cells);
}

async function measureSeries(name: string, etcd: string): Promise<Row[]> {
  const { usual, run, rows } = series[name] as Series;
  const sizes = [usual, 10 * usual, 100 * usual];
  const table = new Map(rows.map((row) => [row, [] as string[]]));
  for (const size of sizes) {
    const found = await measureAside(() =>
      run(size, etcd).catch((error: Error) => {
        console.log(`The benchmark of ${size} ${name} did not finish: ${error.message}`);
        process.exitCode = 1;
      }),
    );
    for (const [row, cells] of table) {
      const measured = row.replace(/\bN\b/, String(size));
      const outcome = found.get(measured);
      cells.push(outcome === undefined ? "-" : `${Number(outcome.ours.toPrecision(3))} ${outcome.unit}`);
      // A million keys have aims of their own, and are measured nowhere else.
      if (outcome !== undefined && name === "keys") note(measured, outcome);
    }
  }
  return [[`N ${name}`, sizes.map(String)], ...table];
}
