// Lets into a namespace what its resource quotas have room for. Last of all plugins: what is refused for another reason takes nothing.
// Source: k8s.io/apiserver pkg/admission/plugin/resourcequota.

import { quotaRulesOf } from "@lenj/api/quota";
import { hasReason, newForbidden } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { judge, type QuotaClaim, type ResourceQuota, type Verdict } from "./charge.js";
import { QuotaLedger } from "./ledger.js";

const resourceQuotas = { group: "", resource: "resourcequotas" };

export function resourceQuota({ reader, clock, changer }: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const ledger = new QuotaLedger(changer);
  return {
    name: "ResourceQuota",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: async ({ namespace, resource, subresource, operation, object, oldObject, name, dryRun }) => {
      const isNamespace = resource.group === "" && resource.resource === "namespaces";
      if (namespace === "" || isNamespace || resource.resource === "events" || object === undefined) return;
      const quotas = reader.list<ResourceQuota>(resourceQuotas, namespace);
      if (quotas.length === 0) return;
      const rules = quotaRulesOf(resource);
      const claim: QuotaClaim = { rules, operation, subresource, object, old: oldObject, nowMs: clock.wallMs() };
      if (!rules.isCharged(claim)) return;
      const concerned = quotas.map((quota) => ({ quota, expected: judge(quota, claim) })).filter(({ expected }) => expected !== undefined);
      const refuseBy = (verdict: Verdict): void => {
        if (verdict !== undefined && "refusal" in verdict)
          throw newForbidden(resource, name || (object.metadata?.name ?? ""), verdict.refusal);
      };
      if (dryRun) {
        for (const { expected } of concerned) refuseBy(expected);
        return;
      }
      // Who will refuse is asked first, so that there is seldom something to give back.
      concerned.sort((a, b) => Number(isRefusal(b.expected)) - Number(isRefusal(a.expected)));
      const booked: { quota: ResourceQuota; verdict: Verdict }[] = [];
      try {
        for (const { quota } of concerned) {
          const verdict = await claimed(ledger, quota, claim);
          refuseBy(verdict);
          booked.push({ quota, verdict });
        }
      } catch (error) {
        await Promise.allSettled(booked.map(({ quota, verdict }) => ledger.giveBack(quota, verdict)));
        throw error;
      }
    },
  };
}

const isRefusal = (verdict: Verdict): boolean => verdict !== undefined && "refusal" in verdict;

async function claimed(ledger: QuotaLedger, quota: ResourceQuota, claim: QuotaClaim): Promise<Verdict> {
  return await ledger.claim(quota, claim).catch(ignoring(hasReason("NotFound")));
}
