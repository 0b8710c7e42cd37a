// `npm run bench -- experiments`: the time that Lenj adds to an experiment, and between the attempts of an exploration.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { lenjPath } from "@lenj/base/installation";
import { intFlag, stringFlag } from "@lenj/component-base";
import { BenchLab, run } from "../lab/bench-lab.js";
import { ownProgram, requirePrograms } from "../programs.js";
import { missing, readFlags } from "../read-flags.js";
import { print, type Rounds } from "../rows.js";
import { inScratchFolder } from "../scratch.js";

const flags = {
  rounds: intFlag("Number of measurements of each row", 3),
  lenj: stringFlag("The lenj command to measure; default: this checkout's"),
} as const;

const manifests = ["deployment", "service"].map((name) => lenjPath(`examples/${name}.yaml`));
const experimentWith = (fault: object): object => ({
  name: "bench",
  duration: "2s",
  manifests,
  load: { requests: [{ service: "web" }] },
  faults: [{ at: "1s", ...fault }],
});
const pause = { pause: "store/follower", for: "500ms" };

export async function benchExperiments(argv: readonly string[]): Promise<void> {
  const { rounds, lenj } = readFlags("experiments", flags, argv, (values) => missing("lenj", values.lenj));
  requirePrograms({ kubectl: "kubernetes-client" });
  await inScratchFolder(async (folder) => {
    const lab = new BenchLab(lenj || ownProgram("cli"), `${folder}/lab`);
    const save = (fault: object): string => {
      writeFileSync(`${folder}/experiment.yaml`, JSON.stringify(experimentWith(fault)));
      return `${folder}/experiment.yaml`;
    };
    const kubectl = (...args: string[]): string => run("kubectl", [`--kubeconfig=${lab.kubeconfig}`, ...args]);
    const repeat = (file: string): Rounds => Array.from({ length: rounds }, () => [measureRun(lab, file)]);
    await lab.use(async () => {
      print("the next attempt begins", "s", await measureAttempts(lab, save(pause), rounds));
      // From here on, no run has to wait for the workload's own start.
      kubectl("apply", ...manifests.map((file) => `--filename=${file}`));
      kubectl("rollout", "status", "deployment/web");
      print("the next attempt begins, with pods in the snapshot", "s", await measureAttempts(lab, save(pause), rounds));
      print("an experiment beyond its duration and recovery", "s", repeat(save(pause)));
      print(
        "an experiment beyond its duration and recovery, with a new pod",
        "s",
        repeat(save({ kill: { pods: "app=web" }, delete: true })),
      );
    });
  });
}

function measureRun(lab: BenchLab, file: string): number {
  const startedMs = performance.now();
  lab.lenj("experiment", "run", file, "--report", `${file}.json`);
  const tookMs = performance.now() - startedMs;
  const { durationMs, healedAfterMs } = JSON.parse(readFileSync(`${file}.json`, "utf8")) as { durationMs: number; healedAfterMs: number };
  return (tookMs - durationMs - healedAfterMs) / 1_000;
}

/** From the verdict of one attempt until the next has found its lab healthy, and prints its name. */
async function measureAttempts({ program, state }: BenchLab, file: string, count: number): Promise<Rounds> {
  const child = spawn(process.execPath, [program, "--state", state, "experiment", "explore", file], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const closed = once(child, "close");
  const rounds: number[][] = [];
  let judgedMs: number | undefined;
  for await (const line of createInterface(child.stdout)) {
    if (line.startsWith("Seed ")) judgedMs = performance.now();
    if (judgedMs === undefined || !line.startsWith("  bench: ")) continue;
    if (rounds.push([(performance.now() - judgedMs) / 1_000]) === count) child.kill("SIGINT");
  }
  await closed;
  if (rounds.length < count) throw new Error(`The exploration ended early, with exit code ${child.exitCode}`);
  return rounds;
}
