// Events about the pods that a controller makes and deletes. Source: pkg/controller/controller_utils.go RealPodControl.
import type { ActionReport } from "@lenj/controller-runtime";

export const podCreation = {
  done: { reason: "SuccessfulCreate", text: "Created pod: " },
  failed: { reason: "FailedCreate", text: "Error creating: " },
} as const satisfies ActionReport;

export const podDeletion = {
  done: { reason: "SuccessfulDelete", text: "Deleted pod: " },
  failed: { reason: "FailedDelete", text: "Error deleting: " },
} as const satisfies ActionReport;
