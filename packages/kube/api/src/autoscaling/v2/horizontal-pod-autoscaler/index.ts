import { age, column, defineResource, defineTable, name, semanticEqual, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { setDefaults } from "./defaults.js";
import { validateAutoscaler, validateAutoscalerStatus } from "./validation.js";

const gvk = { group: "autoscaling", version: "v2", kind: "HorizontalPodAutoscaler" } as const;

export const horizontalPodAutoscaler = defineResource<autoscalingv2.HorizontalPodAutoscaler>({
  gvk,
  plural: "horizontalpodautoscalers",
  scope: "Namespaced",
  storageVersionHash: "qwQve8ut294=",
  shortNames: ["hpa"],
  categories: ["all"],
  defaults: setDefaults,
  strategy: withStatus<autoscalingv2.HorizontalPodAutoscaler>({
    prepareForCreate({ metadata = {} }) {
      if (hasFeature("HPAGeneration")) metadata.generation = 1;
    },
    prepareForUpdate({ metadata = {}, spec }, old) {
      if (hasFeature("HPAGeneration") && !semanticEqual(spec, old.spec)) metadata.generation = (old.metadata?.generation ?? 0) + 1;
    },
    validateCreate: (object) => validateAutoscaler(object),
    validateUpdate: validateAutoscaler,
  }),
  subresources: [statusSubresource<autoscalingv2.HorizontalPodAutoscaler>(gvk, { validateUpdate: validateAutoscalerStatus })],
  table: defineTable<autoscalingv2.HorizontalPodAutoscaler>([
    name,
    [column("Reference"), ({ spec }) => `${spec?.scaleTargetRef?.kind ?? ""}/${spec?.scaleTargetRef?.name ?? ""}`],
    [column("Targets"), formatTargets],
    [column("MinPods"), ({ spec }) => String(spec?.minReplicas ?? "<unset>")],
    [column("MaxPods"), ({ spec }) => spec?.maxReplicas ?? 0],
    [column("Replicas"), ({ status }) => status?.currentReplicas ?? 0],
    age,
  ]),
});

function formatTargets({ spec, status }: autoscalingv2.HorizontalPodAutoscaler): string {
  const texts = (spec?.metrics ?? []).map((metric, position) => {
    const source = metric.resource ?? metric.containerResource;
    if (source === undefined) return formatOtherTarget(metric, status?.currentMetrics?.[position]);
    const current = (status?.currentMetrics?.[position]?.resource ?? status?.currentMetrics?.[position]?.containerResource)?.current;
    if (source.target.averageUtilization !== undefined)
      return `${source.name}: ${current?.averageUtilization === undefined ? "<unknown>" : `${current.averageUtilization}%`}/${source.target.averageUtilization}%`;
    return `${source.name}: ${current?.averageValue ?? "<unknown>"}/${source.target.averageValue ?? "<auto>"}`;
  });
  if (texts.length === 0) return "<none>";
  return texts.slice(0, 2).join(", ") + (texts.length > 2 ? ` + ${texts.length - 2} more...` : "");
}

/** Of pods, an object, or something outside the cluster. */
function formatOtherTarget({ pods, object, external }: autoscalingv2.MetricSpec, shown: autoscalingv2.MetricStatus | undefined): string {
  const target = (pods ?? object ?? external)?.target;
  if (target === undefined) return "<unknown type>";
  const current = (shown?.pods ?? shown?.object ?? shown?.external)?.current;
  if (target.averageValue === undefined) return `${current?.value ?? "<unknown>"}/${target.value ?? "<auto>"}`;
  return `${current?.averageValue ?? "<unknown>"}/${target.averageValue}${pods === undefined ? " (avg)" : ""}`;
}
