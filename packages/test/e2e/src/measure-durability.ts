// `npm run test:durability -- [--runs 10] [--seed 1] [--keep-cache] [--reports DIRECTORY] [GROUP|STORE...]`:
// prints how often a power cut raises an alarm for each store of the suite, and the output of runs with an unexpected result.
//
// Each store keeps its volume from run to run, unless it has not recovered.
// `--keep-cache` is the control: it shows which alarms a mere kill raises too.
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { groupBy } from "@lenj/base";
import { alarms, isUnhealthy, type Result, resultOf } from "./durability-result.js";
import { batchOf, builtImages, groups, type Store, writeExperiment } from "./durability-suite.js";
import { directoryForLab, Lab, lenjProgram, run } from "./lab.js";

const inconclusiveShareMax = 0.05;
const patiently = { timeoutMs: 600_000 };
const say = (text: string): boolean => process.stdout.write(`${text}\n`);
const options = {
  runs: { type: "string", default: "10" },
  seed: { type: "string", default: "1" },
  "keep-cache": { type: "boolean", default: false },
  reports: { type: "string" },
} as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const selected = Object.entries(groups).flatMap(([group, { stores }]) =>
  stores.filter(({ name }) => positionals.length === 0 || positionals.some((part) => part === group || name.includes(part))),
);
const runs: { store: Store; result: Result }[] = [];
const mustAlarm = (store: Store): boolean => !store.isDurable && !values["keep-cache"];
const isAlarm = (result: Result): boolean => alarms.some((alarm) => alarm === result);
Object.assign(process.env, { LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" });
const scratch = directoryForLab("durability");

async function runOnce(lab: Lab, stores: readonly Store[], seed: number): Promise<void> {
  await lab.must(["apply", "-f", `${scratch}/stores.yaml`]);
  await lab.must(["rollout", "status", "statefulset"], patiently);
  const file = `${stores[0]?.name}-${seed}.json`;
  const [path, startMs] = [`${scratch}/${file}`, performance.now()];
  const [program = "", ...args] = [...lab.prefix, process.execPath, lenjProgram, "--state", lab.state, "experiment", "run"];
  const { stdout, stderr } = await run(program, [...args, `${scratch}/experiment.yaml`, `--seed=${seed}`, `--report=${path}`], patiently);
  const report = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
  if (values.reports !== undefined && existsSync(path)) cpSync(path, `${values.reports}/${file}`);
  const results = stores.map((store) => ({ store, result: resultOf(store.name, report) }));
  runs.push(...results);
  say(`--- seed ${seed}, ${Math.round((performance.now() - startMs) / 1_000)} s`);
  for (const [result, some] of groupBy(results, (one) => one.result))
    say(`--- ${result}: ${some.map(({ store }) => store.name).join(", ")}`);
  if (results.some(({ store, result }) => result !== (mustAlarm(store) ? "lost writes" : "no alarm"))) say(stdout + stderr);
  for (const { store, result } of results) {
    if (result !== "ERROR" && !isUnhealthy(store.name, report)) continue;
    say((await lab.kubectl(["logs", "--prefix", "--tail=20", "-l", `name=${store.name}`])).stdout);
    await lab.must(["delete", "statefulset,pvc", "-l", `name=${store.name}`]);
  }
}

async function measure(lab: Lab, stores: readonly Store[]): Promise<void> {
  for (const image of builtImages.filter((one) => stores.some((store) => store.image === one))) {
    const { code, stderr } = await run("sh", ["-c", 'sh examples/chaos/image.sh "$0" > "$1"', image, `${scratch}/image.tar`]);
    if (code !== 0) throw new Error(`Cannot build the image ${image}: ${stderr}`);
    await lab.mustLenj("image", "load", `${scratch}/image.tar`);
  }
  writeExperiment(scratch, stores, values["keep-cache"]);
  for (let count = 0; count < Number(values.runs); count++) await runOnce(lab, stores, Number(values.seed) + count);
}

try {
  for (const stores of groupBy(selected, batchOf).values()) {
    const lab = await Lab.own("--compact", "--volatile-volumes", "--nodes", String(stores[0]?.replicas ?? 1));
    try {
      await measure(lab, stores);
    } finally {
      await lab.down();
    }
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

say("| Store | Durable | Results |\n| --- | --- | --- |");
for (const [{ name, isDurable }, own] of groupBy(runs, ({ store }) => store)) {
  const counts = [...groupBy(own, ({ result }) => result)].map(([result, { length }]) => `${length} ${result}`);
  say(`| ${name} | ${isDurable ? "yes" : "no"} | ${counts.join(", ")} |`);
}
process.exitCode = runs.length > 0 ? 0 : 1;
for (const [group, { aim, stores }] of Object.entries(groups)) {
  const own = runs.filter(({ store }) => stores.includes(store));
  const lossy = own.filter(({ store }) => mustAlarm(store));
  const caught = lossy.filter(({ result }) => isAlarm(result)).length;
  const wrong = own.filter(({ result }) => isAlarm(result)).length - caught;
  const undecided = own.filter(({ result }) => result === "INCONCLUSIVE" || result === "ERROR").length;
  if (own.length > 0)
    say(
      `${group}: ${wrong} false alarms in ${own.length - lossy.length} runs, ${caught} of ${lossy.length} caught, ${undecided} undecided`,
    );
  if (wrong > 0 || caught < aim * lossy.length || undecided > inconclusiveShareMax * own.length) process.exitCode = 1;
}
