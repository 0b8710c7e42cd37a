// The headline rows: load from etcd's Go client (generators/etcd-client), which shares the host's CPUs with the members.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { buildGenerator } from "../programs.js";
import type { Work } from "./figures.js";
import { measure, type Times } from "./load.js";

const run = promisify(execFile);
const keys = 10_000;

/** The first row creates every key. */
const rows = [
  { name: "put, 64 clients", workload: "put", clients: 64, requests: keys },
  { name: "put, 1,000 clients", workload: "put", clients: 1_000, requests: keys },
  { name: "update txn, 64 clients", workload: "txn", clients: 64, requests: keys / 2 },
  { name: "linearizable range, 64 clients", workload: "get", clients: 64, requests: keys },
  { name: "put, 1 client", workload: "put", clients: 1, requests: 1_000 },
] as const;

/** Builds the generator into `directory`. `scale` multiplies the keys and the requests. */
export async function goClientWorks(directory: string, scale: number, signal: AbortSignal): Promise<Work[]> {
  const binary = await buildGenerator("etcd-client", `${directory}/etcd-client`);
  return rows.map(({ name, workload, clients, requests }) => ({
    name: `Go client: ${name}`,
    operations: requests * scale,
    measure: (cluster, operations) =>
      measure(cluster, async () => {
        const flags = [
          `--endpoints=${cluster.endpoints.join(",")}`,
          `--cacert=${cluster.options.certificates?.authorityFile ?? ""}`,
          ...[`--workload=${workload}`, `--clients=${clients}`, `--requests=${operations}`, `--keys=${keys * scale}`],
        ];
        const { stdout } = await run(binary, flags, { maxBuffer: Number.POSITIVE_INFINITY, signal });
        return JSON.parse(stdout) as Times;
      }),
  }));
}
