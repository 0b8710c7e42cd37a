// Watches whether the containers that get a signal exit. A program can ignore it, and the first process of a container does so by default.
import { isNotFound, resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { seconds } from "../judge/findings.js";
import type { RunPorts } from "./ports.js";
import { retry, withDeadline } from "./waiting.js";

const readTimeoutMs = 2_000;
/** For the kubelet to report an exit. */
const reportMsMax = 5_000;

/**
 * Call it before the injection, and its result afterwards. That resolves with why the fault hit nothing, if it did not.
 * The IDs of the containers are added to `signalled`.
 */
export async function watchExits(
  faults: readonly Fault[],
  { client, clock }: RunPorts,
  signalled: Set<string>,
  signal: AbortSignal,
): Promise<() => Promise<string | undefined>> {
  const read = ({ target }: Fault): Promise<corev1.Pod | undefined> =>
    withDeadline(clock, readTimeoutMs, (own) =>
      client.get<corev1.Pod>(resources.pods, parsePodTarget(target) ?? { name: "" }, { signal: own }),
    ).catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)));
  const watched = await Promise.all(faults.filter(mayBeIgnored).map(async (fault) => ({ fault, before: await read(fault) })));
  for (const { fault, before } of watched) for (const id of runningContainers(before, fault)) signalled.add(id);
  const deleted = await Promise.all(faults.filter((fault) => fault.type === "kill" && fault.deletePod).map(read));
  if (deleted.length > 0 && deleted.every((pod) => ["Succeeded", "Failed"].includes(pod?.status?.phase ?? "")))
    return async () => "the pod that it deleted had already completed";
  const explain = ({ fault, before }: (typeof watched)[number]): Promise<string | undefined> => {
    const graceMs = 1_000 * Number(before?.spec?.terminationGracePeriodSeconds ?? 30);
    return retry(clock, graceMs + reportMsMax, signal, async () => {
      const running = runningContainers(await read(fault), fault);
      if (runningContainers(before, fault).every((id) => running.includes(id)))
        throw new Error(`no container exited within ${seconds(graceMs + reportMsMax)} of ${fault.signal}`);
    }).then(
      () => undefined,
      (error: Error) => (signal.aborted ? undefined : error.message),
    );
  };
  return async () => {
    const misses = await Promise.all(watched.map(explain));
    return misses.includes(undefined) ? undefined : misses[0];
  };
}

/** The lab confirms the exit of the other kills. */
const mayBeIgnored = (fault: Fault): fault is Fault<"kill"> =>
  fault.type === "kill" && parsePodTarget(fault.target) !== undefined && (fault.signal ?? "SIGKILL") !== "SIGKILL" && !fault.deletePod;

const runningContainers = (pod: corev1.Pod | undefined, { container }: Fault<"kill">): string[] =>
  [...(pod?.status?.containerStatuses ?? []), ...(pod?.status?.initContainerStatuses ?? [])]
    .filter(({ name = "", state }) => state?.running !== undefined && (container?.split(",").includes(name) ?? true))
    .map(({ containerID = "" }) => containerID);
