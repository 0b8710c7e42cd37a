import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import { validateConditionTypes, validatePriorityLevel } from "../validation.js";

const gvk = { group: "flowcontrol.apiserver.k8s.io", version: "v1", kind: "PriorityLevelConfiguration" } as const;

export const priorityLevelConfiguration = defineResource<flowcontrolv1.PriorityLevelConfiguration>({
  gvk,
  plural: "prioritylevelconfigurations",
  scope: "Cluster",
  storageVersionHash: "Kir5PVfvNeI=",
  hasGeneration: true,
  defaults({ spec }) {
    if (spec?.exempt !== undefined) {
      spec.exempt.nominalConcurrencyShares ??= 0;
      spec.exempt.lendablePercent ??= 0;
    }
    const limited = spec?.limited;
    if (limited === undefined) return;
    limited.nominalConcurrencyShares ??= 30;
    limited.lendablePercent ??= 0;
    const queuing = limited.limitResponse?.queuing;
    if (queuing === undefined) return;
    queuing.queues ||= 64;
    queuing.handSize ||= 8;
    queuing.queueLengthLimit ||= 50;
  },
  strategy: withStatus<flowcontrolv1.PriorityLevelConfiguration>({
    validateCreate: (object) => validatePriorityLevel(object),
    validateUpdate: (object) => validatePriorityLevel(object),
  }),
  subresources: [
    statusSubresource<flowcontrolv1.PriorityLevelConfiguration>(gvk, { keepMetadata: "all", validateUpdate: validateConditionTypes }),
  ],
  table: defineTable<flowcontrolv1.PriorityLevelConfiguration>([
    name,
    [column("Type"), ({ spec }) => spec?.type ?? ""],
    [column("NominalConcurrencyShares"), ({ spec }) => spec?.limited?.nominalConcurrencyShares ?? "<none>"],
    [column("Queues"), ({ spec }) => spec?.limited?.limitResponse?.queuing?.queues ?? "<none>"],
    [column("HandSize"), ({ spec }) => spec?.limited?.limitResponse?.queuing?.handSize ?? "<none>"],
    [column("QueueLengthLimit"), ({ spec }) => spec?.limited?.limitResponse?.queuing?.queueLengthLimit ?? "<none>"],
    age,
  ]),
});
