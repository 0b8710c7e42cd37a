import { parseArgs } from "node:util";
import { findBug, type Result, type SeededBug, type Simulation } from "./kernel/simulation.js";
import { Tally } from "./kernel/tally.js";
import { clusterSimulation, raftSimulation, storeSimulation } from "./simulations.js";

const usage = `usage: simulator [--seed N] [--seeds COUNT] [--cluster | --raft] [--trace] [--twice] [--bug NAME | --bugs]
  --seed N       first seed (default: taken from the clock, and printed)
  --seeds COUNT  number of consecutive seeds (default 1)
  --cluster      simulate api-servers, controllers, schedulers and nodes instead of the store
  --raft         simulate only the Raft core, with joint configurations and unusual settings
  --trace        print every event
  --twice        run each seed twice and compare the trace hashes
  --bug NAME     add a seeded bug
  --bugs         add each seeded bug in turn, and print which checker finds it after how many seeds (at most COUNT)
The exit status is 1 if a guarantee was violated or, with --bugs, a bug was not found. The printed seed replays the run.`;

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "1" },
    cluster: { type: "boolean", default: false },
    raft: { type: "boolean", default: false },
    trace: { type: "boolean", default: false },
    twice: { type: "boolean", default: false },
    bug: { type: "string" },
    bugs: { type: "boolean", default: false },
    // Deprecated aliases of --bug and --bugs.
    plant: { type: "string" },
    plants: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const first = values.seed === undefined ? Date.now() % 1_000_000_000 : Number(values.seed);
const count = Number(values.seeds);
const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(): Promise<number> {
  const findsBugs = values.bugs || values.plants;
  const simulation: Simulation = values.cluster ? clusterSimulation : values.raft && !findsBugs ? raftSimulation : storeSimulation;
  const name = values.bug ?? values.plant;
  const bug = simulation.bugs.find((one) => one.name === name);
  if (values.help || !Number.isSafeInteger(first) || !Number.isSafeInteger(count) || bug?.name !== name) {
    print(`${usage}\nBugs: ${simulation.bugs.map((one) => one.name).join(", ") || "none"}`);
    return values.help ? 0 : 2;
  }
  return (await (findsBugs ? findAllBugs(simulation) : runSeeds(simulation, bug))) === 0 ? 0 : 1;
}

/** Resolves with the number of bugs that were not found. */
async function findAllBugs(simulation: Simulation): Promise<number> {
  print("| bug | symptom | how it is seeded | found within, by |\n|---|---|---|---|");
  let missed = 0;
  for (const bug of simulation.bugs) {
    const found = await findBug(simulation, bug, first, count);
    if (found === undefined) missed += 1;
    print(
      `| ${bug.name} | ${bug.symptom} | ${bug.how} | ${found ? `${found.seeds} seeds, ${found.violation.split(":")[0]}` : "not found"} |`,
    );
  }
  return missed;
}

/** Resolves with the number of seeds that failed. */
async function runSeeds(simulation: Simulation, bug: SeededBug | undefined): Promise<number> {
  const command = ["npm run sim --", values.cluster && "--cluster", values.raft && "--raft", bug && `--bug ${bug.name}`]
    .filter(Boolean)
    .join(" ");
  let failures = 0;
  let undecided = 0;
  const faults = new Tally();
  const judged = new Tally();
  const startedMs = performance.now();
  for (let seed = first; seed < first + count; seed += 1) {
    if (count === 1) print(`seed ${seed} options ${JSON.stringify(simulation.optionsOf(seed))}`);
    const result = await simulation.run(seed, bug, values.trace ? (line) => process.stdout.write(line) : undefined);
    const again = values.twice ? await simulation.run(seed, bug) : result;
    const isRepeatable = again.traceHash === result.traceHash;
    if (result.linearizability === "undecided") undecided += 1;
    faults.add(result.faults);
    judged.add(result.judged);
    if (count === 1 || result.violation !== undefined || !isRepeatable) print(describe(result));
    if (count > 1 && result.violation !== undefined) print(`Run it again: ${command} --seed ${seed}`);
    if (!isRepeatable) print(`seed ${seed} is not repeatable: ${result.traceHash} then ${again.traceHash}`);
    if (result.violation !== undefined || !isRepeatable) failures += 1;
  }
  if (count > 1) print(`Faults: ${String(faults)}`);
  if (count > 1 && String(judged) !== "") print(`Judged: ${String(judged)}`);
  const seconds = (performance.now() - startedMs) / 1000;
  print(
    `${count} seeds from ${first}: ${failures} failed, ${undecided} histories undecided, ${seconds.toFixed(1)} s, ${(count / seconds).toFixed(1)} seeds/s`,
  );
  return failures;
}

function describe({ seed, violation, story = [], ...rest }: Result): string {
  return [...story, `seed ${seed}: ${violation ?? "ok"} ${JSON.stringify(rest)}`].join("\n");
}

process.exitCode = await main();
