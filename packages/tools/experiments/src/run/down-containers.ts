// A pod's stress and clock-skew count no hits, and do nothing while their container is down.
import { resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { abridge } from "../judge/findings.js";
import type { RunPorts } from "./ports.js";
import { withDeadline } from "./waiting.js";

const readTimeoutMs = 2_000;

/** SIGKILL and SIGTERM, which other faults send. */
const signalExitCodes = [137, 143];

/** Says how a container exited under a memory stress or a clock-skew. That it is down is then the fault's effect. */
export async function findCausedExit(
  faults: readonly Fault[],
  sinceWallMs: number,
  { client, clock }: RunPorts,
): Promise<string | undefined> {
  const find = async (fault: Fault): Promise<string | undefined> => {
    const key = parsePodTarget(fault.target);
    const isStress = fault.type === "stress" && fault.memoryBytes !== undefined;
    if (key === undefined || !(isStress || fault.type === "clock-skew")) return undefined;
    const { spec, status } = await withDeadline(clock, readTimeoutMs, (signal) => client.get<corev1.Pod>(resources.pods, key, { signal }));
    const names = fault.container?.split(",") ?? (isStress ? [spec?.containers?.[0]?.name] : undefined);
    const exits = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
      .flatMap(({ name, state, lastState }) => (names?.includes(name) === false ? [] : [state?.terminated, lastState?.terminated]))
      // The API rounds times down to seconds.
      .filter((exit) => Date.parse(String(exit?.finishedAt)) + 1_000 > sinceWallMs);
    if (isStress) return exits.some((exit) => exit?.reason === "OOMKilled") ? "its container ran out of memory" : undefined;
    const code = exits.map((exit) => exit?.exitCode ?? 0).find((one) => one !== 0 && !signalExitCodes.includes(one));
    return code === undefined ? undefined : `a container exited with ${code} meanwhile`;
  };
  const texts = await Promise.all(faults.map((fault) => find(fault).catch(() => undefined)));
  const each = faults.flatMap(({ target }, at) => (texts[at] === undefined ? [] : `on ${target}, ${texts[at]}`));
  return new Set(texts).size <= 1 ? texts[0] : abridge(each, 3).join("; ");
}
