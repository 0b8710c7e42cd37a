// nftables tables that last as long as a fault.
import { run, tryRun } from "../../../../host/drivers/run.js";
import type { Undo } from "./undo.js";

let tableCount = 0;

/** `enter` comes from `RunningPod.enterNetwork`, or is empty for this process's network. */
export function runNft(enter: readonly string[], input: string): Promise<string> {
  const [program = "", ...args] = [...enter, "nft", "-f", "-"];
  return run(program, args, { input });
}

/** Resolves with the table's name once the kernel has committed it. */
export async function addTable(enter: readonly string[], family: "inet" | "ip" | "ip6", body: string, undo: Undo): Promise<string> {
  const name = `lenj-fault-${++tableCount}`;
  await runNft(enter, `table ${family} ${name} {\n${body}\n}\n`);
  undo.add(() =>
    runNft(enter, `add table ${family} ${name}\ndelete table ${family} ${name}\n`).catch(async (error: unknown) => {
      // A table ends with its namespace.
      if ((await tryRun(enter[0] ?? "", [...enter.slice(1), "true"])).code !== 1) throw error;
    }),
  );
  return name;
}

/** The sum of the counters of an inet table. */
export async function countPackets(enter: readonly string[], table: string): Promise<number> {
  const listing = await runNft(enter, `list table inet ${table}\n`);
  return [...listing.matchAll(/counter packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0);
}
