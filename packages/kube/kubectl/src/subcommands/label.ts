import { ownValue } from "@lenj/apimachinery";
import { fetchTargets, splitChanges } from "../api/targets.js";
import { modify } from "../api/write.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, fieldSelectorFlag, recordFlag, type Subcommand, selectionFlags, writeFlags } from "../cli/subcommand.js";
import { pairs } from "../describe/lines.js";

const usage = "TYPE NAME KEY=VALUE... KEY-...";
const flags = {
  "--overwrite": "replace existing values",
  "--list": "print the current values",
  ...recordFlag,
  ...selectionFlags,
  ...fieldSelectorFlag,
  ...allNamespacesFlag,
  ...writeFlags,
};

export const label: Subcommand = { name: "label", usage, summary: "Add or remove labels", flags, run: (call) => change(call, "label") };
export const annotate: Subcommand = {
  name: "annotate",
  usage,
  summary: "Add or remove annotations",
  flags,
  run: (call) => change(call, "annotation"),
};

/** Parses KEY=VALUE and KEY- words. */
export function parseChanges(words: readonly string[], what: string): { added: Record<string, string>; removed: string[] } {
  const isRemoval = (word: string): boolean => word.endsWith("-") && !word.includes("=");
  const added = parsePairs(
    words.filter((word) => !isRemoval(word)),
    what,
  );
  const removed = words.filter(isRemoval).map((word) => word.slice(0, -1));
  if (removed.some((key) => Object.hasOwn(added, key))) throw new Error(`can not both modify and remove a ${what} in the same command`);
  return { added, removed };
}

async function change(call: Invocation, what: "label" | "annotation"): Promise<void> {
  const [objects, changes] = splitChanges(call, what);
  if (changes.length === 0 && call.flags.is("list")) {
    for (const { object } of await fetchTargets(call, objects)) for (const pair of pairs(object.metadata?.[`${what}s`])) call.print(pair);
    return;
  }
  if (changes.length === 0) throw new Error(`at least one ${what} update is required`);
  const { added, removed } = parseChanges(changes, what);
  await call.each(await fetchTargets(call, objects), async (target) => {
    const before = target.object.metadata?.[`${what}s`] ?? {};
    if (!call.flags.is("overwrite")) refuseOverwrite(what, before, added);
    const after = { ...before, ...added };
    for (const key of removed) {
      if (what === "label" && !Object.hasOwn(after, key)) call.print(`label "${key}" not found.`);
      delete after[key];
    }
    const isEmpty = Object.keys({ ...before, ...after }).length === 0;
    const changed = isEmpty
      ? undefined
      : await modify(call, target, (object) => Object.assign(object.metadata ?? {}, { [`${what}s`]: after }));
    const outcome =
      changed === undefined ? "not labeled" : Object.keys(after).length < Object.keys(before).length ? "unlabeled" : "labeled";
    call.report(changed ?? target.object, what === "label" ? outcome : "annotated");
  });
}

function refuseOverwrite(what: string, before: Record<string, string>, added: Record<string, string>): void {
  const conflicts = Object.entries(added)
    .filter(([key, value]) => (ownValue(before, key) ?? value) !== value && key !== "kubernetes.io/change-cause")
    .map(([key]) => `'${key}' already has a value (${before[key]})`)
    .join("; ");
  if (conflicts === "") return;
  throw new Error(
    what === "label"
      ? `${conflicts}, and --overwrite is false`
      : `--overwrite is false but found the following declared annotation(s): ${conflicts}`,
  );
}
