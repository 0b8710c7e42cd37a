// Events about what is done to a StatefulSet's pods and claims. Source: pkg/controller/statefulset/stateful_pod_control.go.
import type { ActionReport } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";

interface Report extends ActionReport {
  readonly failed: NonNullable<ActionReport["failed"]>;
}

export function podReport(verb: "Create" | "Update" | "Delete", set: appsv1.StatefulSet, pod: corev1.Pod): Report {
  const text = `${verb} Pod ${pod.metadata?.name ?? ""} in StatefulSet ${set.metadata?.name ?? ""}`;
  return {
    done: { reason: `Successful${verb}`, message: `${text} successful` },
    failed: { reason: `Failed${verb}`, text: `${text} failed error: ` },
  };
}

export function claimCreation(set: appsv1.StatefulSet, pod: corev1.Pod, claim: corev1.PersistentVolumeClaim): Report {
  const name = claim.metadata?.name ?? "";
  const where = `Pod ${pod.metadata?.name ?? ""} in StatefulSet ${set.metadata?.name ?? ""}`;
  return {
    done: { reason: "SuccessfulCreate", message: `Create Claim ${name} ${where} success` },
    failed: { reason: "FailedCreate", text: `Create Claim ${name} for ${where} failed error: ` },
  };
}
