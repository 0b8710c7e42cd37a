// What objects count against resource quotas: the same for who refuses them and for who counts them again.
//
// Every resource can be counted by `count/<resource>.<group>`; some have more to say.
// Source: kubernetes pkg/quota/v1, k8s.io/apiserver pkg/quota/v1.
import { type KubernetesObject, ownValue, Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { type Amounts, pickAmounts } from "../resources/amounts.js";
import { deviceClaimQuota, type ListObjects } from "./device-usage.js";
import { podQuota } from "./pod-usage.js";
import type { QuotaRules } from "./rules.js";

interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

const one = Quantity.of(1);
const classInfix = ".storageclass.storage.k8s.io/";

const serviceQuota: QuotaRules<corev1.Service> = {
  counts: (name) => ["count/services", "services", "services.nodeports", "services.loadbalancers"].includes(name),
  isCharged: ({ subresource }) => subresource === "",
  usage: ({ spec = {} }) => {
    const { type, ports = [], allocateLoadBalancerNodePorts } = spec;
    const isBalanced = type === "LoadBalancer";
    // Node ports are not given out yet where this is asked first: what counts is what the service wants.
    const opened = isBalanced && allocateLoadBalancerNodePorts === false ? ports.filter(({ nodePort }) => nodePort) : ports;
    return new Map([
      ["count/services", one],
      ["services", one],
      ["services.nodeports", Quantity.of(type === "NodePort" || isBalanced ? opened.length : 0)],
      ["services.loadbalancers", Quantity.of(isBalanced ? 1 : 0)],
    ]);
  },
};

const claimQuota: QuotaRules<corev1.PersistentVolumeClaim> = {
  counts: (name) =>
    name === "count/persistentvolumeclaims" || ["persistentvolumeclaims", "requests.storage"].includes(name.slice(afterClass(name))),
  isCharged: ({ subresource }) => subresource === "" || subresource === "status",
  usage: ({ spec = {}, status, metadata }) => {
    const storageClass = metadata?.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec.storageClassName ?? "";
    const wanted = spec.resources?.requests?.["storage"];
    const allocated = status?.allocatedResources?.["storage"];
    const usage = new Map([["persistentvolumeclaims", one]]);
    if (wanted !== undefined) {
      const sizes = [wanted, ...(allocated === undefined ? [] : [allocated])].map((text) => Quantity.parse(text).roundUp(0));
      usage.set(
        "requests.storage",
        sizes.reduce((most, size) => (size.compare(most) > 0 ? size : most)),
      );
    }
    const ofClass = storageClass === "" ? [] : [...usage].map(([name, size]) => [`${storageClass}${classInfix}${name}`, size] as const);
    return new Map([["count/persistentvolumeclaims", one], ...usage, ...ofClass]);
  },
  matchesScope: ({ scopeName, operator, values = [] }, { spec, status }) => {
    if (scopeName !== "VolumeAttributesClass") return false;
    const names = [
      spec?.volumeAttributesClassName,
      status?.currentVolumeAttributesClassName,
      status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
    ];
    const used = names.filter((name): name is string => Boolean(name));
    if (operator === "DoesNotExist") return used.length === 0;
    if (operator === "In") return used.some((name) => values.includes(name));
    return operator === "NotIn" ? used.length === 0 || used.some((name) => !values.includes(name)) : used.length > 0;
  },
};

function afterClass(name: string): number {
  const at = name.indexOf(classInfix);
  return at < 0 ? 0 : at + classInfix.length;
}

/** Objects that had names of their own in quotas before all could be counted. */
const aliases = new Set(["configmaps", "resourcequotas", "replicationcontrollers", "secrets"]);
const special: Readonly<Record<string, QuotaRules>> = {
  pods: podQuota as QuotaRules,
  services: serviceQuota as QuotaRules,
  persistentvolumeclaims: claimQuota as QuotaRules,
};

/** `list` is for the usage of a ResourceClaim, which depends on other objects. */
export function quotaRulesOf({ group, resource }: GroupResource, list: ListObjects = () => []): QuotaRules {
  if (group === "resource.k8s.io" && resource === "resourceclaims") return deviceClaimQuota(list) as QuotaRules;
  const known = group === "" ? ownValue(special, resource) : undefined;
  if (known !== undefined) return known;
  const names = [`count/${resource}${group === "" ? "" : `.${group}`}`, ...(group === "" && aliases.has(resource) ? [resource] : [])];
  const usage: Amounts = new Map(names.map((name) => [name, one]));
  return {
    counts: (name) => names.includes(name),
    isCharged: ({ operation, subresource }) => operation === "CREATE" && subresource === "",
    usage: () => usage,
  };
}

/** Whether the quota limits something of this resource, and its scopes hold the object. */
export function isInQuota(quota: corev1.ResourceQuota, hard: readonly string[], rules: QuotaRules, object: KubernetesObject): boolean {
  const selectors: corev1.ScopedResourceSelectorRequirement[] = [
    ...(quota.spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" as const })),
    ...(quota.spec?.scopeSelector?.matchExpressions ?? []),
  ];
  return hard.some((name) => rules.counts(name)) && selectors.every((selector) => rules.matchesScope?.(selector, object) === true);
}

/** What `objects` of one resource take of the quota together: an amount, maybe none, for each name that is about them. */
export function usageInQuota(
  quota: corev1.ResourceQuota,
  { rules, objects, nowMs }: { readonly rules: QuotaRules; readonly objects: readonly KubernetesObject[]; readonly nowMs: number },
): Amounts {
  const hard = Object.keys(quota.spec?.hard ?? {}).filter((name) => rules.counts(name));
  const used = new Map(hard.map((name) => [name, Quantity.zero]));
  for (const object of objects) {
    if (!isInQuota(quota, hard, rules, object)) continue;
    for (const [name, amount] of pickAmounts(rules.usage(object, nowMs), (name) => used.has(name)))
      used.set(name, (used.get(name) as Quantity).add(amount));
  }
  return used;
}
