// The contract of the namespaces and Compose backends: every shipped example and experiment ends alike on both. They run side by side.
// @jest-quiet: the experiments' verdicts depend on their timeouts.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type ComposeLab, startComposeLab } from "./compose-engine.js";
import { rolloutCommands, rows, says } from "./example-rows.js";
import { describeLab, eventually, Lab, repository } from "./lab.js";
import { Reader } from "./reader.js";

interface Entry {
  readonly code?: string;
  readonly subject: string;
  readonly text: string;
  readonly isFault: boolean;
}

interface Run {
  readonly result: string;
  readonly faults: readonly string[];
  readonly events: readonly string[];
}

/** What the faults of each experiment must cause, besides the exits and starts of the processes that they name. */
const reactions: Readonly<Record<string, readonly string[]>> = {
  "chance.yaml": ["store-leader-elected store"],
  "leader-lost.yaml": ["store-leader-elected store", "process-stopped store"],
  "node-power.yaml": ["node-not-ready node-2", "node-ready node-2", "process-started node-2/kubelet"],
  "slow-disk.yaml": ["process-exited store"],
  "split-network.yaml": ["store-leader-elected store", "node-not-ready node-2", "node-ready node-2"],
};

const readers: Record<string, Reader> = {};

/** Waits for both, so that no command outlives its test. */
async function onBoth<T>(use: (reader: Reader) => Promise<T>, isInTurn = false): Promise<Record<string, T | { error: string }>> {
  const results = [];
  for (const [name, reader] of Object.entries(readers)) {
    results.push(
      use(reader).then(
        (result) => [name, result],
        (error: unknown) => [name, { error: String(error) }],
      ),
    );
    if (isInTurn) await Promise.all(results);
  }
  return Object.fromEntries(await Promise.all(results));
}

const alike = <T>(result: T): Record<string, T> => ({ namespaces: result, compose: result });

function tryUntil(reader: Reader, command: string, isRight: (said: string) => boolean = () => true): Promise<boolean> {
  const { ports } = JSON.parse(readFileSync(`${reader.lab.state}/lab.json`, "utf8")) as { ports: { ingress: [number, number] } };
  const given = { "NODE-IP": "10.200.1.2", 9080: ports.ingress[0] };
  return eventually(command, async () => isRight(await reader.type(command, given)), 150_000);
}

/** Elections decide which store member a fault hits. */
const roleOf = (subject: string): string => subject.replace(/^store-\d+$/, "store");

/** Whether a probe catches a slow API or an election is up to chance, so those events count only where `required` names them. */
async function runExperiment(reader: Reader, file: string, required: readonly string[] = []): Promise<Run & { output: string }> {
  const output = await reader.type(`rm -f report.json; lenj experiment run ${file} --seed 7 --report report.json || test -e report.json`);
  const { result, timeline } = JSON.parse(readFileSync(`${reader.folder}/report.json`, "utf8")) as { result: string; timeline: Entry[] };
  const faults = timeline
    .filter(({ isFault }) => isFault)
    .map(({ subject, text }) => `${roleOf(subject)} ${text.split(/[;(]/)[0]?.trim()}`);
  const all = timeline.map(({ code, subject }) => `${code} ${roleOf(subject)}`);
  // A kubelet reports a killed runtime only if it happens to check before the restart.
  const certain = faults.some((fault) => fault.includes("/runtime")) ? /^process-/ : /^(process|node)-/;
  const events = [...new Set(all)].filter((event) => certain.test(event) || required.includes(event)).sort();
  return { result, faults: faults.sort(), events, output };
}

describeLab("the namespaces and Compose backends", () => {
  let [namespaces, compose]: [Lab | undefined, ComposeLab | undefined] = [undefined, undefined];

  beforeAll(async () => {
    const starts = [
      Lab.own("--nodes", "2").then((lab) => (namespaces = lab)),
      startComposeLab().then((started) => (compose = started).lab),
    ];
    await Promise.allSettled(starts);
    for (const [position, lab] of (await Promise.all(starts)).entries()) {
      const reader = new Reader(lab, lab.prefix);
      readers[position === 0 ? "namespaces" : "compose"] = reader;
      await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    }
  }, 600_000);

  afterAll(async () => {
    await onBoth((reader) => reader.close());
    await Promise.all([namespaces?.down(), compose?.close()]);
  }, 180_000);

  // First, because the examples leave a load behind.
  it.each(readdirSync(`${repository}examples/experiments`))(
    "experiments/%s",
    async (name) => {
      const required = reactions[name] ?? [];
      // Two API servers that start at once under load saturate two slow CPUs, and then no request is proven to be answered.
      const isInTurn = readFileSync(`${repository}examples/experiments/${name}`, "utf8").includes("restart: apiserver");
      const runs = await onBoth((reader) => runExperiment(reader, `examples/experiments/${name}`, required), isInTurn);
      expect(runs).toMatchObject(alike({ output: expect.stringContaining("PASSED"), events: expect.arrayContaining([...required]) }));
      expect({ ...runs["compose"], output: "" }).toEqual({ ...runs["namespaces"], output: "" });
    },
    400_000,
  );

  it("node-power.yaml does not pass unless the node was seen as lost", async () => {
    const shipped = readFileSync(`${repository}examples/experiments/node-power.yaml`, "utf8");
    const brief = shipped
      .replace(/duration: .*/, "duration: 3s")
      .replace(/at: .*/, "at: 0s")
      .replace(/for: \d+s/, "for: 1s");
    const runs = await onBoth((reader) => {
      writeFileSync(`${reader.folder}/brief.yaml`, brief.replaceAll("../", "examples/").replace(/failedRequests: .*/, ""));
      return runExperiment(reader, "brief.yaml");
    });
    // Two labs that restart a node at once can saturate the host. Then the bound is undecided, and the report must blame blind time.
    const verdict = /BROKEN: .*node-2 counts as gone.*FAILED|UNPROVEN: [^\n]*node-2 counts as gone is 0% [^\n]*blind time.*INCONCLUSIVE/s;
    expect(runs).toMatchObject(alike({ output: expect.stringMatching(verdict) }));
  }, 400_000);

  it.each(rows.map((row) => [row.files.join(", "), row] as const))(
    "%s",
    async (_, { files, commands, expected }) => {
      expect([commands.length > 0, expected.length > 0]).toEqual([true, true]);
      const results = await onBoth(async (reader) => {
        for (const name of files) await tryUntil(reader, `kubectl apply -f examples/${name}`);
        for (const command of commands.slice(0, -1)) await tryUntil(reader, command);
        return await tryUntil(reader, commands.at(-1) ?? "", (said) => expected.every((text) => says(said, text)));
      });
      expect(results).toEqual(alike(true));
    },
    400_000,
  );

  it("a new version, and back", async () => {
    expect(rolloutCommands).toHaveLength(3);
    const results = await onBoth(async (reader) => {
      for (const command of rolloutCommands) await reader.type(command);
      return await tryUntil(reader, "kubectl get deployment web -o wide", (said) => said.includes("lenj.local/web:1"));
    });
    expect(results).toEqual(alike(true));
  }, 240_000);
}, ["docker", "compose", "curl", "strace", "procps"]);
