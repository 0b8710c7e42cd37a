// The order of groups and versions in discovery, by which clients resolve an ambiguous name.
// Source: pkg/controlplane/apiserver/aggregator.go, cmd/kube-apiserver, controllers/crdregistration.

/** Higher numbers come first. */
export interface Priorities {
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
}

export const customPriorities: Priorities = { groupPriorityMinimum: 1_000, versionPriority: 100 };

/**
 * metrics.k8s.io is left out on purpose: its APIService belongs to whoever installs metrics-server, and Helm refuses to install over an
 * existing object. Without that APIService, this server serves the group.
 */
const groupPriorities: Readonly<Record<string, number>> = {
  "": 18_000,
  apps: 17_800,
  "events.k8s.io": 17_750,
  "authentication.k8s.io": 17_700,
  "authorization.k8s.io": 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  "certificates.k8s.io": 17_300,
  "networking.k8s.io": 17_200,
  policy: 17_100,
  "rbac.authorization.k8s.io": 17_000,
  "storage.k8s.io": 16_800,
  "apiextensions.k8s.io": 16_700,
  "admissionregistration.k8s.io": 16_700,
  "scheduling.k8s.io": 16_600,
  "coordination.k8s.io": 16_500,
  "node.k8s.io": 16_300,
  "discovery.k8s.io": 16_200,
  "resource.k8s.io": 16_200,
  "flowcontrol.apiserver.k8s.io": 16_100,
};
/** The only version of most groups has 15. */
const versionPriorities: Readonly<Record<string, number>> = {
  "/v1": 1,
  "autoscaling/v2": 30,
  "resource.k8s.io/v1": 21,
  "resource.k8s.io/v1beta1": 9,
  "flowcontrol.apiserver.k8s.io/v1": 21,
};

/** Those of the APIService of a built-in version; undefined if it has none. */
export function builtinPriorities(group: string, version: string): Priorities | undefined {
  const groupPriorityMinimum = groupPriorities[group];
  return groupPriorityMinimum === undefined
    ? undefined
    : { groupPriorityMinimum, versionPriority: versionPriorities[`${group}/${version}`] ?? 15 };
}

/** A built-in group without an APIService comes last of the built-in ones, except the group of APIService itself. */
export function ownPriorities(group: string, version: string, isCustom: boolean): Priorities {
  if (isCustom) return customPriorities;
  const groupPriorityMinimum = group === "apiregistration.k8s.io" ? 20_001 : 16_000;
  return builtinPriorities(group, version) ?? { groupPriorityMinimum, versionPriority: 15 };
}
