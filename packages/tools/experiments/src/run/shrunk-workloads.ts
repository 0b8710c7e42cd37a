// A workload is healthy with as many Ready pods as it wants. That proves little if it has come to want fewer, or none. Pure.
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
export function judgeShrunkWorkloads(
  before: readonly Workload[],
  now: readonly Workload[],
  { steps, probes }: Pick<Experiment, "steps" | "probes">,
  applied: ReadonlySet<string>,
): { unproven: string[]; notChecked: string[] } {
  const found = { unproven: [] as string[], notChecked: [] as string[] };
  const mayBeRetired = steps.some(({ type }) => type === "apply" || type === "run");
  for (const workload of now.filter(({ hasSpec }) => hasSpec)) {
    const { name, uid, desired } = workload;
    const isDaemonSet = name.startsWith("daemonset ");
    const earlier = before.find((one) => one.name === name)?.desired ?? Number(isDaemonSet && applied.has(uid));
    if (desired >= earlier || scalesOf(name, steps).includes(desired)) continue;
    const isReplaced = successorsOf(workload, before, now).length > 0;
    const change = isDaemonSet && desired === 0 ? "matches no node" : `went from ${earlier} to ${desired} desired pods`;
    if (desired > 0 || isReplaced || isProbed(name, probes) || (mayBeRetired && !isDaemonSet))
      found.notChecked.push(`why ${name} ${change}`);
    else found.unproven.push(`${name} ${change}, so nothing shows that it works. If that is expected, check it with a \`cel\` probe.`);
  }
  for (const gone of before.filter(({ name }) => !now.some((one) => one.name === name))) {
    const desired = successorsOf(gone, before, now).reduce((sum, one) => sum + one.desired, 0);
    if (desired > 0 && desired < gone.desired)
      found.notChecked.push(`why the successor of ${gone.name} has ${desired} instead of ${gone.desired} desired pods`);
  }
  return found;
}
