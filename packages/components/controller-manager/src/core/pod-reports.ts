// Events about the pods that a controller makes and deletes. Source: pkg/controller/controller_utils.go RealPodControl.
import type { Action, ActionReport } from "@lenj/controller-runtime";

export const podCreation = {
  done: { reason: "SuccessfulCreate", text: "Created pod: " },
  failed: { reason: "FailedCreate", text: "Error creating: " },
} as const satisfies ActionReport;

/** Upstream's controllers send no pod without labels. */
export const NO_LABELS = "unable to create pods, no labels";
export const lacksLabels = ({ verb, object }: Action): boolean =>
  verb === "create" && Object.keys(object.metadata?.labels ?? {}).length === 0;

export const podDeletion = {
  done: { reason: "SuccessfulDelete", text: "Deleted pod: " },
  failed: { reason: "FailedDelete", text: "Error deleting: " },
} as const satisfies ActionReport;
