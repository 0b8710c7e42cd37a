// `npm run bench:lab`: how long people wait for a lab, and what it costs while nobody uses it.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { lenjPath } from "@lenj/base/installation";
import { createApiClient, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { intFlag } from "@lenj/component-base";
import type { appsv1 } from "@lenj/proto/k8s";
import { note } from "../aims.js";
import { namesFlag, readFlags } from "../read-flags.js";
import { runCheckPerf } from "../store/check-perf.js";
import { median } from "../store/load.js";
import { usageOf } from "../store/usage.js";
import { familyOf, memoryOf, startedWith } from "./processes.js";

const parts = ["install", "lab", "compact", "one-process", "check-perf"];
const root = lenjPath();
const program = `${root}/packages/cli/dist/main.js`;
const manifest = `${root}/examples/deployment.yaml`;
const flags = {
  only: namesFlag("Parts to run", parts),
  nodes: intFlag("Nodes of the lab", 3),
  rounds: intFlag("Number of measurements of a restart and of the example's deployment", 3),
  idle: intFlag("Seconds for which the idle lab is measured", 30),
} as const;
const availableMsMax = 120_000;
/** What starting has left to do is not the idle lab's. */
const settleMs = 40_000;
/** V8 compacts the heap of each process a few times in its first two minutes. */
const steadyMs = 130_000;

export async function benchLab(argv: readonly string[]): Promise<void> {
  const values = readFlags("lab", flags, argv);
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  console.log(
    `A lab of ${values.nodes} nodes on ${cpus().length} CPUs (${cpus()[0]?.model}); medians of ${values.rounds} where repeated.\n`,
  );
  try {
    if (values.only.includes("install")) measureInstall(`${folder}/clone`);
    if (values.only.includes("lab")) await measureLab(`${folder}/lab`, values, false);
    if (values.only.includes("compact")) await measureLab(`${folder}/compact`, values, true);
    if (values.only.includes("one-process")) await measureOneProcess(values.nodes);
    if (values.only.includes("check-perf")) await measureCheckPerf(`${folder}/check-perf`, values.rounds);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function measureInstall(clone: string): void {
  run("git", ["clone", "--quiet", root, clone]);
  const environment = { LENJ_STATE: `${clone}/.lenj` };
  try {
    print(
      "npm start, from a fresh clone to a Ready lab",
      secondsOf(() => run("npm", ["--prefix", clone, "start"], environment)),
      "s",
    );
  } finally {
    run(process.execPath, [program, "down", "--purge"], environment);
  }
}

/** Without NODE_EXTRA_CA_CERTS, which would triple it. */
const emptyStartSeconds = (): number =>
  median(Array.from({ length: 15 }, () => secondsOf(() => spawnSync(process.execPath, ["-e", ""], { env: {} }))));

async function measureLab(
  state: string,
  { nodes, rounds, idle }: { nodes: number; rounds: number; idle: number },
  isCompact: boolean,
): Promise<void> {
  const row = (name: string, value: number, unit: string): void => print(`${name}${isCompact ? ", compact" : ""}`, value, unit);
  const lenj = (...args: string[]): string => run(process.execPath, [program, "--state", state, ...args]);
  const up = (): number => secondsOf(() => lenj("up", "--nodes", String(nodes), "--no-pull-through", ...(isCompact ? ["--compact"] : [])));
  const emptySeconds = emptyStartSeconds();
  const startRows = (name: string, seconds: number): void => {
    row(name, seconds, "s");
    row(`${name}, in starts of an empty Node.js`, seconds / emptySeconds, "starts");
  };
  try {
    startRows("lenj up, the first time", up());
    const steady = sleep(steadyMs);
    await sleep(settleMs);
    const family = [...familyOf(Number(readFileSync(`${state}/world.pid`, "utf8"))), ...startedWith(`host-helper.js\0${state}\0`)];
    const idlePercent = async (): Promise<number> => {
      const before = usageOf(family).cpuSeconds;
      await sleep(idle * 1_000);
      return ((usageOf(family).cpuSeconds - before) / idle) * 100;
    };
    row(`idle: share of one CPU, after ${settleMs / 1_000} s`, await idlePercent(), "%");
    await steady;
    row(`idle: share of one CPU, after ${steadyMs / 1_000} s`, await idlePercent(), "%");
    row(`idle: memory of its ${family.length} processes (PSS)`, memoryOf(family) / 1e6, "MB");
    const available = "examples/deployment.yaml created until its 3 replicas are available";
    row(`${available}, with pulls`, await deploy(`${state}/kubeconfig`), "s");
    const deployed: number[] = [];
    for (let round = 0; round < rounds; round += 1) deployed.push(await deploy(`${state}/kubeconfig`));
    row(available, median(deployed), "s");
    const again: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      lenj("down");
      again.push(up());
    }
    startRows("lenj up, with state", median(again));
  } finally {
    lenj("down", "--purge");
  }
}

/** Its 200 clients each connect to all members at once, over TLS. Each round has a new lab, whose code V8 has not optimized yet. */
async function measureCheckPerf(state: string, rounds: number): Promise<void> {
  const lenj = (...args: string[]): string => run(process.execPath, [program, "--state", state, ...args]);
  const slowest: number[] = [];
  for (let round = 0; round < rounds; round += 1)
    try {
      lenj("up", "--no-pull-through");
      const variables = [...lenj("env").matchAll(/(ETCDCTL_\w+)='(.*)'/g)].map(([, name, value]) => [name, value]);
      const lines = await runCheckPerf([], Object.fromEntries(variables) as NodeJS.ProcessEnv, "m");
      const [, seconds] = /Slowest request took\D*([\d.]+)s/.exec(lines.join("\n")) ?? [];
      if (seconds === undefined) throw new Error(`etcdctl check perf reported no slowest request:\n${lines.join("\n")}`);
      slowest.push(Number(seconds));
    } finally {
      lenj("down", "--purge");
    }
  print("etcdctl check perf --load=m on a new lab: slowest request", median(slowest), "s");
}

/** The cluster of tests, open to kubectl, with the example deployed. Its nodes only pretend to run pods. */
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
  print("idle: memory of an in-process cluster (PSS)", memoryOf([child.pid]) / 1e6, "MB");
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
    while (((await client.get<appsv1.Deployment>(resources.deployments, about)).status?.availableReplicas ?? 0) < 3) {
      if (performance.now() - startedMs > availableMsMax) throw new Error(`${manifest} is not available after ${availableMsMax / 1_000} s`);
      await sleep(20);
    }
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

function run(command: string, args: readonly string[], environment: NodeJS.ProcessEnv = {}): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    encoding: "utf8",
    env: { ...process.env, ...environment, LENJ_PULL_THROUGH: "off" },
  });
  if (status !== 0) throw new Error(`${command} ${args.join(" ")} failed: ${error?.message ?? stderr}`);
  return stdout;
}

function print(name: string, value: number, unit: string): void {
  note(name, { ours: value, unit });
  console.log(`${name.padEnd(78)} ${value.toPrecision(3).padStart(8)} ${unit}`);
}
