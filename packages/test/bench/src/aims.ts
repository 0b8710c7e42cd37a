// What is aimed at, and what came out: the table at the end of `npm run bench`.
//
// Owns:  what the parts of this run have measured.

/** Ours, and that of the peer where there is one. */
export interface Outcome {
  readonly ours: number;
  readonly theirs?: number;
  readonly ratio?: number;
  readonly unit: string;
}

interface Aim {
  /** As the parts print it. Sizes may differ from run to run. */
  readonly row: RegExp;
  /** Of the ratio to the peer, or of our own figure. */
  readonly of: "ratio" | "figure";
  readonly atMost?: number;
  readonly atLeast?: number;
}

const aims: readonly Aim[] = [
  { row: /^(start a lab|the first application is available)$/, of: "ratio", atMost: 0.25 },
  { row: /^(\d+ pods are available|their rollout)$/, of: "ratio", atMost: 0.167 },
  { row: /^delete the namespace$/, of: "ratio", atMost: 0.1 },
  { row: /^20 calls of kubectl exec: beyond/, of: "ratio", atMost: 0.333 },
  {
    row: /^(install |remove the |kubectl (logs|cp) |port-forward |load an image |an operator's |the suite)[^:]*$/,
    of: "ratio",
    atMost: 0.333,
  },
  { row: /^15 s of an idle lab: CPU time$/, of: "ratio", atMost: 0.5 },
  { row: /^an experiment beyond its duration/, of: "figure", atMost: 10 },
  { row: /^the next attempt begins/, of: "figure", atMost: 3 },
  { row: /^Go client: put, 1 client(, cold)?$/, of: "ratio", atLeast: 1.1 },
  { row: /^Go client: put, 64 clients(, cold)?$/, of: "ratio", atLeast: 1.5 },
  { row: /^Go client: put, 1,000 clients(, cold)?$/, of: "ratio", atLeast: 2 },
  { row: /^Go client: update txn, 64 clients(, cold)?$/, of: "ratio", atLeast: 1.5 },
  { row: /^Go client: linearizable range, 64 clients(, cold)?$/, of: "ratio", atLeast: 1.8 },
  { row: /^a write to the last of \d+ watchers, p50$/, of: "ratio", atMost: 0.5 },
  { row: /^memory of three members after the Go client, resident$/, of: "ratio", atMost: 1.3 },
  { row: /^memory of three members at \d{7,} keys, resident$/, of: "ratio", atMost: 1 },
  { row: /^restart with \d{7,} keys: first linearizable read$/, of: "ratio", atMost: 0.8 },
  { row: /^one deletion of \d+ keys: maximum latency/, of: "figure", atMost: 50 },
  { row: /^slowest write that reached a follower .*, max/, of: "figure", atMost: 1_000 },
  { row: /^create(, 3 KB| a pod), (cold|warm)$/, of: "ratio", atLeast: 1.5 },
  { row: /^get, 3 KB, (cold|warm)$/, of: "ratio", atLeast: 2.5 },
  { row: /^list \d+ pods under writes, (cold|warm)$/, of: "ratio", atLeast: 1.5 },
  { row: /^list \d+ pods under writes, no gzip or decoding, (cold|warm)$/, of: "ratio", atLeast: 4 },
  { row: /^last of \d+ watchers has a write, (cold|warm)$/, of: "ratio", atMost: 0.7 },
  { row: /^memory of the api-server after that$/, of: "ratio", atMost: 0.6 },
  { row: /^pods a second, /, of: "ratio", atLeast: 2 },
  { row: /^\d+ Deployments .*: (time|writes)$/, of: "ratio", atMost: 1 },
  { row: /^\d+ objects: (time|memory after the first step)$/, of: "ratio", atMost: 1 },
  { row: /^longest wait: /, of: "figure", atMost: 50 },
  { row: /^\d+ pods Ready, on lenj$/, of: "figure", atMost: 4 },
  { row: /^\d+ pods gone, on lenj$/, of: "figure", atMost: 3 },
  { row: /^CPU time of .* for (a pod|one more container), on lenj$/, of: "figure", atMost: 20 },
  { row: /^image of \d+ MB on \d+ nodes: time$/, of: "ratio", atMost: 1 },
  { row: /^its rebuild with one small layer changed: time$/, of: "figure", atMost: 2 },
  { row: /^its rebuild with one small layer changed: unpacked, relative to that layer$/, of: "figure", atMost: 1.1 },
  { row: /^all Services work after a start$/, of: "ratio", atMost: 1 },
  { row: /^a changed endpoint is in the kernel$/, of: "figure", atMost: 20 },
  { row: /^lenj up, the first time$/, of: "ratio", atMost: 0.6 },
  { row: /^lenj up, with state$/, of: "ratio", atMost: 0.45 },
  { row: /^lenj up, with state, 30 nodes$/, of: "figure", atMost: 15 },
  { row: /^idle: share of one CPU$/, of: "ratio", atMost: 0.5 },
  { row: /^idle: memory \(PSS\)$/, of: "figure", atMost: 350 },
  { row: /^soak.*: memory in its last third/, of: "figure", atMost: 1.05 },
  { row: /^idle: memory of an in-process cluster/, of: "figure", atMost: 150 },
  { row: /^examples\/deployment.yaml created until/, of: "figure", atMost: 2 },
  { row: /^npm start, from a fresh clone/, of: "figure", atMost: 25 },
];

let outcomes = new Map<string, Outcome>();

/** What a part has measured under this name. */
export function note(name: string, outcome: Outcome): void {
  outcomes.set(name, outcome);
}

/** What `run` measures, apart from the rest: sizes that have no aims. */
export async function measureAside(run: () => Promise<void>): Promise<ReadonlyMap<string, Outcome>> {
  const rest = outcomes;
  outcomes = new Map();
  try {
    await run();
    return outcomes;
  } finally {
    outcomes = rest;
  }
}

/** Every row with an aim that was measured, in the order of the aims. */
export function describeAims(measured: ReadonlyMap<string, Outcome> = outcomes): string[] {
  const lines = [line("work", "lenj", "peer", "ratio", "aim", "")];
  for (const aim of aims) for (const [name, outcome] of measured) if (aim.row.test(name)) lines.push(lineOf(name, outcome, aim));
  return lines;
}

function lineOf(name: string, { ours, theirs, ratio = ours / (theirs ?? Number.NaN), unit }: Outcome, aim: Aim): string {
  const { atMost = Number.POSITIVE_INFINITY, atLeast = Number.NEGATIVE_INFINITY } = aim;
  const value = aim.of === "ratio" ? ratio : ours;
  const bound = aim.atMost === undefined ? `>= ${aim.atLeast}` : `<= ${aim.atMost}`;
  const verdict = Number.isNaN(value) ? "no peer" : value <= atMost && value >= atLeast ? "met" : "missed";
  return line(
    name,
    `${short(ours)} ${unit}`,
    theirs === undefined || Number.isNaN(theirs) ? "" : short(theirs),
    Number.isNaN(ratio) ? "" : ratio.toFixed(2),
    aim.of === "ratio" ? `${bound} times` : `${bound} ${unit}`,
    verdict,
  );
}

export const short = (value: number): string => (value >= 100 ? value.toFixed(0) : value.toPrecision(3));

function line(work: string, ...cells: readonly string[]): string {
  return `${work.padEnd(78)}${cells.map((cell) => cell.padStart(14)).join("")}`.trimEnd();
}
