// `lenj kubeconfig merge`: the lab as a context in the user's own kubeconfig, until `remove` or `down --purge`.
import { randomUUID } from "node:crypto";
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { readUserText } from "@lenj/lab/host/drivers/user-file";
import { contextNameOf } from "@lenj/lab/state/drivers/known-labs";
import { type Lab, readLab, readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import { currentContext, hasForeignEntry, mergeKubeconfig, namespaceOf, unmergeKubeconfig, withNamespace } from "../kubeconfig-merge.js";

/** The record of a merge, kept in the lab's state directory so that the merge can be undone. */
interface Merged {
  readonly file: string;
  readonly context: string;
  readonly before: string;
}

const recordOf = ({ paths }: Lab): string => `${paths.state}/merged-kubeconfig.json`;

export function mergeIntoKubeconfig(options: { readonly state: string; readonly file?: string; readonly switch: boolean }): void {
  const lab = readOwnLab(options.state);
  const file = resolve(options.file ?? `${homedir()}/.kube/config`);
  const context = contextNameOf(lab.config.id, lab.paths.state);
  const earlier = readRecord(lab);
  if (earlier !== undefined && earlier.file !== file) removeFromKubeconfig({ state: options.state });
  let before = earlier?.file === file ? earlier.before : "";
  change(file, (text) => {
    if (earlier?.file !== file) {
      if (hasForeignEntry(text, context)) throw new Error(`it has a cluster, user or context named ${context} that Lenj did not add`);
      before = currentContext(text);
    }
    return mergeKubeconfig(text, readFileSync(`${lab.paths.state}/kubeconfig`, "utf8"), context, options.switch);
  });
  writeFileSync(recordOf(lab), JSON.stringify({ file, context, before } satisfies Merged));
  process.stdout.write(`Added context ${context} to ${file}${options.switch ? " and switched to it" : ""}\n`);
}

/** Does nothing if the lab was not merged. */
export function removeFromKubeconfig({ state }: { readonly state: string }): void {
  const lab = readLab(state);
  const merged = readRecord(lab);
  if (merged === undefined) return;
  if (existsSync(merged.file)) {
    change(merged.file, (text) => unmergeKubeconfig(text, merged.context, merged.before));
    process.stdout.write(`Removed context ${merged.context} from ${merged.file}\n`);
  }
  rmSync(recordOf(lab), { force: true });
}

/** Updates the merged entries, because the lab's port can change between starts. */
export function refreshKubeconfig(lab: Lab): void {
  const merged = readRecord(lab);
  if (merged === undefined || !existsSync(merged.file)) return;
  change(merged.file, (text) => mergeKubeconfig(text, readFileSync(`${lab.paths.state}/kubeconfig`, "utf8"), merged.context, false));
}

/** Sets the default namespace in the lab's kubeconfig, and in the context that was merged from it. Returns the one that the user had chosen. */
export function useNamespace(lab: Lab, namespace: string): string | undefined {
  const earlier: string[] = [];
  const select = (text: string, context: string): string => {
    earlier.push(namespaceOf(text, context));
    return withNamespace(text, context, namespace);
  };
  change(`${lab.paths.state}/kubeconfig`, (text) =>
    withNamespace(select(text, currentContext(text)), contextNameOf(lab.config.id, lab.paths.state), namespace),
  );
  const merged = readRecord(lab);
  if (merged !== undefined && existsSync(merged.file)) change(merged.file, (text) => select(text, merged.context));
  return earlier.findLast((name) => name !== "default");
}

function readRecord(lab: Lab): Merged | undefined {
  return existsSync(recordOf(lab)) ? (JSON.parse(readFileSync(recordOf(lab), "utf8")) as Merged) : undefined;
}

/** Replaces the file atomically, holding the lock file that kubectl uses too. */
function change(path: string, edit: (text: string) => string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const file = existsSync(path) ? realpathSync(path) : path;
  const lock = `${file}.lock`;
  try {
    closeSync(openSync(lock, "wx"));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    throw new Error(`Cannot change ${file}: another process has locked it. If none is running, remove ${lock}.`, { cause: error });
  }
  const draft = `${file}.lenj-${randomUUID()}`;
  try {
    const before = statSync(file, { throwIfNoEntry: false });
    const text = before === undefined ? "" : readUserText(file);
    let changed: string;
    try {
      changed = edit(text);
    } catch (error) {
      throw new Error(`Cannot change ${file}: ${(error as Error).message}`, { cause: error });
    }
    writeFileSync(draft, changed, { mode: 0o600, flag: "wx", flush: true });
    chmodSync(draft, before === undefined ? 0o600 : before.mode & 0o777);
    // Keep the owner when run with sudo.
    if (before !== undefined && process.getuid?.() === 0) chownSync(draft, before.uid, before.gid);
    renameSync(draft, file);
  } finally {
    rmSync(draft, { force: true });
    rmSync(lock, { force: true });
  }
}
