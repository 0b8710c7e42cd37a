// `npm run bench:store`: our store and etcd in turn, a ratio a row.
import { mkdtempSync, rmSync } from "node:fs";
import { boolFlag, durationFlag, intFlag } from "@lenj/component-base";
import { etcdVersion, requirePrograms } from "../programs.js";
import { etcdFlag, namesFlag, readFlags } from "../read-flags.js";
import { printColumns } from "../rows.js";
import { inScratchFolder } from "../scratch.js";
import { createCertificates } from "./certificates.js";
import { BenchCluster, type ClusterOptions } from "./cluster.js";
import { loadColumns, loadColumnWidth, type PartName, parts, type Settings } from "./parts.js";

const names = Object.keys(parts) as PartName[];

const flags = {
  only: namesFlag("Parts to run", names),
  quick: boolFlag("Run only the go-client part, with one warm round"),
  scale: intFlag("Multiplies the keys and requests of the go-client part", 1),
  tls: boolFlag("TLS towards clients and between members, with the same certificates on both sides"),
  "warm-up": intFlag("Minimum number of warm-up operations of each row", 5_000),
  rounds: intFlag("Number of measurements of each row", 3),
  watchers: intFlag("Watchers of one key", 1_000),
  kills: intFlag("Number of leader kills and of leadership transfers", 5),
  keys: intFlag("Keys to grow to from 10,000", 100_000),
  "deleted-keys": intFlag("Keys that one request deletes", 170_000),
  etcd: etcdFlag,
  "fsync-delay": durationFlag("Added to every fsync on both sides, by strace", 0),
} as const;

export async function benchStore(argv: readonly string[]): Promise<void> {
  const values = readFlags("store", flags, argv);
  const wanted = names.filter((name) => (values.quick ? name === "go-client" : values.only.includes(name)));
  requirePrograms({ [values.etcd]: "etcd-server", setsid: "util-linux", ...(values.fsyncDelay > 0 && { strace: "strace" }) });
  const settings: Settings = { ...values, ...(values.quick && { rounds: 1 }) };
  await inScratchFolder(async (folder, signal) => {
    const certificates = values.tls ? await createCertificates(folder) : undefined;
    console.log(about(settings, values).join("\n"));
    printColumns("lenj/etcd=ratio", Object.keys(loadColumns), loadColumnWidth);
    for (const name of wanted)
      await withClusters({ folder, etcd: values.etcd, certificates, fsyncDelayMs: values.fsyncDelay }, (both) =>
        parts[name]({ ...both, settings, folder, signal }),
      );
  });
}

function about({ warmUp, rounds }: Settings, { tls, etcd }: { readonly tls: boolean; readonly etcd: string }): string[] {
  return [
    `Three members each of Lenj's store and of etcd ${etcdVersion(etcd)}, ${tls ? "TLS towards clients and between members" : "plain HTTP/2"}, fsync on, one host.`,
    `Requests are spread over all three members, followers included; a single client uses them round-robin.`,
    `Go client rows: one cold pass on new clusters, then ${rounds} alternating runs of each row.`,
    `Other rows: at least ${warmUp} warm-up operations (fewer with watchers), then ${rounds} alternating runs.`,
  ];
}

/** Each part gets new clusters, without what others left there. */
async function withClusters(
  { folder, ...options }: Omit<ClusterOptions, "name">,
  run: (clusters: { readonly lenj: BenchCluster; readonly etcd: BenchCluster }) => Promise<void>,
): Promise<void> {
  const clusters: BenchCluster[] = [];
  const dataFolder = mkdtempSync(`${folder}/data-`);
  try {
    for (const name of ["lenj", "etcd"] as const)
      clusters.push(await BenchCluster.start({ name, folder: `${dataFolder}/${name}`, ...options }));
    const [lenj, etcd] = clusters as [BenchCluster, BenchCluster];
    await run({ lenj, etcd });
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    rmSync(dataFolder, { recursive: true, force: true });
  }
}
