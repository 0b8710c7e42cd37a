// `npm run bench:api`: our api-server with our store, and kube-apiserver with etcd, in turn.

import { spawnSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { boolFlag, intFlag, stringFlag } from "@lenj/component-base";
import { note } from "../aims.js";
import { etcdFlag, missing, namesFlag, readFlags } from "../read-flags.js";
import { inScratchFolder } from "../scratch.js";
import { closeAllSessions } from "../sessions.js";
import { median } from "../store/load.js";
import { cell } from "../store/print.js";
import { ask } from "./ask.js";
import { buildClientGo, clientRows, createNamespace, type Figures, type Row, runOnSides } from "./client-go.js";
import { createCredentials } from "./credentials.js";
import { configMap } from "./objects.js";
import { core, fillPods, type ListEffect, longList } from "./rows.js";
import { Side } from "./side.js";

const parts = ["create", "get", "pod", "list", "raw-list", "watch", "long-list"];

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
  pods: intFlag("Number of pods in the large list", 20_000),
  quick: boolFlag("Run one round, without the large list"),
  floor: boolFlag("Measure the creates of a server that only stores the request's body, instead of Lenj's"),
  scale: intFlag("Multiplies the numbers of requests, listed pods and watchers", 1),
} as const;

type Options = ReturnType<typeof readFlags<typeof flags>>;

const phases = ["cold", "warm"] as const;
/** Lets the servers finish their startup work and see the RoleBindings. */
const settleMs = 1_000;
const programs = { go: "golang-go", h2load: "nghttp2-client", setsid: "util-linux" } as const;

export async function benchAPI(argv: readonly string[]): Promise<void> {
  const given = readFlags("api", flags, argv, ({ kubeApiserver }) => missing("kube-apiserver", kubeApiserver));
  const isWanted = (part: string): boolean => (given.floor ? part === "create" || part === "pod" : !given.quick || part !== "long-list");
  const values = { ...given, ...(given.quick && { rounds: 1 }), only: given.only.filter(isWanted) };
  const upstream = values.kubeApiserver || undefined;
  for (const [program, debianPackage] of Object.entries({ ...(upstream !== undefined && { [values.etcd]: "etcd-server" }), ...programs }))
    if (spawnSync(program, ["--version"]).error !== undefined)
      throw new Error(`${program} is not installed (Debian package ${debianPackage})`);
  await inScratchFolder(async (folder) => {
    const credentials = await createCredentials(folder);
    const start = (name: Side["options"]["name"], program?: string, etcd?: string): Promise<Side> =>
      Side.start({ name, program, etcd, folder: mkdtempSync(`${folder}/${name}-`), credentials });
    const startSides = async (): Promise<Side[]> => [
      await start(values.floor ? "floor" : "lenj"),
      ...(upstream === undefined ? [] : [await start("upstream", upstream, values.etcd)]),
    ];
    printHead(upstream, values);
    if (values.only.some((part) => part !== "long-list")) await runClientRows(startSides, await buildClientGo(folder), values);
    if (values.only.includes("long-list")) await runLongLists(await startSides(), values);
  });
}

function printHead(upstream: string | undefined, { rounds, etcd: store, floor }: Options): void {
  const version = upstream && spawnSync(upstream, ["--version"], { encoding: "utf8" }).stdout.trim();
  const etcd = /^etcd Version: (.*)$/m.exec(spawnSync(store, ["--version"], { encoding: "utf8" }).stdout)?.[1];
  const peer = upstream ? `and kube-apiserver (${version}) with etcd ${etcd}` : "alone: no --kube-apiserver was given";
  console.log(`${floor ? "A server that only stores requests" : "Lenj's api-server"} with Lenj's store, ${peer}.`);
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

async function runLongLists(sides: readonly Side[], { rounds, pods }: Options): Promise<void> {
  for (const side of sides) await ask(side, `${core}/configmaps`, { body: configMap({ name: "read" }) });
  for (const side of sides) await fillPods(side, 0, pods);
  for (const encoding of ["json", "protobuf"] as const) {
    const effects = await inTurn(sides, rounds, (side) => longList(side, encoding));
    const name = `list of ${pods} pods, ${encoding}`;
    const figures = (read: (effect: ListEffect) => number): number[][] => effects.map((round) => round.map(read));
    print(
      name,
      "ms",
      figures((effect) => effect.listMs),
    );
    print(
      `${name}: slowest get meanwhile`,
      "ms",
      figures((effect) => effect.slowestGetMs),
    );
    const pauses = effects.map(([ours]) => ours?.longestPauseMs ?? Number.NaN);
    print(`${name}: longest pause of the event loop`, "ms", [[Math.max(...pauses)]]);
  }
  print("memory at the end", "MB", [sides.map((side) => side.usage().residentBytes / 1e6)]);
}

/** Once unmeasured, for ours is compiled as it runs. By round and side. */
async function inTurn<T>(sides: readonly Side[], rounds: number, measureOne: (side: Side) => Promise<T>): Promise<T[][]> {
  const measured: T[][] = [];
  for (let round = 0; round <= rounds; round += 1) {
    const results: T[] = [];
    for (const side of sides) results.push(await measureOne(side));
    if (round > 0) measured.push(results);
  }
  return measured;
}

function printLoads({ name, work }: Row, loads: readonly Figures[][]): void {
  const figures = (key: keyof Figures): number[][] => loads.map((round) => round.map((load) => load[key]));
  // The CPU time of a watch row is mostly that of opening the watches.
  if (work === "watch") return print(name, "ms", figures("p50Ms"));
  print(name, "per second", figures("perSecond"));
  print(`${name}: server CPU time`, "us each", figures("cpuMicros"));
}

/** Medians of both, and the median of the ratios of neighbours in time: a change of the machine's speed meets both of a pair. */
function print(name: string, unit: string, rounds: readonly number[][]): void {
  const of = (side: number): number => median(rounds.map((round) => round[side] ?? Number.NaN));
  const ratio = median(rounds.map(([ours = Number.NaN, theirs = Number.NaN]) => ours / theirs));
  const isAlone = rounds[0]?.length === 1;
  note(name, { ours: of(0), ...(!isAlone && { theirs: of(1), ratio }), unit });
  console.log(`${name.padEnd(74)} ${(isAlone ? of(0).toFixed(1) : cell(of(0), of(1), ratio)).padStart(22)} ${unit}`);
}
