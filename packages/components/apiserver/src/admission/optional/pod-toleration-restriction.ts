// Tolerations that pods of a namespace get, and the only ones that they may have.
// Source: plugin/pkg/admission/podtolerationrestriction.
import { podQOSClass } from "@lenj/api";
import { newPlainError } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "../ports.js";
import { covers, mergedTolerations } from "../tolerations.js";
import { namespaceOf } from "./namespace-of.js";
import { isMadeOrChanged, podOf } from "./pod-write.js";

const annotations = {
  given: "scheduler.alpha.kubernetes.io/defaultTolerations",
  allowed: "scheduler.alpha.kubernetes.io/tolerationsWhitelist",
} as const;
const memoryPressure = { key: "node.kubernetes.io/memory-pressure", operator: "Exists", effect: "NoSchedule" } as const;

export function podTolerationRestriction({
  reader,
  tolerationRules = {},
}: Pick<AdmissionDependencies, "reader" | "tolerationRules">): AdmissionPlugin {
  const validate = async (write: AdmissionAttributes): Promise<void> => {
    const tolerations = podOf(write)?.spec?.tolerations ?? [];
    if (tolerations.length === 0) return;
    const own = tolerationsIn(await namespaceOf(reader, write), "allowed");
    const allowed = own ?? tolerationRules.whitelist ?? [];
    if (allowed.length === 0 || tolerations.every((one) => allowed.some((wide) => covers(wide, one)))) return;
    const scope = own === undefined ? "cluster" : "namespace";
    // Upstream's error is no Status, so clients get code 500.
    throw newPlainError(`pod tolerations (possibly merged with namespace default tolerations) conflict with its ${scope} whitelist`);
  };
  return {
    name: "PodTolerationRestriction",
    handles: isMadeOrChanged,
    admit: async (write) => {
      const spec = podOf(write)?.spec;
      if (spec === undefined) return;
      const given =
        write.operation === "CREATE" ? (tolerationsIn(await namespaceOf(reader, write), "given") ?? tolerationRules.default) : [];
      const extra = [...(given ?? []), ...(podQOSClass(spec) === "BestEffort" ? [] : [memoryPressure])];
      if (extra.length > 0) spec.tolerations = mergedTolerations([...(spec.tolerations ?? []), ...extra]);
      await validate(write);
    },
    validate,
  };
}

/** Undefined when the namespace says nothing. Throws Error for what is no list of tolerations. */
function tolerationsIn({ metadata }: KubeObject, which: keyof typeof annotations): readonly corev1.Toleration[] | undefined {
  const text = metadata?.annotations?.[annotations[which]];
  if (text === undefined) return undefined;
  if (text === "") return [];
  try {
    const parsed: unknown = JSON.parse(text);
    if (Array.isArray(parsed)) return parsed as corev1.Toleration[];
  } catch {
    // Said below.
  }
  throw new Error(`annotation ${annotations[which]} of namespace ${metadata?.name} is not a JSON list of tolerations`);
}
