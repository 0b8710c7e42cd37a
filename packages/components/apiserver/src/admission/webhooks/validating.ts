// Asks all validating webhooks at once about the final object. Source: k8s.io/apiserver pkg/admission/plugin/webhook/validating.
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { failedClosed, type Invocation, Webhooks } from "./webhooks.js";

export function validatingWebhooks(tools: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const webhooks = new Webhooks("validating", tools);
  return {
    name: "ValidatingAdmissionWebhook",
    handles: () => true,
    validate: async (write) => {
      const wanted: Invocation[] = [];
      for (const configured of webhooks.for(write)) {
        const invocation = await webhooks.match(configured, write);
        if (invocation !== undefined) wanted.push(invocation);
      }
      const answers = await Promise.allSettled(
        wanted.map(async (invocation, position) => {
          const outcome = await webhooks.ask(invocation, write);
          if ("patch" in outcome) return;
          const { name = "", failurePolicy } = invocation.webhook;
          if (failurePolicy !== "Ignore") throw failedClosed(outcome.failure);
          write.addAuditAnnotation(`failed-open.validating.webhook.admission.k8s.io/round_0_index_${position}`, name);
        }),
      );
      // The first by name is told, so that the same write gets the same answer.
      const refused = answers.find((answer) => answer.status === "rejected");
      if (refused !== undefined) throw refused.reason;
    },
  };
}
