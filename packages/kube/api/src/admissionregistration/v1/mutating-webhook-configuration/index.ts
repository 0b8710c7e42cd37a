import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defineWebhookConfiguration } from "../webhook-configuration.js";

export const mutatingWebhookConfiguration = defineWebhookConfiguration<admissionregistrationv1.MutatingWebhookConfiguration>(
  "MutatingWebhookConfiguration",
  "Sqi0GUgDaX0=",
);
