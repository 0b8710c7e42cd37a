import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defineWebhookConfiguration } from "../webhook-configuration.js";

export const validatingWebhookConfiguration = defineWebhookConfiguration<admissionregistrationv1.ValidatingWebhookConfiguration>(
  "ValidatingWebhookConfiguration",
  "B0wHjQmsGNk=",
);
