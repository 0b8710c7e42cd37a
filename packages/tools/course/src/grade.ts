// Checks a task for a student, who may ask just after a right answer.
import type { KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { allPassed, type CheckResult, observe, runScripts } from "./checks.js";
import { isReady, nameOf, reasonOf } from "./observations.js";
import type { Runner } from "./runner.js";
import type { Check } from "./unit.js";

/** For a change that no object shows, as of a proxy's rules. */
const graceMs = 2000;
/** The longest wait for a rollout, and the age at which a pod that is not Ready counts as stuck. */
const rolloutMsMax = 30_000;

function isStarting(pod: corev1.Pod, nowMs: number): boolean {
  const isNew = nowMs - Date.parse(pod.metadata?.creationTimestamp ?? "") < rolloutMsMax;
  return isNew && !isReady(pod) && /^(Pending|ContainerCreating|PodInitializing|Running)$/.test(reasonOf(pod));
}

async function findStartingPod(runner: Runner): Promise<KubeObject | undefined> {
  const pods = await runner.get<corev1.Pod>("pods", "--request-timeout=2s").catch(() => []);
  return pods.find((pod) => isStarting(pod, runner.host.clock.wallMs()));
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
  let [activeMs, isReported, isSettled] = [clock.monotonicMs(), false, false];
  const attempt = async (): Promise<CheckResult[]> => {
    isSettled = clock.monotonicMs() - activeMs >= graceMs;
    const results = await observe(runner, checks);
    const pod = allPassed(results) ? undefined : await findStartingPod(runner);
    if (pod === undefined) return results;
    if (!isReported) report(`Waiting for ${nameOf(pod)} to start ...`);
    [activeMs, isReported, isSettled] = [clock.monotonicMs(), true, false];
    return results;
  };
  const observed = await runner.poll(rolloutMsMax, attempt, (results) => isSettled || allPassed(results), graceMs);
  if (isReported && !isSettled && !allPassed(observed)) report("Pods are still starting. To wait longer, add --wait 2m.");
  return observed;
}
