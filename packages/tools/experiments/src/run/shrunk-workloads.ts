// A workload is healthy with as many Ready pods as it wants. That proves little if it has come to want fewer, or none. Pure.
import type { Experiment } from "../experiment.js";
import type { Workload } from "../workloads.js";

/** `applied` has the UIDs of the objects in the run's files. */
export function judgeShrunkWorkloads(
  before: readonly Workload[],
  now: readonly Workload[],
  { steps, probes }: Pick<Experiment, "steps" | "probes">,
  applied: ReadonlySet<string>,
): { unproven: string[]; notChecked: string[] } {
  const found = { unproven: [] as string[], notChecked: [] as string[] };
  const mayBeRetired = steps.some(({ type }) => type === "apply" || type === "run");
  for (const { name, uid, desired } of now.filter(({ hasSpec }) => hasSpec)) {
    const isDaemonSet = name.startsWith("daemonset ");
    const earlier = before.find((one) => one.name === name)?.desired ?? Number(isDaemonSet && applied.has(uid));
    const isScaled = steps.some(
      (step) =>
        step.type === "scale" && step.replicas === desired && name.endsWith(` ${step.namespace}/${step.workload.split("/").at(-1)}`),
    );
    if (desired >= earlier || isScaled) continue;
    const isProbed = probes.some(({ check }) => check.type === "cel" && (check.name === undefined || name.endsWith(`/${check.name}`)));
    const change = isDaemonSet && desired === 0 ? "matches no node" : `went from ${earlier} to ${desired} desired pods`;
    if (desired > 0 || isProbed || (mayBeRetired && !isDaemonSet)) found.notChecked.push(`why ${name} ${change}`);
    else found.unproven.push(`${name} ${change}, so nothing shows that it works. If that is expected, check it with a \`cel\` probe.`);
  }
  return found;
}
