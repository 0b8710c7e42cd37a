import type { FieldPath } from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { podTemplateWarnings } from "../../../core/v1/pod-spec/warnings.js";

const tooManyIndexes =
  "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail";

export function jobSpecWarnings(spec: batchv1.JobSpec | undefined, path: FieldPath): string[] {
  const isHuge = spec?.completionMode === "Indexed" && (spec.completions ?? 0) > 100_000 && (spec.parallelism ?? 0) > 10_000;
  return [...(isHuge ? [`${path}: ${tooManyIndexes}`] : []), ...podTemplateWarnings(spec?.template, path.child("template"))];
}
