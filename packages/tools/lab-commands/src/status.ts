// `lenj status`: what runs, who leads, which nodes are Ready.
import { describeLink, findProblems, formatFailingReconciles, formatProblem, isReady, type LabStatus, type ProcessStatus } from "@lenj/lab";
import type { LabContext } from "./context.js";
import { formatTable } from "./table.js";

const watchMs = 1_000;

export interface StatusOptions {
  readonly output: string;
  readonly watch: boolean;
}

export async function showStatus(context: LabContext, read: () => Promise<LabStatus>, options: StatusOptions): Promise<void> {
  const format = async (): Promise<string> => {
    const found = await read();
    if (!options.watch && !isReady(found)) context.fail();
    return options.output === "json" ? `${JSON.stringify(found, null, 2)}\n` : formatStatus(found);
  };
  context.stdout(await format());
  for (let last = ""; options.watch;) {
    await context.sleep(watchMs);
    const now = await format();
    // On a terminal in place of the last one; elsewhere each that is different, one below the other.
    if (now !== last) context.stdout(context.isTerminal ? `\x1b[H\x1b[J${now}` : `\n${now}`);
    last = now;
  }
}

const storeHeader = ["STORE", "ROLE", "TERM", "COMMIT", "APPLIED", "LAG", "INFLIGHT", "DB SIZE", "FSYNC P99", "ALARMS"];

function storeCells(store: NonNullable<ProcessStatus["store"]>): string[] {
  const { role, hasLeader, term, commit, applied, lag, inflight, dbSizeBytes, fsyncP99Ms, alarms } = store;
  return [
    hasLeader ? role : `${role} (no leader)`,
    ...[term, commit, applied, lag, inflight].map(String),
    `${(dbSizeBytes / 1_000_000).toFixed(1)} MB`,
    fsyncP99Ms === null ? "-" : `${fsyncP99Ms} ms`,
    alarms.length === 0 ? "-" : alarms.join(","),
  ];
}

/** The status as aligned columns. */
function formatStatus(found: LabStatus): string {
  const processes = found.processes.map(({ name, state, pid, restarts, role, lastExit }) => [
    name,
    state,
    pid === null ? "-" : String(pid),
    String(restarts),
    role ?? "",
    shorten(lastExit ?? ""),
  ]);
  const stores = found.processes.flatMap(({ name, store }) => (store === undefined ? [] : [[name, ...storeCells(store)]]));
  const nodes = found.nodes.map(({ name, power, ready, address }) => [
    name,
    power,
    !found.apiAnswers ? "Unknown" : ready ? "Ready" : "NotReady",
    address,
  ]);
  const cuts = found.cuts.map(([a, b, isOneWay]) => [a, isOneWay === undefined ? b : `${b} (one way)`]);
  const links = found.links.map(({ host, ...quality }) => [host, describeLink(quality)]);
  const hardships = (found.hardships ?? []).map((hardship) => [...hardship]);
  const problems = findProblems(found);
  const isStuck = problems.some(({ code }) => ["store-quorum-lost", "store-no-space", "store-alarm"].includes(code));
  const verdict = found.phase === "starting" && !isStuck ? "The lab is still starting.\n" : "The lab is not ready.\n";
  return [
    formatTable(["PROCESS", "STATE", "PID", "RESTARTS", "ROLE", "LAST EXIT"], processes),
    ...(stores.length === 0 ? [] : [formatTable(storeHeader, stores)]),
    formatTable(["NODE", "POWER", "STATUS", "ADDRESS"], nodes),
    ...(cuts.length === 0 ? [] : [formatTable(["PARTITIONED", "FROM"], cuts)]),
    ...(links.length === 0 ? [] : [formatTable(["HOST", "LINK"], links)]),
    ...(hardships.length === 0 ? [] : [formatTable(["TARGET", "FAULT"], hardships)]),
    ...formatFailingReconciles(found),
    ...(problems.length === 0 ? [] : [`Unhealthy:\n${problems.map((problem) => `  ${formatProblem(problem)}\n`).join("")}`]),
    ...(isReady(found) ? [] : [verdict]),
  ].join("\n");
}

/** A table is for one look; `lenj status -o json` and `lenj events` have the whole text. */
const shorten = (text: string): string => (text.length <= 60 ? text : `${text.slice(0, 57)}...`);
