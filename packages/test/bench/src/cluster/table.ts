// `npm run bench:cluster`: our scheduler and controller-manager beside upstream's, on the same store and api-server of ours.

import { intFlag, stringFlag } from "@lenj/component-base";
import { note } from "../aims.js";
import { ownProgram } from "../programs.js";
import { missing, namesFlag, readFlags } from "../read-flags.js";
import { compare, printColumns } from "../rows.js";
import { inScratchFolder } from "../scratch.js";
import { closeAllSessions } from "../sessions.js";
import { ControlPlane, type Program } from "./control-plane.js";
import { ManagerMeter, measureCollection, measureRollouts, rolloutControllers, type Step, startNodes } from "./rollouts.js";
import { createNodes, measureScheduling } from "./scheduling.js";
import { workloads } from "./workloads.js";

/** What controller-managers do; the rest is for schedulers. */
const managerParts = ["rollouts", "collection"];
const parts = [...Object.keys(workloads), ...managerParts];
const flags = {
  upstream: stringFlag("Directory with kube-scheduler and kube-controller-manager; without it only Lenj is measured"),
  "upstream-qps": intFlag("QPS and burst limit of the upstream components; 0 keeps their defaults", 5_000),
  only: namesFlag("Parts to run", parts),
  sides: namesFlag("Implementations to run (default: both if --upstream is set)", ["lenj", "upstream"], []),
  nodes: intFlag("Nodes that pods are scheduled on", 1_000),
  pods: intFlag("Number of pending pods", 2_000),
  rounds: intFlag("Number of measurements of each workload", 2),
  deployments: intFlag("Deployments of 5 pods that are created, rolled and deleted", 1_000),
  objects: intFlag("Number of objects for the garbage collection and startup measurements", 50_000),
} as const;

export async function benchCluster(argv: readonly string[]): Promise<void> {
  const values = readFlags("cluster", flags, argv, ({ only, sides, upstream }) => {
    if (upstream === "") return sides.includes("upstream") ? ["--sides upstream requires --upstream"] : [];
    const binaries = new Set(only.map((name) => (managerParts.includes(name) ? "kube-controller-manager" : "kube-scheduler")));
    return [...binaries].flatMap((binary) => missing("upstream", `${upstream}/${binary}`));
  });
  const wanted = values.only;
  await inScratchFolder(async (folder) => {
    const [scheduler = "", manager = ""] =
      values.upstream === "" ? [] : ["kube-scheduler", "kube-controller-manager"].map((name) => `${values.upstream}/${name}`);
    const { upstreamQps: qps } = values;
    const limits = qps === 0 ? [] : [`--kube-api-qps=${qps}`, `--kube-api-burst=${qps}`];
    if (values.upstream !== "") console.log(describeLimits(qps));
    const chosen = wanted.filter((name) => !managerParts.includes(name));
    if (chosen.length > 0)
      await benchScheduling(await ControlPlane.start(`${folder}/scheduling`), chosen, { ...values, scheduler, limits });
    await closeAllSessions();
    for (const part of managerParts.filter((name) => wanted.includes(name)))
      await benchManager(folder, part, { ...values, manager, limits });
  });
}

const isWanted =
  (sides: readonly string[]) =>
  ({ name }: Program): boolean =>
    sides.length === 0 || sides.includes(name);

interface SchedulingValues {
  readonly sides: readonly string[];
  readonly nodes: number;
  readonly pods: number;
  readonly rounds: number;
  readonly scheduler: string;
  readonly limits: readonly string[];
}

/** Upstream's clients hold back; ours send what they have. */
function describeLimits(qps: number): string {
  const own = "50 requests a second (scheduler) and 20 (controller-manager)";
  return `The upstream components are limited to ${qps === 0 ? own : `${qps} requests a second instead of their defaults, ${own}`}; Lenj's have no limit`;
}

async function benchScheduling(
  plane: ControlPlane,
  names: readonly string[],
  { nodes, pods, rounds, scheduler, limits, sides: wanted }: SchedulingValues,
): Promise<void> {
  const sides: Program[] = [
    { name: "lenj", path: ownProgram("scheduler"), args: [] },
    ...(scheduler === "" ? [] : [{ name: "upstream", path: scheduler, args: limits }]),
  ].filter(isWanted(wanted));
  await createNodes(plane, nodes);
  console.log(`${nodes} nodes, ${pods} pods, ${rounds} alternating rounds; CPU time is per pod`);
  printColumns("", ["pods/s", "scheduler ms", "api-server ms", "store ms", "scheduler MB", "left"]);
  for (const name of names) {
    const rates = new Map(["lenj", "upstream"].map((side) => [side, [] as number[]]));
    for (let round = 0; round < rounds; round++)
      // Whoever comes first pays for what the server still has to learn: the order turns round.
      for (const side of round % 2 === 0 ? sides : [...sides].reverse()) {
        const workload = workloads[name]?.(nodes, pods);
        if (workload === undefined) continue;
        const { podsPerSecond, left, cpuMs, schedulerBytes } = await measureScheduling(plane, side, workload);
        rates.get(side.name)?.push(podsPerSecond);
        printColumns(`${name}, ${side.name}`, [
          podsPerSecond,
          cpuMs.scheduler,
          cpuMs.apiserver,
          cpuMs.store,
          schedulerBytes / 1e6,
          `${left}`,
        ]);
      }
    const pairs = (rates.get("lenj") ?? []).map((ours, round) => [ours, rates.get("upstream")?.[round] ?? Number.NaN]);
    note(`pods a second, ${name}`, { ...compare(pairs), unit: "/s" });
  }
}

async function benchManager(
  folder: string,
  part: string,
  values: { deployments: number; objects: number; manager: string; limits: readonly string[]; sides: readonly string[] },
): Promise<void> {
  const controllers = `--controllers=${rolloutControllers.join(",")}`;
  const sides: Program[] = [
    { name: "lenj", path: ownProgram("controller-manager"), args: [controllers, "--secure-port=0"] },
    ...(values.manager === ""
      ? []
      : [{ name: "upstream", path: values.manager, args: [controllers, "--secure-port=0", ...values.limits] }]),
  ].filter(isWanted(values.sides));
  const isRollouts = part === "rollouts";
  const work = isRollouts ? `${values.deployments} Deployments of 5 pods on fake nodes` : `${values.objects} objects`;
  console.log(`\n${work}; writes include all clients`);
  const steps = new Map(sides.map(({ name }) => [name, [] as Step[]]));
  printColumns("", ["seconds", "writes", "manager CPU s", "manager MB"]);
  for (const side of sides) {
    const plane = await ControlPlane.start(`${folder}/${part}-${side.name}`);
    const meter = new ManagerMeter(plane, side, (step) => {
      printColumns(`${step.name}, ${side.name}`, [step.seconds, `${step.writes}`, step.cpuSeconds, step.residentBytes / 1e6]);
      steps.get(side.name)?.push(step);
    });
    if (isRollouts) await startNodes(plane, values);
    await (isRollouts ? measureRollouts : measureCollection)(meter, values);
    await plane.close();
  }
  noteSteps(work, steps);
}

function noteSteps(work: string, bySide: ReadonlyMap<string, readonly Step[]>): void {
  const noteSum = (what: string, unit: string, read: (step: Step, position: number) => number): void => {
    const sumOf = (side: string): number => bySide.get(side)?.reduce((sum, step, position) => sum + read(step, position), 0) ?? Number.NaN;
    note(`${work}: ${what}`, { ours: sumOf("lenj"), theirs: sumOf("upstream"), unit });
  };
  noteSum("time", "s", ({ seconds }) => seconds);
  noteSum("writes", "", ({ writes }) => writes);
  noteSum("memory after the first step", "MB", ({ residentBytes }, position) => (position === 0 ? residentBytes / 1e6 : 0));
}
