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
      const ask = async (invocation: Invocation, position: number): Promise<void> => {
        const outcome = await webhooks.ask(invocation, write);
        if ("patch" in outcome) return;
        const { name = "", failurePolicy } = invocation.webhook;
        if (failurePolicy !== "Ignore") throw failedClosed(outcome.failure);
        write.addAuditAnnotation(`failed-open.validating.webhook.admission.k8s.io/round_0_index_${position}`, name);
      };
      // All are awaited, and the client learns of the refusal that arrived first.
      const refusals: unknown[] = [];
      await Promise.all(wanted.map((invocation, position) => ask(invocation, position).catch((error: unknown) => refusals.push(error))));
      if (refusals.length > 0) throw refusals[0];
    },
  };
}
