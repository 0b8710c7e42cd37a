// Lets into a namespace what its resource quotas have room for. Last of all plugins: what is refused for another reason takes nothing.
// Source: k8s.io/apiserver pkg/admission/plugin/resourcequota.

import { quotaRulesOf } from "@lenj/api/quota";
import { hasReason } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { forbid } from "../refusal.js";
import { judge, type QuotaClaim, type ResourceQuota, type Verdict } from "./charge.js";
import { checkCoverage } from "./coverage.js";
import { QuotaLedger } from "./ledger.js";

const resourceQuotas = { group: "", resource: "resourcequotas" };
const uncounted: ReadonlySet<string> = new Set([
  "/events",
  "events.k8s.io/events",
  "/bindings",
  "authorization.k8s.io/localsubjectaccessreviews",
]);

export function resourceQuota({ reader, clock, changer, limitedResources = [] }: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const ledger = new QuotaLedger(changer);
  return {
    name: "ResourceQuota",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: async (write) => {
      const { namespace, resource, subresource, operation, object, oldObject, dryRun } = write;
      const isNamespace = resource.group === "" && resource.resource === "namespaces";
      if (namespace === "" || isNamespace || uncounted.has(`${resource.group}/${resource.resource}`) || object === undefined) return;
      const quotas = reader.list<ResourceQuota>(resourceQuotas, namespace);
      if (quotas.length === 0 && limitedResources.length === 0) return;
      const rules = quotaRulesOf(resource, (...what) => reader.list(...what));
      const claim: QuotaClaim = { rules, operation, subresource, object, old: oldObject, nowMs: clock.wallMs() };
      if (!rules.isCharged(claim)) return;
      checkCoverage(write, claim, quotas, limitedResources);
      const concerned = quotas.map((quota) => ({ quota, expected: judge(quota, claim) })).filter(({ expected }) => expected !== undefined);
      const refuseBy = (verdict: Verdict): void => {
        if (verdict !== undefined && "refusal" in verdict) throw forbid(write, verdict.refusal);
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
