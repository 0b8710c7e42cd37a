// A pod's stress and clock-skew count no hits, and do nothing while their container is down.
import { resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { RunPorts } from "./ports.js";
import { withDeadline } from "./waiting.js";

type Watched = Fault<"stress" | "clock-skew">;

const readTimeoutMs = 2_000;
const downShareMax = 0.75;
/** The API rounds times down to seconds. */
const wallMsOf = (time: unknown): number => Date.parse(String(time)) + 500;

const isWatched = (fault: Fault): fault is Watched =>
  (fault.type === "stress" || fault.type === "clock-skew") && parsePodTarget(fault.target) !== undefined;

/** Call it when the faults end. Resolves with why they had no effect, if their container was down for most of their time in each pod. */
export async function findDownContainer(
  faults: readonly Fault[],
  spanMs: number,
  { client, clock }: RunPorts,
): Promise<string | undefined> {
  if (!faults.every(isWatched)) return undefined;
  const untilMs = clock.wallMs();
  const find = async (fault: Watched): Promise<string | undefined> => {
    const key = parsePodTarget(fault.target) ?? { name: "" };
    const { spec, status } = await withDeadline(clock, readTimeoutMs, (signal) => client.get<corev1.Pod>(resources.pods, key, { signal }));
    const names =
      fault.container?.split(",") ?? spec?.containers?.slice(0, fault.type === "stress" ? 1 : undefined).map(({ name }) => name);
    const wasDown = ({ name, state, lastState }: corev1.ContainerStatus): boolean => {
      const exit = state?.terminated ?? lastState?.terminated;
      const isEffect = exit?.reason === "OOMKilled" && "memoryBytes" in fault;
      if (exit === undefined || isEffect || !names?.includes(name ?? "")) return false;
      const upMs = state?.running === undefined ? untilMs : Math.min(untilMs, wallMsOf(state.running.startedAt));
      return upMs - Math.max(untilMs - spanMs, wallMsOf(exit.finishedAt)) > downShareMax * spanMs;
    };
    return [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? []).filter(() => fault.container)].find(wasDown)
      ?.name;
  };
  const down = await Promise.all(faults.map((fault) => find(fault).catch(() => undefined)));
  return down.includes(undefined) ? undefined : `its container ${down[0]} was down for most of that time`;
}
