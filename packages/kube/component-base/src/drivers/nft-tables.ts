// Runs nft scripts, and installs a table that is too large for one transaction in stages (../nft-stages.ts).
//
// Owns:  the names under which the kernel has each table's chains and sets.
// T1. A script that replaces a table has "delete table", and then, unless it is small, one `add` command on each line.
// T2. After a failure, the next script for that table must replace it.
import { spawn } from "node:child_process";
import { outcomeOf } from "@lenj/base";
import {
  applyNaming,
  formatDeletions,
  keepHooks,
  type ListedObject,
  listObjects,
  type Naming,
  parseObjects,
  planStages,
  tableOf,
} from "../nft-stages.js";

/** Commands take about three times their text in netlink messages. */
const transactionCharsMax = 48_000;

export class NftTables {
  readonly #namings = new Map<string, Naming>();

  /** Rejects with nft's error. A script that only changes tables is one transaction, and may be refused for its size. */
  async execute(script: string): Promise<void> {
    const replaced = [...script.matchAll(/^delete table (.*)$/gm)].map(([, table = ""]) => table);
    for (const table of replaced) this.#namings.delete(table);
    const named = this.withKernelNames(script);
    if (replaced.length === 0) return commit([named]);
    // An nft without JSON lists nothing, and can only delete tables.
    const objects = await nft(["-j", "-t", listObjects], "").then(parseObjects, () => []);
    const whole = keepHooks(named, objects);
    try {
      await commit([whole]);
    } catch {
      // A small script fails if the table's hooks do not fit it, as after an upgrade.
      if (whole.length < transactionCharsMax / 4) return commit([named]);
      const lines = named.split("\n").filter((line) => line !== "");
      for (const table of new Set(lines.map(tableOf))) {
        const own = lines.filter((line) => tableOf(line) === table);
        if (!replaced.includes(table)) await commit(own);
        else await this.#replaceInStages(table, own.slice(own.indexOf(`delete table ${table}`) + 1), objects);
      }
    }
  }

  /** For a script that changes tables, and that the caller runs. */
  withKernelNames(script: string): string {
    if (this.#namings.size === 0) return script;
    return script.replace(/.+/g, (line) => {
      const naming = this.#namings.get(tableOf(line));
      return naming === undefined ? line : applyNaming(line, naming);
    });
  }

  async #replaceInStages(table: string, lines: readonly string[], objects: readonly ListedObject[]): Promise<void> {
    const listed = objects.filter((one) => one.table === table);
    const { naming, build, activate, obsolete } = planStages(table, lines, listed);
    try {
      await commitInParts(build);
      // As above: the old hooks may not fit.
      await commit(activate).catch(() => commit([...formatDeletions(listed.filter(({ hook }) => hook !== undefined)), ...activate]));
    } catch (error) {
      await removeAllBut(table, listed).catch(() => {}); // The next replacement removes them.
      throw error;
    }
    this.#namings.set(table, naming);
    await commitInParts(formatDeletions(obsolete));
  }
}

async function removeAllBut(table: string, kept: readonly ListedObject[]): Promise<void> {
  const names = new Set(kept.map(({ name }) => name));
  const objects = parseObjects(await nft(["-j", "-t", listObjects], ""));
  await commitInParts(formatDeletions(objects.filter((one) => one.table === table && !names.has(one.name))));
}

/** Halves a transaction that is refused, because only the kernel knows its size. */
async function commitInParts(lines: readonly string[]): Promise<void> {
  let charsMax = transactionCharsMax;
  for (let start = 0; start < lines.length;) {
    let [end, chars] = [start, 0];
    do chars += lines[end++]?.length ?? 0;
    while (end < lines.length && chars + (lines[end]?.length ?? 0) <= charsMax);
    try {
      await commit(lines.slice(start, end));
      start = end;
    } catch (error) {
      if (end - start === 1) throw error;
      charsMax = chars / 2;
    }
  }
}

const commit = async (lines: readonly string[]): Promise<void> => void (await nft(["-f", "-"], `${lines.join("\n")}\n`));

async function nft(args: readonly string[], input: string): Promise<string> {
  const { code, stdout, stderr } = await outcomeOf(spawn("nft", args), input).catch((cause: Error) => {
    throw new Error(`Cannot run nft: ${cause.message}`, { cause });
  });
  if (code !== 0) throw new Error(`Cannot run nft: exit code ${code}: ${stderr.slice(0, 2_000).trim()}`);
  return stdout;
}
