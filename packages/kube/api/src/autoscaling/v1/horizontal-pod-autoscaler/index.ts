import { defineVersion } from "@lenj/apimachinery";
import type { autoscalingv1 } from "@lenj/proto/k8s";
import { horizontalPodAutoscaler as stored } from "../../v2/horizontal-pod-autoscaler/index.js";
import { autoscalerConversion, travelling } from "./conversion.js";

export const horizontalPodAutoscaler = {
  ...defineVersion<autoscalingv1.HorizontalPodAutoscaler>(stored, "v1", autoscalerConversion),
  fieldAnnotations: travelling,
};
