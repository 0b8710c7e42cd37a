// A pod's stress and clock-skew count no hits, and do nothing while their container is down.
import { resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { RunPorts } from "./ports.js";
import { withDeadline } from "./waiting.js";

const readTimeoutMs = 2_000;

/** Whether one of the faults is a stress that has made its container run out of memory. That the container is down is then its effect. */
export async function hasCausedOOM(faults: readonly Fault[], sinceWallMs: number, { client, clock }: RunPorts): Promise<boolean> {
  const hasCaused = async (fault: Fault): Promise<boolean> => {
    const key = parsePodTarget(fault.target);
    if (fault.type !== "stress" || fault.memoryBytes === undefined || key === undefined) return false;
    const { spec, status } = await withDeadline(clock, readTimeoutMs, (signal) => client.get<corev1.Pod>(resources.pods, key, { signal }));
    const names = fault.container?.split(",") ?? [spec?.containers?.[0]?.name];
    return (
      [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
        .flatMap(({ name, state, lastState }) => (names.includes(name) ? [state?.terminated, lastState?.terminated] : []))
        // The API rounds times down to seconds.
        .some((exit) => exit?.reason === "OOMKilled" && Date.parse(String(exit.finishedAt)) + 1_000 > sinceWallMs)
    );
  };
  return (await Promise.all(faults.map((fault) => hasCaused(fault).catch(() => false)))).includes(true);
}
