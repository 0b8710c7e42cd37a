// `npm run bench:api`: our api-server and kube-apiserver in turn, each on an etcd of its own, a ratio a row.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { intFlag, stringFlag } from "@lenj/component-base";
import { note } from "../aims.js";
import { onInterrupt } from "../interrupts.js";
import { etcdFlag, missing, namesFlag, readFlags } from "../read-flags.js";
import { type Load, median } from "../store/load.js";
import { cell } from "../store/print.js";
import { ask } from "./ask.js";
import { createCredentials } from "./credentials.js";
import { configMap } from "./objects.js";
import { core, fillPods, type ListEffect, longList, requestRows, runRow, watchMs } from "./rows.js";
import { Side } from "./side.js";

const parts = ["create", "get", "pod", "list", "watch", "long-list"];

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
} as const;

type Options = ReturnType<typeof readFlags<typeof flags>>;

const listedPods = 3_000;
const programs = { h2load: "nghttp2-client", setsid: "util-linux" } as const;

export async function benchAPI(argv: readonly string[]): Promise<void> {
  const values = readFlags("api", flags, argv, ({ kubeApiserver }) => missing("kube-apiserver", kubeApiserver));
  const upstream = values.kubeApiserver || undefined;
  for (const [program, debianPackage] of Object.entries({ [values.etcd]: "etcd-server", ...programs }))
    if (spawnSync(program, ["--version"]).error !== undefined)
      throw new Error(`${program} is not installed (Debian package ${debianPackage})`);
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true });
  const stopListening = onInterrupt(() => {
    // Its failure leaves nothing to be done but to go.
    void Side.closeAll().finally(() => {
      removeFolder();
      process.exit(1);
    });
  });
  try {
    const credentials = await createCredentials(folder);
    const start = (name: Side["options"]["name"], program: string | undefined): Promise<Side> =>
      Side.start({ name, program, etcd: values.etcd, folder: `${folder}/${name}`, credentials });
    const sides = [await start("lenj", undefined), ...(upstream === undefined ? [] : [await start("upstream", upstream)])];
    printHead(upstream, values);
    await run(sides, values);
  } finally {
    await Side.closeAll();
    removeFolder();
    stopListening();
  }
}

function printHead(upstream: string | undefined, { rounds, requests, etcd: store }: Options): void {
  const version = upstream && spawnSync(upstream, ["--version"], { encoding: "utf8" }).stdout.trim();
  const etcd = /^etcd Version: (.*)$/m.exec(spawnSync(store, ["--version"], { encoding: "utf8" }).stdout)?.[1];
  console.log(
    `${upstream ? `Lenj's api-server and kube-apiserver (${version})` : "Lenj's api-server alone: no --kube-apiserver was given"}`,
  );
  console.log(`Each uses its own etcd ${etcd} and TLS, with clients on the same ${cpus().length} CPUs (${cpus()[0]?.model}).`);
  console.log(`Each row has one warm-up run and ${rounds} alternating runs; ${requests} requests where responses are small.\n`);
}

async function run(sides: readonly Side[], { only, requests, rounds, watchers, pods }: Options): Promise<void> {
  for (const side of sides) await ask(side, `${core}/configmaps`, { body: configMap({ name: "read" }) });
  let present = 0;
  for (const row of requestRows(requests).filter(({ part }) => only.includes(part))) {
    // Lists are of all the pods that there are.
    if (row.path.includes("limit=") && present < listedPods) for (const side of sides) await fillPods(side, present, listedPods);
    if (row.path.includes("limit=")) present = Math.max(present, listedPods);
    const loads = await inTurn(sides, rounds, (side) => runRow(side, row));
    if (row.path === `${core}/pods`) present += requests * (rounds + 1);
    printLoads(row.name, loads);
  }
  if (only.includes("watch"))
    print(`last of ${watchers} watchers has a write`, "ms", await inTurn(sides, rounds, (side) => watchMs(side, watchers)));
  print("memory of the api-server after that", "MB", [sides.map((side) => side.usage().residentBytes / 1e6)]);
  if (!only.includes("long-list")) return;
  for (const side of sides) await fillPods(side, present, pods);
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

function printLoads(name: string, loads: readonly Load[][]): void {
  const figures = (read: (load: Load) => number): number[][] => loads.map((round) => round.map(read));
  print(
    name,
    "per second",
    figures(({ perSecond }) => perSecond),
  );
  print(
    `${name}: server CPU time`,
    "us each",
    figures(({ cpuMicros }) => cpuMicros),
  );
}

/** Medians of both, and the median of the ratios of neighbours in time: a change of the machine's speed meets both of a pair. */
function print(name: string, unit: string, rounds: readonly number[][]): void {
  const of = (side: number): number => median(rounds.map((round) => round[side] ?? Number.NaN));
  const ratio = median(rounds.map(([ours = Number.NaN, theirs = Number.NaN]) => ours / theirs));
  const isAlone = rounds[0]?.length === 1;
  note(name, { ours: of(0), ...(!isAlone && { theirs: of(1), ratio }), unit });
  console.log(`${name.padEnd(66)} ${(isAlone ? of(0).toFixed(1) : cell(of(0), of(1), ratio)).padStart(22)} ${unit}`);
}
