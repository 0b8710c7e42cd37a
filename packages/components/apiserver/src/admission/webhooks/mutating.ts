// Lets mutating webhooks change the object, one after the other.
// Source: k8s.io/apiserver pkg/admission/plugin/webhook/mutating.

import { applyJSONPatch, cloneJSON, newInternalError } from "@lenj/apimachinery";
import { annotationJSON } from "../../audit/notes.js";
import type { KubeObject } from "../../auth/ports.js";
import { Rounds } from "../matching/rounds.js";
import { convertTo } from "../matching/versioned.js";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools, MutatingAttributes } from "../ports.js";
import { failedClosed, type Invocation, Webhooks } from "./webhooks.js";

export function mutatingWebhooks(tools: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const webhooks = new Webhooks("mutating", tools);
  const rounds = new Rounds();

  /** Whether the webhook changed the object. */
  const apply = async (invocation: Invocation, write: MutatingAttributes): Promise<boolean> => {
    const { webhook, configuration, index } = invocation;
    const { name = "", failurePolicy } = webhook;
    const place = `webhook.admission.k8s.io/round_${write.isReinvocation ? 1 : 0}_index_${index}`;
    const note = (mutated: boolean): void =>
      write.addAuditAnnotation(`mutation.${place}`, JSON.stringify({ configuration, webhook: name, mutated }));
    const outcome = await webhooks.ask(invocation, write).catch((error: unknown) => {
      note(false);
      throw error;
    });
    if ("failure" in outcome) {
      note(false);
      if (failurePolicy !== "Ignore") throw failedClosed(outcome.failure);
      write.addAuditAnnotation(`failed-open.mutation.${place}`, name);
      return false;
    }
    const { patch } = outcome;
    const before = invocation.objects.object;
    if (patch.length > 0 && before === undefined)
      throw newInternalError(
        new Error(`admission webhook ${JSON.stringify(name)} attempted to modify the object, which is not supported for this operation`),
      );
    const isChanged = patch.length > 0 && before !== undefined && (await patched(invocation, patch, write));
    note(isChanged);
    if (patch.length > 0)
      write.addAuditAnnotation(
        `patch.${place}`,
        annotationJSON({ configuration, webhook: name, patch, patchType: "JSONPatch" }),
        "Request",
      );
    return isChanged;
  };

  const patched = async ({ objects }: Invocation, patch: readonly object[], write: MutatingAttributes): Promise<boolean> => {
    let next: KubeObject;
    try {
      next = applyJSONPatch(cloneJSON(objects.object) as never, patch as never) as KubeObject;
    } catch (error) {
      throw newInternalError(error);
    }
    return write.replaceObject(await convertTo(tools.resources, write, next, write.kind));
  };

  return {
    name: "MutatingAdmissionWebhook",
    handles: () => true,
    admit: async (write) => {
      const configured = webhooks.for(write);
      if (configured.length === 0) return;
      const round = rounds.open(write);
      for (const candidate of configured) {
        const { webhook, configuration, index } = candidate;
        const id = `${configuration}/${webhook.name}/${index}`;
        const invocation = await webhooks.match(candidate, write);
        if (invocation === undefined || !round.isDue(id)) continue;
        round.onSeen(id, { isChanged: await apply(invocation, write), isRepeatable: webhook.reinvocationPolicy === "IfNeeded" });
      }
      round.end();
    },
  };
}
