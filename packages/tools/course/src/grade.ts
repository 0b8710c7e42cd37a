// Checks a task for a student, who may ask just after a right answer.
import type { KubeObject } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { allPassed, type CheckResult, observe, runScripts } from "./checks.js";
import { nameOf, reasonOf } from "./observations.js";
import type { Runner } from "./runner.js";
import type { Check } from "./unit.js";

/** For a change that no object shows, as of a proxy's rules. */
const graceMs = 2000;
/** The longest wait for a rollout, and the age at which a pod that is not Ready counts as stuck. */
const rolloutMsMax = 30_000;

function isStarting(pod: corev1.Pod, nowMs: number): boolean {
  const starts = [pod.metadata?.creationTimestamp, ...(pod.status?.containerStatuses ?? []).map(({ state }) => state?.running?.startedAt)];
  const isNew = starts.some((time) => nowMs - Date.parse(time ?? "") < rolloutMsMax);
  return isNew && !isReady(pod) && /^(Pending|ContainerCreating|PodInitializing|Running)$/.test(reasonOf(pod));
}

/** Its controller or the scheduler has not seen it as it is now. */
function isUnobserved(object: KubeObject): boolean {
  if (object.kind === "Pod") return !(object as corev1.Pod).spec?.nodeName && !(object as corev1.Pod).status?.conditions?.length;
  return ((object as appsv1.Deployment).status?.observedGeneration ?? 0) < (object.metadata?.generation ?? 0);
}

/** A Ready pod has yet to last for `minReadySeconds`. */
const isMaturing = ({ status }: appsv1.Deployment): boolean => (status?.readyReplicas ?? 0) > (status?.availableReplicas ?? 0);

/** An object that is about to change without the student's help. */
async function findChanging(runner: Runner): Promise<KubeObject | undefined> {
  const { clock, lab } = runner.host;
  const objects = await runner.get<KubeObject>("pods,deployments", "--request-timeout=2s").catch(() => []);
  const starting = objects.find((object) =>
    object.kind === "Pod" ? isStarting(object as corev1.Pod, clock.wallMs()) : isMaturing(object as appsv1.Deployment),
  );
  const unobserved = objects.find(isUnobserved);
  if (starting !== undefined || unobserved === undefined) return starting;
  // A component that has just been started must first wait for its predecessor's Lease.
  return (await lab.status()).processes.every(({ state }) => state === "running") ? unobserved : undefined;
}

/** Without `waitMs`, it waits only while pods are starting. `report` gets a line whenever something takes a while. */
export async function grade(
  runner: Runner,
  checks: readonly Check[],
  waitMs: number | undefined,
  report: (line: string) => void,
): Promise<CheckResult[]> {
  const observed = await (waitMs === undefined
    ? observeRollout(runner, checks, report)
    : runner.poll(waitMs, () => observe(runner, checks), allPassed));
  return runScripts(runner, checks, observed, (message) => report(`Testing: ${message} ...`));
}

async function observeRollout(runner: Runner, checks: readonly Check[], report: (line: string) => void): Promise<CheckResult[]> {
  const { clock } = runner.host;
  let quietSinceMs: number | undefined;
  let [isReported, isSettled] = [false, false];
  const attempt = async (): Promise<CheckResult[]> => {
    isSettled = quietSinceMs !== undefined && clock.monotonicMs() - quietSinceMs >= graceMs;
    const results = await observe(runner, checks);
    const changing = allPassed(results) ? undefined : await findChanging(runner);
    quietSinceMs = changing === undefined ? (quietSinceMs ?? clock.monotonicMs()) : undefined;
    if (changing === undefined) return results;
    if (!isReported) report(`Waiting for ${nameOf(changing)} to start ...`);
    [isReported, isSettled] = [true, false];
    return results;
  };
  const observed = await runner.poll(rolloutMsMax, attempt, (results) => isSettled || allPassed(results), graceMs);
  if (isReported && !isSettled && !allPassed(observed)) report("Pods are still starting. To wait longer, add --wait 2m.");
  return observed;
}
