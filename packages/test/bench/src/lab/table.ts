// `npm run bench:lab`: how long people wait for a lab, and what it costs while nobody uses it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { lenjPath } from "@lenj/base/installation";
import { createApiClient, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { type FlagValues, floatFlag, intFlag, stringFlag } from "@lenj/component-base";
import type { appsv1 } from "@lenj/proto/k8s";
import { etcdFlag, missing, namesFlag, readFlags } from "../read-flags.js";
import { print } from "../rows.js";
import { usageOf } from "../store/usage.js";
import { until } from "../until.js";
import { BenchLab, run } from "./bench-lab.js";
import { measureSoak } from "./memory.js";
import { memoryOf } from "./processes.js";
import { withUpstream } from "./upstream.js";

const usualParts = ["install", "start", "idle", "many-nodes", "compact", "one-process"];
const root = lenjPath();
const program = `${root}/dist/programs/cli.js`;
const manifest = `${root}/examples/deployment.yaml`;
const flags = {
  only: namesFlag('Parts to run ("lab" is start and idle)', [...usualParts, "lab", "soak"], usualParts),
  nodes: intFlag("Nodes of the lab; many-nodes has ten times as many", 3),
  rounds: intFlag("Number of measurements of each row", 3),
  idle: intFlag("Seconds of each measurement of the idle lab", 30),
  "soak-minutes": intFlag("Duration of the soak", 180),
  "soak-speed": floatFlag("Rounds of load in each minute of the soak", 1),
  lenj: stringFlag("The lenj command to measure, such as node_modules/.bin/lenj of an installed package; default: this checkout's"),
  upstream: stringFlag("Directory with kube-apiserver, kube-scheduler and kube-controller-manager; without it only Lenj is measured"),
  etcd: etcdFlag,
} as const;
type Values = FlagValues<typeof flags>;
const availableMsMax = 120_000;
/** What starting has left to do is not the idle cluster's. */
const settleMs = 40_000;
/** V8 compacts the heap of each process a few times in its first two minutes. */
const steadyMs = 130_000;

export async function benchLab(argv: readonly string[]): Promise<void> {
  const values = readFlags("lab", flags, argv, ({ lenj, upstream }) => [...missing("lenj", lenj), ...missing("upstream", upstream)]);
  const { only, nodes, rounds } = values;
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  const lab = new BenchLab(resolve(values.lenj || program), `${folder}/lab`);
  const size = `--nodes=${nodes}`;
  console.log(`A lab of ${nodes} nodes on ${cpus().length} CPUs (${cpus()[0]?.model}), Node.js ${process.version}; medians of ${rounds}.`);
  console.log("Rows with a peer are Lenj/upstream=ratio. Upstream's control plane has no nodes.\n");
  try {
    if (only.includes("install")) measureInstall(`${folder}/clone`);
    if (only.includes("start") || only.includes("lab")) await measureStarts(lab, values, "", [size]);
    if (only.includes("idle") || only.includes("lab")) await measureIdle(lab, values, "", [size]);
    if (only.includes("many-nodes")) await measureStarts(lab, values, `, ${nodes * 10} nodes`, [`--nodes=${nodes * 10}`]);
    if (only.includes("compact"))
      for (const measure of [measureStarts, measureIdle]) await measure(lab, values, ", compact", [size, "--compact"]);
    if (only.includes("one-process")) await measureOneProcess(nodes);
    if (only.includes("soak")) await measureSoak(lab, Math.round(values.soakMinutes * values.soakSpeed), 60_000 / values.soakSpeed);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function measureInstall(clone: string): void {
  run("git", ["clone", "--quiet", root, clone]);
  const environment = { LENJ_STATE: `${clone}/.lenj` };
  try {
    print("npm start, from a fresh clone to a Ready lab", "s", [[secondsOf(() => run("npm", ["--prefix", clone, "start"], environment))]]);
  } finally {
    run(process.execPath, [program, "down", "--purge"], environment);
  }
}

/** Each round has a new lab, and then a new control plane of upstream's. */
async function measureStarts(lab: BenchLab, values: Values, label: string, flags: readonly string[]): Promise<void> {
  const up = (): number => secondsOf(() => lab.lenj("up", ...flags));
  const [first, again]: [number[][], number[][]] = [[], []];
  for (let round = 0; round < values.rounds; round += 1) {
    let firstSeconds: number;
    let againSeconds: number;
    try {
      firstSeconds = up();
      lab.lenj("down");
      againSeconds = up();
    } finally {
      lab.lenj("down", "--purge");
    }
    const theirs = label === "" ? await withUpstream(`${lab.state}-upstream`, values, async (_, seconds) => seconds) : [];
    first.push([firstSeconds, ...theirs]);
    again.push([againSeconds, ...theirs]);
  }
  print(`lenj up, the first time${label}`, "s", first);
  print(`lenj up, with state${label}`, "s", again);
}

/** Both sides idle at the same time. */
async function measureIdle(lab: BenchLab, values: Values, label: string, flags: readonly string[]): Promise<void> {
  const observe = async (pids: readonly number[]): Promise<{ percent: number; megabytes: number }[]> => {
    const rounds = [];
    await sleep(steadyMs);
    for (let round = 0; round < values.rounds; round += 1) {
      const before = usageOf(pids).cpuSeconds;
      await sleep(values.idle * 1_000);
      rounds.push({ percent: ((usageOf(pids).cpuSeconds - before) / values.idle) * 100, megabytes: memoryOf(pids) / 1e6 });
    }
    return rounds;
  };
  try {
    lab.lenj("up", ...flags);
    const [ours, [theirs = []]] = await Promise.all([
      observe(lab.pids()),
      label === "" ? withUpstream(`${lab.state}-upstream`, values, observe) : [],
    ]);
    const of = (key: "percent" | "megabytes"): number[][] => ours.map((round, n) => [round[key], theirs[n]?.[key] ?? Number.NaN]);
    print(`idle: share of one CPU${label}`, "%", of("percent"));
    print(`idle: memory (PSS)${label}`, "MB", of("megabytes"));
    const available = "examples/deployment.yaml created until its 3 replicas are available";
    print(`${available}, with pulls${label}`, "s", [[await deploy(lab.kubeconfig)]]);
    const deployed: number[][] = [];
    while (deployed.length < values.rounds) deployed.push([await deploy(lab.kubeconfig)]);
    print(available + label, "s", deployed);
  } finally {
    lab.lenj("down", "--purge");
  }
}

/** The cluster of tests, open to kubectl, with the example deployed. Its nodes are fake. */
async function measureOneProcess(nodes: number): Promise<void> {
  const script = `const { startCluster } = await import(${JSON.stringify(`${root}packages/in-process/cluster/dist/index.js`)});
    const cluster = await startCluster({ nodes: ${nodes}, clock: "real" });
    await cluster.kubeconfig();
    await cluster.apply(${JSON.stringify(manifest)});
    process.stdin.resume().once("end", () => process.exit());`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], { stdio: ["pipe", "ignore", "inherit"] });
  const ended = once(child, "exit");
  await sleep(settleMs);
  if (child.pid === undefined || child.exitCode !== null) throw new Error("the in-process cluster has exited");
  print("idle: memory of an in-process cluster (PSS)", "MB", [[memoryOf([child.pid]) / 1e6]]);
  child.stdin.end();
  await ended;
}

/** Leaves nothing behind. */
async function deploy(kubeconfig: string): Promise<number> {
  const client = await createApiClient(await loadKubeconfig(kubeconfig));
  const about = { namespace: "default", name: "web" };
  try {
    const startedMs = performance.now();
    await client.create(resources.deployments, parseYAML(readFileSync(manifest, "utf8")).value as KubeObject, { namespace: "default" });
    const isAvailable = async (): Promise<boolean> =>
      ((await client.get<appsv1.Deployment>(resources.deployments, about)).status?.availableReplicas ?? 0) >= 3;
    await until(`${manifest} is available`, { timeoutMs: availableMsMax, intervalMs: 20 }, isAvailable);
    const seconds = (performance.now() - startedMs) / 1_000;
    await client.delete(resources.deployments, about, { propagationPolicy: "Foreground" });
    // Its pods go first.
    while ((await client.list(resources.deployments, { namespace: "default" })).items.length > 0) await sleep(100);
    return seconds;
  } finally {
    await client.close();
  }
}

function secondsOf(work: () => void): number {
  const startedMs = performance.now();
  work();
  return (performance.now() - startedMs) / 1_000;
}
