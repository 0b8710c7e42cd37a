// nftables tables that last as long as a fault.
//
// N1. Deleting a hook makes the kernel drop every queued packet of its namespace. So while a fault queues packets, tables are only emptied.
import { getOrInsert } from "@lenj/base";
import { run, tryRun } from "../../../../host/drivers/run.js";
import type { Undo } from "./undo.js";

let tableCount = 0;
/** By the command that enters the namespace. */
const queueing = new Map<string, { faults: number; readonly emptied: string[] }>();

/** `enter` comes from `RunningPod.enterNetwork`, or is empty for this process's network. */
export function runNft(enter: readonly string[], input: string): Promise<string> {
  const [program = "", ...args] = [...enter, "nft", "-f", "-"];
  return run(program, args, { input });
}

/** Resolves with the table's name once the kernel has committed it. */
export async function addTable(enter: readonly string[], family: "inet" | "ip" | "ip6", body: string, undo: Undo): Promise<string> {
  const name = `lenj-fault-${++tableCount}`;
  await runNft(enter, `table ${family} ${name} {\n${body}\n}\n`);
  undo.add(async () => {
    const { emptied } = queueing.get(enter.join()) ?? {};
    emptied?.push(`${family} ${name}`);
    await removeTables(enter, emptied === undefined ? "delete" : "flush", [`${family} ${name}`]);
  });
  return name;
}

/** N1. Call it before `addTable`. */
export function protectQueues(enter: readonly string[], undo: Undo): void {
  const state = getOrInsert(queueing, enter.join(), () => ({ faults: 0, emptied: [] }));
  state.faults++;
  undo.add(async () => {
    if (--state.faults > 0) return;
    queueing.delete(enter.join());
    await removeTables(enter, "delete", state.emptied).catch(() => {}); // They are empty.
  });
}

async function removeTables(enter: readonly string[], verb: "delete" | "flush", tables: readonly string[]): Promise<void> {
  await changeUnlessGone(enter, tables.map((table) => `add table ${table}\n${verb} table ${table}\n`).join(""));
}

/** A table ends with its namespace. */
export async function changeUnlessGone(enter: readonly string[], input: string): Promise<void> {
  await runNft(enter, input).catch(async (error: unknown) => {
    if ((await tryRun(enter[0] ?? "", [...enter.slice(1), "true"])).code !== 1) throw error;
  });
}

/** Reads the counters of an inet table. The result sums those with a comment, or by default those without one. */
export async function readCounters(enter: readonly string[], table: string): Promise<(comment?: string) => number> {
  const listing = await runNft(enter, `list table inet ${table}\n`);
  const counters = [...listing.matchAll(/counter packets (\d+) bytes \d+(?: comment "(\w+)")?/g)];
  return (comment) => counters.reduce((sum, [, packets, own]) => sum + (own === comment ? Number(packets) : 0), 0);
}
