// Records and restores what students change on nodes: labels, taints and cordons.
import type { Runner } from "./runner.js";

interface Taint {
  readonly key: string;
}

interface Node {
  readonly metadata: { readonly name: string; readonly resourceVersion: string; readonly labels?: Record<string, string> };
  readonly spec: { readonly taints?: readonly Taint[]; readonly unschedulable?: boolean };
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

export interface NodeSettings {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly unschedulable: boolean;
}

/** The node controller derives these from the node's state. */
const isAutomatic = ({ key }: Taint): boolean => key.startsWith("node.kubernetes.io/") && key !== "node.kubernetes.io/out-of-service";

const settingsOf = ({ metadata: { name, labels = {} }, spec: { taints = [], unschedulable = false } }: Node): NodeSettings => ({
  name,
  labels,
  taints: taints.filter((taint) => !isAutomatic(taint)),
  unschedulable,
});

/** Whether a node reports that it has no cgroups. */
export const lacksCgroups = async (runner: Runner): Promise<boolean> =>
  (await runner.get<Node>("nodes")).some(({ status }) =>
    status?.conditions?.some(({ type, status }) => type === "ResourceLimitsAvailable" && status === "False"),
  );

export const observeNodes = async (runner: Runner): Promise<NodeSettings[]> => (await runner.get<Node>("nodes")).map(settingsOf);

/** Throws Error on a conflict with another writer. */
export async function restoreNodes(runner: Runner, recorded: readonly NodeSettings[]): Promise<void> {
  for (const node of await runner.get<Node>("nodes")) {
    const current = settingsOf(node);
    const before = recorded.find(({ name }) => name === current.name);
    if (before === undefined || JSON.stringify(before) === JSON.stringify(current)) continue;
    const labels = { ...Object.fromEntries(Object.keys(current.labels).map((key) => [key, null])), ...before.labels };
    const taints = [...(node.spec.taints ?? []).filter(isAutomatic), ...before.taints];
    const patch = {
      metadata: { resourceVersion: node.metadata.resourceVersion, labels },
      spec: { taints, unschedulable: before.unschedulable },
    };
    await runner.kubectl(["patch", "node", current.name, "--type=merge", "-p", JSON.stringify(patch)]);
  }
}
