// `npm run bench:api`: our api-server with our store, and kube-apiserver with etcd, in turn.

import { spawnSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { boolFlag, intFlag, stringFlag } from "@lenj/component-base";
import { buildGenerator, etcdVersion, requirePrograms } from "../programs.js";
import { etcdFlag, missing, namesFlag, readFlags } from "../read-flags.js";
import { print } from "../rows.js";
import { inScratchFolder } from "../scratch.js";
import { closeAllSessions } from "../sessions.js";
import { clientRows, createNamespace, type Figures, type Row, runOnSides } from "./client-go.js";
import { createCredentials } from "./credentials.js";
import { Side } from "./side.js";

const parts = ["create", "get", "pod", "list", "raw-list", "watch"];

const flags = {
  only: namesFlag("Parts to run", parts),
  "kube-apiserver": stringFlag(
    "Path of kube-apiserver (or set $KUBE_APISERVER); without it only Lenj is measured",
    process.env["KUBE_APISERVER"],
  ),
  etcd: etcdFlag,
  requests: intFlag("Requests per measurement for rows with small responses", 3_000),
  rounds: intFlag("Number of measurements of each row", 3),
  watchers: intFlag("Watches of one resource", 1_000),
  quick: boolFlag("Run one round"),
  scale: intFlag("Multiplies the numbers of requests, listed pods and watchers", 1),
} as const;

type Options = ReturnType<typeof readFlags<typeof flags>>;

const phases = ["cold", "warm"] as const;
/** Lets the servers finish their startup work and see the RoleBindings. */
const settleMs = 1_000;

export async function benchAPI(argv: readonly string[]): Promise<void> {
  const given = readFlags("api", flags, argv, ({ kubeApiserver }) => missing("kube-apiserver", kubeApiserver));
  const values = { ...given, ...(given.quick && { rounds: 1 }) };
  const upstream = values.kubeApiserver || undefined;
  requirePrograms({ setsid: "util-linux", ...(upstream !== undefined && { [values.etcd]: "etcd-server" }) });
  await inScratchFolder(async (folder) => {
    const credentials = await createCredentials(folder);
    const start = (name: Side["options"]["name"], program?: string, etcd?: string): Promise<Side> =>
      Side.start({ name, program, etcd, folder: mkdtempSync(`${folder}/${name}-`), credentials });
    const startSides = async (): Promise<Side[]> => [
      await start("lenj"),
      ...(upstream === undefined ? [] : [await start("upstream", upstream, values.etcd)]),
    ];
    printHead(upstream, values);
    await runClientRows(startSides, await buildGenerator("client-go", `${folder}/client-go`), values);
  });
}

function printHead(upstream: string | undefined, { rounds, etcd }: Options): void {
  const version = upstream && spawnSync(upstream, ["--version"], { encoding: "utf8" }).stdout.trim();
  const peer = upstream ? `and kube-apiserver (${version}) with etcd ${etcdVersion(etcd)}` : "alone: no --kube-apiserver was given";
  console.log(`Lenj's api-server with Lenj's store, ${peer}.`);
  console.log(`The client is client-go, as an RBAC user over TLS, on the same ${cpus().length} CPUs (${cpus()[0]?.model}).`);
  console.log(`Each of ${rounds} rounds starts new servers and runs all rows twice: cold, then warm.\n`);
}

async function runClientRows(startSides: () => Promise<Side[]>, binary: string, options: Options): Promise<void> {
  const { only, requests, rounds, watchers, scale } = options;
  const needsPods = only.includes("list") || only.includes("raw-list");
  const rows = clientRows(requests * scale, watchers * scale).filter(({ work }) => only.includes(work) || (work === "pod" && needsPods));
  const runs = phases.flatMap((phase) => rows.map((row) => ({ phase, row, loads: [] as Figures[][] })));
  const memoryMB: number[][] = [];
  for (let round = 0; round < rounds; round += 1) {
    const sides = await startSides();
    for (const side of sides) for (const phase of phases) await createNamespace(side, phase);
    await sleep(settleMs);
    for (const { phase, row, loads } of runs) loads.push(await runOnSides(binary, sides, phase, row));
    memoryMB.push(sides.map((side) => side.usage().residentBytes / 1e6));
    await closeAllSessions();
  }
  for (const { phase, row, loads } of runs) printLoads({ ...row, name: `${row.name}, ${phase}` }, loads);
  print("memory of the api-server after that", "MB", memoryMB);
}

function printLoads({ name, work }: Row, loads: readonly Figures[][]): void {
  const figures = (key: keyof Figures): number[][] => loads.map((round) => round.map((load) => load[key]));
  // The CPU time of a watch row is mostly that of opening the watches.
  if (work === "watch") return print(name, "ms", figures("p50Ms"));
  print(name, "per second", figures("perSecond"));
  print(`${name}: server CPU time`, "us each", figures("cpuMicros"));
}
