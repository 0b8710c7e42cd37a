// A workload is healthy with as many Ready pods as it wants. That proves little if it has come to want none. Pure.
import type { Experiment } from "../experiment.js";
import { successorsOf, type Workload } from "../workloads.js";

/** The replicas that the steps give a workload or custom resource, in their planned order. */
export const scalesOf = (name: string, steps: Experiment["steps"]): number[] =>
  steps
    .toSorted((a, b) => a.atMs - b.atMs)
    .flatMap((step) =>
      step.type === "scale" && name.endsWith(` ${step.namespace}/${step.workload.split("/").at(-1)}`) ? step.replicas : [],
    );

/** Whether a `cel` probe may have checked the workload or custom resource after the run began. */
export const isProbed = (name: string, probes: Experiment["probes"]): boolean =>
  probes.some(
    ({ check, phases }) =>
      check.type === "cel" &&
      phases.some((phase) => phase !== "before") &&
      (check.name === undefined ? name.includes(` ${check.namespace}/`) : name.endsWith(`/${check.name}`)),
  );

/** `applied` has the UIDs of the objects in the run's files. */
export function findEmptiedWorkloads(
  before: readonly Workload[],
  now: readonly Workload[],
  { steps, probes }: Pick<Experiment, "steps" | "probes">,
  applied: ReadonlySet<string>,
): string[] {
  const mayBeRetired = steps.some(({ type }) => type === "apply" || type === "run");
  return now.flatMap((workload) => {
    const { name, uid, desired, hasSpec } = workload;
    const isDaemonSet = name.startsWith("daemonset ");
    const earlier = before.find((one) => one.name === name)?.desired ?? Number(isDaemonSet && applied.has(uid));
    if (!hasSpec || desired > 0 || earlier === 0 || scalesOf(name, steps).includes(0)) return [];
    if (successorsOf(workload, before, now).length > 0 || isProbed(name, probes) || (mayBeRetired && !isDaemonSet)) return [];
    const change = isDaemonSet ? "matches no node" : `went from ${earlier} to 0 desired pods`;
    return `${name} ${change}, so nothing shows that it works. If that is expected, check it with a \`cel\` probe.`;
  });
}
