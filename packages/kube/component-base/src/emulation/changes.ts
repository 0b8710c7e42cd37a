// What upstream's components changed without a feature gate. The gates are in gate-table.ts.
import { kubernetesRelease } from "@lenj/base";
import type { Emulation } from "./feature-gates.js";

/** Each change, and the first release with it. */
const changes = {
  autoscalerReportsBinaryMemory: "1.34",
  oversizedPodsSkipPreemption: "1.34",
  replicaSetNamesAreShortened: "1.34",
  statefulSetUpdatesAwaitAvailability: "1.34",
  schedulerHidesTaints: "1.34",
  schedulerRewordsExclusiveClaims: "1.34",
  autoscalerNeedsItsContainer: "1.35",
  containerBackOffAwaitsItsEnd: "1.35",
  statefulSetEventsAreCapitalized: "1.35",
  attachEventsWaitForDetach: "1.35",
  schedulerScoresDeviceAlternatives: "1.35",
  undecodableOptionsAreBadRequests: "1.35",
  autoscalerMarksItsOwnZero: "1.36",
  balanceScoresTheGain: "1.36",
  deviceSearchTimeoutIsAnError: "1.36",
  autoscalerMessagesAreReworded: "1.37",
  cronJobsFindJobsByUID: "1.37",
  everyDeviceIsDistinct: "1.37",
  recreateFollowsEveryPod: "1.37",
  newAutoscalersStartAtOnce: "1.37",
  onDeleteUpdatesComplete: "1.37",
  parallelUpdatesReplaceUnavailablePods: "1.37",
  statefulSetKeepsConditions: "1.37",
} as const;

export const defaultEmulation: Emulation = { release: kubernetesRelease, gates: {} };

export const hasChange = (change: keyof typeof changes, { release }: Pick<Emulation, "release"> = defaultEmulation): boolean =>
  release >= changes[change];
