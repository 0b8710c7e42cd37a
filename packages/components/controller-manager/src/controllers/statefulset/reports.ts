// Events about what is done to a StatefulSet's pods and claims. Source: pkg/controller/statefulset/stateful_pod_control.go.
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { ActionReport, PlannedEvent } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";

interface Report extends ActionReport {
  readonly failed: NonNullable<ActionReport["failed"]>;
}

/** What the messages depend on. */
export interface Reporter {
  readonly object: appsv1.StatefulSet;
  readonly emulation: Emulation;
}

const spelled = (verb: string, { emulation }: Reporter): string =>
  hasChange("statefulSetEventsAreCapitalized", emulation) ? verb : verb.toLowerCase();
const where = ({ object }: Reporter, pod: corev1.Pod): string =>
  `Pod ${pod.metadata?.name ?? ""} in StatefulSet ${object.metadata?.name ?? ""}`;

export function podReport(verb: "Create" | "Update" | "Delete", reporter: Reporter, pod: corev1.Pod): Report {
  const text = `${spelled(verb, reporter)} ${where(reporter, pod)}`;
  return {
    done: { reason: `Successful${verb}`, message: `${text} successful` },
    failed: { reason: `Failed${verb}`, text: `${text} failed error: ` },
  };
}

export function claimCreation(reporter: Reporter, pod: corev1.Pod, name: string): Report {
  const text = `${spelled("Create", reporter)} Claim ${name}`;
  return {
    done: { reason: "SuccessfulCreate", message: `${text} ${where(reporter, pod)} success` },
    failed: { reason: "FailedCreate", text: `${text} for ${where(reporter, pod)} failed error: ` },
  };
}

/** The pod is not created, because of its claims. */
export function podBlocked(reporter: Reporter, pod: corev1.Pod, cause: string): PlannedEvent {
  const { reason, text } = podReport("Create", reporter, pod).failed;
  return { type: "Warning", reason, message: `${text}${cause}` };
}
