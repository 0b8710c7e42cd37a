// `npm run bench:store`: our store and etcd in turn, a ratio a row.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { boolFlag, durationFlag, intFlag } from "@lenj/component-base";
import { etcdFlag, namesFlag, readFlags } from "../read-flags.js";
import { inScratchFolder } from "../scratch.js";
import { createCertificates } from "./certificates.js";
import { BenchCluster, type ClusterOptions } from "./cluster.js";
import { type Contest, type Part, type PartName, parts, type Settings } from "./parts.js";
import { printHead } from "./print.js";
import { fillForWorks } from "./works.js";

const million = 1_000_000;
const names = Object.keys(parts) as PartName[];
const part = (name: PartName): Part => parts[name];
const extras = names.filter((name) => part(name).isExtra === true);

const flags = {
  only: namesFlag(`Parts to run (default: all except ${extras.join(", ")})`, names, []),
  quick: boolFlag("Run only the go-client part, with one warm round"),
  scale: intFlag("Multiplies the keys and requests of the go-client part", 1),
  tls: boolFlag("TLS towards clients and between members, with the same certificates on both sides"),
  requests: intFlag("Requests per measurement for rows with 64 clients", 6_000),
  "warm-up": intFlag("Minimum number of warm-up operations of each row", 5_000),
  rounds: intFlag("Number of measurements of each row", 3),
  watchers: intFlag("Watchers of one key", 1_000),
  kills: intFlag("Number of leader kills and of leadership transfers", 5),
  keys: intFlag("Keys to grow to from 10,000", 100_000),
  "deleted-keys": intFlag("Keys that one request deletes", 170_000),
  etcd: etcdFlag,
  "fsync-delay": durationFlag("Added to every fsync on both sides, by strace", 0),
  million: boolFlag("Grow to a million keys"),
  "check-perf": boolFlag("Also run etcdctl's check perf at s, m and l, a minute each on each side"),
} as const;

const debianPackages = { etcdctl: "etcd-client", h2load: "nghttp2-client", setsid: "util-linux" } as const;

export async function benchStore(argv: readonly string[]): Promise<void> {
  const values = readFlags("store", flags, argv);
  const wanted = wantedParts(values.quick ? ["go-client"] : values.only, values.checkPerf);
  for (const [program, debianPackage] of Object.entries({
    [values.etcd]: "etcd-server",
    ...debianPackages,
    ...(wanted.includes("go-client") && { go: "golang-go" }),
    ...(values.fsyncDelay > 0 && { strace: "strace" }),
  }))
    if (spawnSync(program, ["--version"]).error !== undefined)
      throw new Error(`${program} is not installed (Debian package ${debianPackage})`);
  const settings: Settings = { ...values, ...(values.quick && { rounds: 1 }), keys: values.million ? million : values.keys };
  await inScratchFolder(async (folder, signal) => {
    const certificates = values.tls ? await createCertificates(folder) : undefined;
    printHead(about(settings, values));
    const run = async (these: readonly string[], isFilled: boolean): Promise<void> => {
      if (these.length > 0)
        await withClusters({ folder, etcd: values.etcd, certificates, isFilled, fsyncDelayMs: values.fsyncDelay }, (both) =>
          runParts(these, { ...both, settings, folder, signal }),
        );
    };
    const isAlone = (name: string): boolean => part(name as PartName).isAlone === true;
    await run(
      wanted.filter((name) => !isAlone(name)),
      true,
    );
    for (const name of wanted.filter(isAlone)) await run([name], false);
  });
}

/** In the order of the parts, whatever the order they were asked for in. */
function wantedParts(only: readonly string[], hasCheckPerf: boolean): string[] {
  const usual = only.length > 0 ? only : names.filter((name) => !extras.includes(name));
  const all = new Set([...usual, ...(hasCheckPerf ? ["check-perf"] : [])]);
  return [...names.filter((name) => all.delete(name)), ...all];
}

function about({ requests, warmUp, rounds }: Settings, { tls, etcd }: { readonly tls: boolean; readonly etcd: string }): string[] {
  const version = /^etcd Version: (.*)$/m.exec(spawnSync(etcd, ["--version"], { encoding: "utf8" }).stdout)?.[1];
  return [
    `Three members each of Lenj's store and of etcd ${version}, ${tls ? "TLS towards clients and between members" : "plain HTTP/2"}, fsync on, one host.`,
    `Requests are spread over all three members, followers included; a single client uses them round-robin.`,
    `Go client rows: one cold pass on new clusters, then ${rounds} alternating runs of each row.`,
    `Other rows: at least ${warmUp} warm-up operations (fewer with watchers), then ${rounds} alternating runs; ${requests} requests at 64 clients.`,
  ];
}

async function runParts(these: readonly string[], contest: Contest): Promise<void> {
  for (const name of these) await part(name as PartName).run(contest);
}

interface ClustersOptions extends Omit<ClusterOptions, "name"> {
  readonly isFilled: boolean;
}

async function withClusters(
  { folder, isFilled, ...options }: ClustersOptions,
  run: (clusters: { readonly lenj: BenchCluster; readonly etcd: BenchCluster }) => Promise<void>,
): Promise<void> {
  const clusters: BenchCluster[] = [];
  const dataFolder = mkdtempSync(`${folder}/data-`);
  try {
    for (const name of ["lenj", "etcd"] as const)
      clusters.push(await BenchCluster.start({ name, folder: `${dataFolder}/${name}`, ...options }));
    const [lenj, etcd] = clusters as [BenchCluster, BenchCluster];
    if (isFilled) for (const cluster of clusters) await fillForWorks(cluster);
    await run({ lenj, etcd });
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    rmSync(dataFolder, { recursive: true, force: true });
  }
}
