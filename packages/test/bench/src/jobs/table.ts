// `npm run bench -- jobs`: whole jobs on a default lab of the installed package, and on a lab of upstream's components, in turns.
import { chmodSync, chownSync, mkdirSync, rmSync } from "node:fs";
import { cpus } from "node:os";
import { resolve } from "node:path";
import { getOrInsert } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { floatFlag, intFlag, stringFlag } from "@lenj/component-base";
import { run } from "../lab/bench-lab.js";
import { requirePrograms } from "../programs.js";
import { missing, namesFlag, readFlags } from "../read-flags.js";
import { print } from "../rows.js";
import { inScratchFolder } from "../scratch.js";
import { groups, type Job } from "./jobs.js";
import { runOn, type Side } from "./side.js";

const flags = {
  only: namesFlag("Groups of jobs to run", Object.keys(groups)),
  rounds: intFlag("Number of measurements of each row", 3),
  scale: floatFlag("Factor for the sizes", 1),
  suite: stringFlag("One more job: a shell command that uses KUBECONFIG, such as an operator's e2e suite"),
  user: stringFlag("As root: the user who runs Lenj's side", process.env["SUDO_USER"] ?? "nobody"),
  lenj: stringFlag("The lenj command to measure; default: this checkout, packed and installed"),
  upstream: stringFlag("Directory for `lenj up --upstream`, which needs root; without it only Lenj is measured"),
} as const;

type Note = (row: string, figure: number) => void;

export async function benchJobs(argv: readonly string[]): Promise<void> {
  const values = readFlags("jobs", flags, argv, ({ lenj, upstream }) => [...missing("lenj", lenj), ...missing("upstream", upstream)]);
  requirePrograms({ kubectl: "kubernetes-client", curl: "curl", ...(values.only.includes("chart") && { helm: "helm" }) });
  const id = (flag: string): number => Number(run("id", [flag, values.user]));
  const user = process.getuid?.() === 0 ? { uid: id("-u"), gid: id("-g") } : undefined;
  await inScratchFolder(async (folder, signal) => {
    chmodSync(folder, 0o755);
    const program = values.lenj === "" ? install(`${folder}/package`, user) : resolve(values.lenj);
    // Otherwise `kubectl logs` gets only the last 10 MB.
    const ours: Side = {
      program,
      signal,
      user,
      home: `${folder}/lenj`,
      cache: `${folder}/lenj-cache`,
      flags: ["--component-arg=kubelet:--container-log-max-size=10Gi"],
    };
    const theirs = {
      ...ours,
      user: undefined,
      home: `${folder}/upstream`,
      cache: `${folder}/upstream-cache`,
      flags: [...ours.flags, `--upstream=${resolve(values.upstream)}`],
    };
    const sides = [...(values.upstream === "" ? [ours] : [ours, theirs]).entries()];
    console.log(
      `Labs of three nodes on ${cpus().length} CPUs (${cpus()[0]?.model}), Node.js ${process.version}; medians of ${values.rounds}.`,
    );
    console.log("Rows with a peer are Lenj/upstream=ratio. CPU time is that of the whole host.\n");
    const printed = new Set<string>();
    const compareSides = async (jobs: readonly Job[]): Promise<void> => {
      const rows = new Map<string, number[][]>();
      for (let round = 0; round < values.rounds; round++)
        for (const [at, side] of round % 2 === 0 ? sides : sides.toReversed())
          await measure(side, jobs, (row, figure) => {
            const rounds = getOrInsert(rows, row, () => []);
            rounds[round] = Object.assign(rounds[round] ?? [], { [at]: figure });
          });
      for (const [row, rounds] of rows) if (!printed.has(row)) print(row, "s", rounds);
      for (const row of rows.keys()) printed.add(row);
    };
    // A first start fills the installation's code cache and the user's cache.
    for (const [, side] of sides) await measure(side, [], () => {});
    for (const name of values.only) await compareSides((await groups[name]?.({ inputs: folder, scale: values.scale })) ?? []);
    if (values.suite !== "") await compareSides([{ name: "the suite", script: values.suite }]);
  });
}

/** Returns the command. Its user owns the files, as after their own `npm install`. */
function install(directory: string, user: Side["user"]): string {
  run(process.execPath, [lenjPath("scripts/dist/package.js"), directory, "lenj"]);
  run("sh", ["-c", 'npm install --prefix "$0" --silent --no-audit "$0"/*.tgz', directory]);
  if (user !== undefined) run("chown", ["-R", `${user.uid}:${user.gid}`, directory]);
  return `${directory}/node_modules/.bin/lenj`;
}

async function measure(side: Side, jobs: readonly Job[], note: Note): Promise<void> {
  for (const directory of [side.home, side.cache]) {
    mkdirSync(directory, { recursive: true });
    if (side.user !== undefined) chownSync(directory, side.user.uid, side.user.gid);
  }
  const start = { name: "start a lab", script: 'xargs -0 "$NODE" "$LENJ" up', input: side.flags.join("\0") };
  try {
    for (const job of [start, ...jobs]) await perform(side, job, note);
  } finally {
    await runOn({ ...side, signal: undefined }, "lenj down --purge");
    rmSync(side.home, { recursive: true, force: true });
  }
}

async function perform(side: Side, { name, before = "", script, input, floor }: Job, note: Note): Promise<void> {
  // No job waits for the writes of the last.
  await runOn(side, `${before}\nsync --file-system .`);
  const [startedMs, cpuBefore] = [performance.now(), hostCPUSeconds()];
  await runOn(side, script, input);
  const endedMs = performance.now();
  note(name, (endedMs - startedMs) / 1_000);
  note(`${name}: CPU time`, hostCPUSeconds() - cpuBefore);
  if (floor === undefined) return;
  await runOn(side, floor);
  note(`${name}: beyond the client and a local copy`, (endedMs - startedMs - (performance.now() - endedMs)) / 1_000);
}

const hostCPUSeconds = (): number => cpus().reduce((sum, { times: { user, nice, sys, irq } }) => sum + user + nice + sys + irq, 0) / 1_000;
