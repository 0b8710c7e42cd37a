// The lab selects only pods with a running container. A fault on all pods also means those that are between two starts.
import { objectName, resources } from "@lenj/client";
import { type Fault, hitUnitOf, type PodSelection } from "@lenj/faults";
import type { LabError } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

export const takesAll = ({ pick }: PodSelection): boolean => pick === "all" || pick === "100%";
export const hasCommand = ({ where = [], namedBy = [] }: PodSelection): boolean => where.length + namedBy.length > 0;

export const needsContainer = (fault: Fault): boolean =>
  fault.type === "kill" ? !fault.hold && !fault.deletePod : !["packet", "request", "lookup"].includes(hitUnitOf(fault.type) ?? "");

export interface Selected {
  readonly names: string[];
  /** The pods that a selection of all may mean, but that had no running container. */
  readonly skipped: string[];
}

const isDown = ({ metadata, status }: corev1.Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  ["Pending", "Running"].includes(status?.phase ?? "") &&
  !status?.containerStatuses?.some(({ state }) => state?.running);

export async function selectWithDownPods(
  selection: PodSelection,
  isContainerNeeded: boolean,
  { lab, client, clock }: Pick<RunPorts, "lab" | "client" | "clock">,
): Promise<Selected> {
  if (!takesAll(selection)) return { names: await lab.selectPods(selection), skipped: [] };
  const { namespace = "default", selector: labelSelector = "" } = selection;
  const listDown = async (): Promise<corev1.Pod[]> =>
    (
      await withDeadline(clock, listTimeoutMs, (signal) => client.list<corev1.Pod>(resources.pods, { namespace, labelSelector, signal }))
    ).items.filter(isDown);
  const nameOf = (pod: corev1.Pod): string => `pod/${objectName(pod)}`;
  // A container may start or exit while the lab selects.
  const before = await listDown();
  const [running] = await Promise.allSettled([lab.selectPods(selection)]);
  const down = [...before, ...(await listDown())];
  const added = isContainerNeeded || hasCommand(selection) ? [] : down.filter(({ status }) => status?.podIP).map(nameOf);
  if (running.status === "rejected" && (added.length === 0 || (running.reason as LabError).code !== "NOT_FOUND")) throw running.reason;
  const names = [...new Set([...(running.status === "fulfilled" ? running.value : []), ...added])].sort();
  return { names, skipped: [...new Set(down.map(nameOf))].filter((name) => !names.includes(name)) };
}
