// The pods that the recovery check leaves out: those of Jobs, of other namespaces, and of workloads that were unhealthy before the run.
import { objectName, resources } from "@lenj/client";
import type { Fault } from "@lenj/faults";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { isHealthy, observeWorkloads, ownerOf, type WorkloadObjects } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

const observesPods = ({ requests, clients, probes, steps }: Experiment): boolean =>
  requests.length + clients.length + probes.length > 0 || steps.some(({ type }) => type === "run");

/** One sentence for each pod on which a fault may have had any effect unnoticed. `pods` are all that the run has seen. */
export function unobservedTargets(
  faults: readonly Fault[],
  experiment: Experiment,
  before: WorkloadObjects,
  pods: readonly corev1.Pod[],
): string[] {
  if (observesPods(experiment)) return [];
  const targets = new Set(faults.map(({ target }) => target));
  const hit = pods.filter((pod) => targets.has(`pod/${objectName(pod)}`));
  const checked = new Set(observeWorkloads(before).flatMap((workload) => (isHealthy(workload) ? workload.name : [])));
  const reasonOf = (pod: corev1.Pod): string | undefined => {
    if (ownerOf(pod)?.kind === "Job") return "it belongs to a Job";
    if ((experiment.namespace ?? pod.metadata?.namespace) !== pod.metadata?.namespace) return "it is in another namespace";
    const own = observeWorkloads({ ...before, pods: [pod] }).filter((workload) => workload.pods?.length !== 0);
    return own.length === 0 || own.some(({ name }) => checked.has(name)) ? undefined : "its workload was not healthy before the run";
  };
  const texts = hit.flatMap((pod) => {
    const reason = reasonOf(pod);
    return reason ? `nothing checks pod ${objectName(pod)}, the target of a fault: ${reason}. Add a probe or a load.` : [];
  });
  return abridge([...new Set(texts)]);
}

/** The Jobs that have not completed, of those that had a pod running before the run or have a new one. */
export async function unfinishedJobs(before: WorkloadObjects, now: WorkloadObjects, { client, clock }: RunPorts): Promise<string[]> {
  const hasEnded = ({ status }: corev1.Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";
  const earlier = new Set(before.pods.filter(hasEnded).map(({ metadata }) => metadata?.uid));
  const owners = [...before.pods, ...now.pods].flatMap((pod) => (earlier.has(pod.metadata?.uid) ? [] : (ownerOf(pod) ?? [])));
  const uids = new Set(owners.flatMap(({ kind, uid }) => (kind === "Job" ? uid : [])));
  if (uids.size === 0) return [];
  const describe = (job: batchv1.Job): string[] => {
    const ending = job.status?.conditions?.find(({ type = "", status }) => /^(Complete|Fail)/.test(type) && status === "True");
    if (!uids.has(job.metadata?.uid ?? "") || ending?.type === "Complete") return [];
    return [`job ${objectName(job)}, which has ${ending ? `failed (${ending.reason})` : "not completed"}`];
  };
  return await withDeadline(clock, listTimeoutMs, (signal) => client.list<batchv1.Job>(resources.jobs, { signal })).then(
    ({ items }) => abridge(items.flatMap(describe)),
    (error: Error) => [`Jobs (${error.message})`],
  );
}
