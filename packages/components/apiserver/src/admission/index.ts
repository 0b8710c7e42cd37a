import { kubernetesRelease } from "@lenj/base";
import { isGateOn } from "@lenj/component-base/emulation";
import { certificateApproval, certificateSigning, certificateSubjectRestriction, clusterTrustBundleAttest } from "./certificates.js";
import { persistentVolumeClaimResize, storageObjectInUseProtection } from "./claims.js";
import { declaredFeatureValidator } from "./declared-features.js";
import { defaultIngressClass, defaultStorageClass } from "./default-classes.js";
import { defaultTolerationSeconds } from "./default-toleration-seconds.js";
import { deviceClaims } from "./device-claims.js";
import { warnOfInertKinds } from "./inert-kinds.js";
import { limitRanger } from "./limit-ranger.js";
import { namespaceLifecycle } from "./namespace-lifecycle.js";
import { nodeRestriction } from "./node-restriction.js";
import { alwaysAdmit, alwaysDeny } from "./optional/always.js";
import { alwaysPullImages } from "./optional/always-pull-images.js";
import { denyExternalIPs } from "./optional/deny-external-ips.js";
import { denyPrivileged } from "./optional/deny-privileged.js";
import { eventRateLimit } from "./optional/event-rate-limit.js";
import { extendedResourceToleration } from "./optional/extended-resource-toleration.js";
import { imagePolicyWebhook } from "./optional/image-policy.js";
import { limitAntiAffinity } from "./optional/limit-anti-affinity.js";
import { namespaceAutoProvision, namespaceExists } from "./optional/namespaces.js";
import { ownerReferences } from "./optional/owner-references.js";
import { podNodeSelector } from "./optional/pod-node-selector.js";
import { podTolerationRestriction } from "./optional/pod-toleration-restriction.js";
import { podResizeValidator } from "./pod-resize.js";
import { podSecurity } from "./pod-security/plugin.js";
import { podTopologyLabels } from "./pod-topology-labels.js";
import { expressionCheck } from "./policies/check-expressions.js";
import { mutatingPolicies } from "./policies/mutating.js";
import { validatingPolicies } from "./policies/validating.js";
import type { AdmissionDependencies, AdmissionModule, AdmissionPlugin, AdmissionTools } from "./ports.js";
import { priority } from "./priority.js";
import { rbacEscalation } from "./rbac-escalation.js";
import { resourceQuota } from "./resource-quota/plugin.js";
import { runtimeClass } from "./runtime-class.js";
import { serviceAccount } from "./service-account.js";
import { taintNodesByCondition } from "./taint-nodes-by-condition.js";
import { mutatingWebhooks } from "./webhooks/mutating.js";
import { validatingWebhooks } from "./webhooks/validating.js";

export { AdmissionChain } from "./chain.js";

/** Upstream enables them by default, but they act only behind gates that Lenj does not have. */
const pluginsOfAbsentFeatures = ["JobValidation", "PodGroupProtection", "PodGroupWorkloadExists"];

/** The plugins that are on, in upstream's order. Throws Error for a name that no plugin has. */
export function createAdmission(dependencies: AdmissionDependencies & AdmissionTools): AdmissionModule {
  const escalation = rbacEscalation(dependencies);
  const { emulation = { release: kubernetesRelease, gates: {} } } = dependencies;
  /** `isActive` false: the name is known, but the plugin does nothing in this version. */
  const known: readonly { readonly plugin: AdmissionPlugin; readonly isDefault: boolean; readonly isActive?: boolean }[] = [
    { plugin: alwaysAdmit, isDefault: false },
    { plugin: namespaceAutoProvision(dependencies), isDefault: false },
    { plugin: namespaceLifecycle(dependencies), isDefault: true },
    { plugin: namespaceExists(dependencies), isDefault: false },
    { plugin: limitAntiAffinity, isDefault: false },
    { plugin: limitRanger(dependencies), isDefault: true },
    { plugin: serviceAccount(dependencies), isDefault: true },
    { plugin: nodeRestriction(dependencies), isDefault: false },
    { plugin: taintNodesByCondition, isDefault: true },
    { plugin: alwaysPullImages, isDefault: false },
    { plugin: imagePolicyWebhook(dependencies), isDefault: false },
    { plugin: podSecurity(dependencies), isDefault: true },
    { plugin: podNodeSelector(dependencies), isDefault: false },
    { plugin: priority(dependencies), isDefault: true },
    { plugin: defaultTolerationSeconds(dependencies.tolerationSeconds), isDefault: true },
    { plugin: podTolerationRestriction(dependencies), isDefault: false },
    { plugin: eventRateLimit(dependencies), isDefault: false },
    { plugin: extendedResourceToleration, isDefault: false },
    { plugin: defaultStorageClass(dependencies), isDefault: true },
    { plugin: storageObjectInUseProtection, isDefault: true },
    { plugin: ownerReferences(dependencies), isDefault: false },
    { plugin: persistentVolumeClaimResize(dependencies), isDefault: true },
    { plugin: runtimeClass(dependencies), isDefault: true },
    { plugin: certificateApproval(dependencies), isDefault: true },
    { plugin: certificateSigning(dependencies), isDefault: true },
    { plugin: clusterTrustBundleAttest(dependencies), isDefault: true },
    { plugin: certificateSubjectRestriction, isDefault: true },
    { plugin: defaultIngressClass(dependencies), isDefault: true },
    { plugin: denyExternalIPs, isDefault: false },
    { plugin: podTopologyLabels(dependencies), isDefault: true, isActive: isGateOn("PodTopologyLabelsAdmission", emulation) },
    { plugin: declaredFeatureValidator(dependencies), isDefault: true, isActive: isGateOn("NodeDeclaredFeatures", emulation) },
    { plugin: podResizeValidator(dependencies), isDefault: true, isActive: emulation.release >= "1.36" },
    { plugin: mutatingPolicies(dependencies), isDefault: true },
    { plugin: mutatingWebhooks(dependencies), isDefault: true },
    { plugin: validatingPolicies(dependencies), isDefault: true },
    { plugin: validatingWebhooks(dependencies), isDefault: true },
    { plugin: warnOfInertKinds(), isDefault: true },
    { plugin: resourceQuota(dependencies), isDefault: true },
    { plugin: alwaysDeny, isDefault: false },
  ];
  const names = new Set([...known.map(({ plugin }) => plugin.name), ...pluginsOfAbsentFeatures]);
  for (const name of [...dependencies.enabled, ...dependencies.disabled]) {
    if (!names.has(name)) throw new Error(`Unknown admission plugin ${JSON.stringify(name)}: must be one of ${[...names].join(", ")}`);
  }
  const both = dependencies.enabled.filter((name) => dependencies.disabled.includes(name));
  if (both.length > 0) throw new Error(`[${both.join(" ")}] in enable-admission-plugins and disable-admission-plugins overlapped`);
  const plugins = known
    .filter(({ isActive = true }) => isActive)
    .filter(
      ({ plugin, isDefault }) => (isDefault || dependencies.enabled.includes(plugin.name)) && !dependencies.disabled.includes(plugin.name),
    )
    .map(({ plugin }) => plugin);
  const lacksRules = { EventRateLimit: dependencies.eventLimits === undefined, ImagePolicyWebhook: dependencies.imagePolicy === undefined };
  for (const { name } of plugins)
    if (Object.hasOwn(lacksRules, name) && lacksRules[name as keyof typeof lacksRules])
      throw new Error(`Admission plugin ${name} needs a configuration: set --admission-control-config-file`);
  return {
    // No plugins that could be switched off: upstream checks it where the objects are stored.
    plugins: [
      escalation,
      deviceClaims(dependencies),
      expressionCheck,
      ...(dependencies.deniesPrivileged === true ? [denyPrivileged] : []),
      ...plugins,
    ],
    hooks: [],
    close: () => {
      escalation.close();
      return Promise.resolve();
    },
  };
}
