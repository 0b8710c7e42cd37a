// Watches policies, and the definitions that say what custom objects look like.
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { type Definition, loadObjectTypes, type ObjectTypes } from "./object-types.js";
import { planPolicyStatus, policies } from "./plan.js";

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;

export function createPolicyStatusController(context: ControllerContext): Controller {
  const informer = context.informers.informer<admissionregistrationv1.ValidatingAdmissionPolicy>(policies);
  const defined = context.informers.informer<Definition>(definitions);
  let loading: Promise<ObjectTypes> | undefined;
  return defineController(context, {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingAdmissionPolicy",
    name: "validatingadmissionpolicy_status",
    component: "validatingadmissionpolicy-status-controller",
    resource: policies,
    workers: 5,
    watches: [watch(informer, itself), watch(defined)],
    observe: async (name) => {
      const object = informer.lister.getByKey(name);
      if (object === undefined || (object.status?.observedGeneration ?? 0) >= (object.metadata?.generation ?? 0)) return undefined;
      loading ??= loadObjectTypes(() => defined.lister.list());
      const types = await (context.external?.(loading) ?? loading);
      const { paramKind, matchConstraints } = object.spec ?? {};
      return {
        object,
        types: types.ofRules(matchConstraints?.resourceRules ?? []),
        params: paramKind && types.ofKind(paramKind.apiVersion ?? "", paramKind.kind ?? "")?.type,
      };
    },
    plan: planPolicyStatus,
  });
}
