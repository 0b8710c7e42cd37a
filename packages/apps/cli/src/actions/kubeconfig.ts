// `lenj kubeconfig merge`: the lab as a context in the user's own kubeconfig, until `remove` or `down --purge`.
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, resolve } from "node:path";
import { isDamaged, readStateFile, removeDurably, writeDurably } from "@lenj/base/durable";
import { contextNameOf, type Lab, readLab, readOwnLab } from "@lenj/lab/drivers";
import { changeKubeconfig } from "../drivers/change-kubeconfig.js";
import { currentContext, hasForeignEntry, mergeKubeconfig, namespaceOf, unmergeKubeconfig, withNamespace } from "../kubeconfig-merge.js";

/** The record of a merge, kept in the lab's state directory so that the merge can be undone. */
interface Merged {
  readonly file: string;
  readonly context: string;
  readonly before: string;
  /** The lab's directory at the time, which tells a copy of it. Earlier releases did not record it. */
  readonly state?: string;
}

const recordName = "merged-kubeconfig.json";
const recordOf = ({ paths }: Lab): string => `${paths.state}/${recordName}`;

export function mergeIntoKubeconfig(options: { readonly state: string; readonly file?: string; readonly switch: boolean }): void {
  const lab = readOwnLab(options.state);
  const file = resolve(options.file ?? `${homedir()}/.kube/config`);
  const context = contextNameOf(lab.config.id, lab.paths.state);
  const earlier = readRecord(lab);
  // A lab that was moved has another context name.
  const isRepeated = earlier?.file === file && earlier.context === context;
  if (earlier !== undefined && !isRepeated) removeFromKubeconfig({ state: options.state });
  let before = isRepeated ? earlier.before : "";
  changeKubeconfig(file, (text) => {
    if (!isRepeated) {
      if (hasForeignEntry(text, context)) throw new Error(`it has a cluster, user or context named ${context} that Lenj did not add`);
      before = currentContext(text);
    }
    return mergeKubeconfig(text, readFileSync(`${lab.paths.state}/kubeconfig`, "utf8"), context, options.switch);
  });
  writeDurably(recordOf(lab), JSON.stringify({ file, context, before, state: lab.paths.state } satisfies Merged));
  process.stdout.write(`Added context ${context} to ${file}${options.switch ? " and switched to it" : ""}\n`);
  const listed = process.env["KUBECONFIG"];
  if (listed && !listed.split(delimiter).some((path) => resolve(path) === file))
    process.stderr.write("Warning: kubectl does not read that file while KUBECONFIG names others.\n");
}

/** Does nothing if the lab was not merged. */
export const removeFromKubeconfig = ({ state }: { readonly state: string }): void => unmergeLab(readLab(state));

export function unmergeLab(lab: Lab): void {
  const merged = readRecord(lab);
  if (merged === undefined) return;
  if (existsSync(merged.file)) {
    changeKubeconfig(merged.file, (text) => unmergeKubeconfig(text, merged.context, merged.before));
    process.stdout.write(`Removed context ${merged.context} from ${merged.file}\n`);
  }
  removeDurably(recordOf(lab));
}

/** Updates the merged entries, because the lab's port can change between starts. */
export function refreshKubeconfig(lab: Lab): void {
  const merged = readRecord(lab);
  if (merged === undefined || !existsSync(merged.file)) return;
  changeKubeconfig(merged.file, (text) =>
    mergeKubeconfig(text, readFileSync(`${lab.paths.state}/kubeconfig`, "utf8"), merged.context, false),
  );
}

/** Sets the default namespace in the lab's kubeconfig, and in the context that was merged from it. Returns the one that the user had chosen. */
export function useNamespace(lab: Lab, namespace: string): string | undefined {
  const earlier: string[] = [];
  const select = (text: string, context: string): string => {
    earlier.push(namespaceOf(text, context));
    return withNamespace(text, context, namespace);
  };
  changeKubeconfig(`${lab.paths.state}/kubeconfig`, (text) =>
    withNamespace(select(text, currentContext(text)), contextNameOf(lab.config.id, lab.paths.state), namespace),
  );
  const merged = readRecord(lab);
  if (merged !== undefined && existsSync(merged.file)) changeKubeconfig(merged.file, (text) => select(text, merged.context));
  return earlier.findLast((name) => name !== "default");
}

function readRecord(lab: Lab): Merged | undefined {
  if (!isDamaged(recordOf(lab))) {
    const merged = readStateFile<Merged>(recordOf(lab), "");
    const { state = lab.paths.state } = merged ?? {};
    return state !== lab.paths.state && existsSync(`${state}/${recordName}`) ? undefined : merged;
  }
  process.stderr.write(
    `Warning: ${recordOf(lab)} was damaged. Delete the lab's context, cluster and user from your kubeconfig, and merge it again.\n`,
  );
  removeDurably(recordOf(lab));
  return undefined;
}
