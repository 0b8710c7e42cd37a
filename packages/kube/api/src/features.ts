// Everything in which defaults, validation and warnings depend on the release or on a feature gate.
// The fields that a gate drops are marked in proto/k8s instead.
//
// Owns:  the features of the hook that is running. Upstream's rules read a global in the same places.
// F1. Hooks are synchronous, so servers with different features can share a process.
// F2. Outside the hooks of `withFeatures`, the rules are those of the default release.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import { kubernetesRelease } from "@lenj/base";

/** Each gate that a rule reads, and whether it is on in the default release. */
export const ruleGates = {
  /** A bound pod cannot get a nominated node. */
  ClearingNominatedNodeNameAfterBinding: true,
  /** A CSIDriver with token requests is advised to take the tokens as secrets. */
  CSIServiceAccountTokenSecrets: true,
  /** A device constraint may have `distinctAttribute`. */
  DRAConsumableCapacity: true,
  /** The sources of a variable include `fileKeyRef`. */
  EnvFiles: true,
  /** An autoscaler has a generation. */
  HPAGeneration: false,
  /** An autoscaler may have `minReplicas: 0`. */
  HPAScaleToZero: false,
  /** An image volume has a default pull policy. */
  ImageVolume: true,
  /** A pod with resources of its own can be resized. */
  InPlacePodLevelResourcesVerticalScaling: true,
  /** Init containers other than sidecars can be resized. */
  InPlacePodVerticalScalingInitContainers: true,
  /** A Job may name its controller, and the transitions of its status are validated. */
  JobManagedBy: true,
  /** A Job has a default `podReplacementPolicy`. */
  JobPodReplacementPolicy: true,
  /** Names of admission objects that end in ".static.k8s.io" are rejected, instead of getting a warning. */
  ManifestBasedAdmissionControlConfig: false,
  /** The `matchLabelKeys` of a spread constraint are merged into its selector. */
  MatchLabelKeysInPodTopologySpreadSelectorMerge: true,
  /** A StatefulSet's `maxUnavailable` defaults to 1. */
  MaxUnavailableStatefulSet: false,
  /** The volume limit in a CSINode may change. */
  MutableCSINodeAllocatableCount: true,
  /** The resources in a suspended Job's template may change. */
  MutablePodResourcesForSuspendedJobs: true,
  /** Where a suspended Job's pods run may change even if the Job has run before. */
  MutableSchedulingDirectivesForSuspendedJobs: true,
  /** The annotation for the cost of a pod's deletion is validated. */
  PodDeletionCost: true,
  /** A pod's own limits give it requests. */
  PodLevelResources: true,
  /** A pod's own requests and limits complete each other when it is created. */
  PodLevelResourcesFixDefaulting: false,
  /** A Service may prefer the same zone or node. */
  PreferSameTrafficDistribution: true,
  /** A Service's name may begin with a digit. */
  RelaxedServiceNameValidation: true,
  /** Restart rules may restart all containers, and sidecars may have rules. */
  RestartAllContainersOnContainerExits: true,
  /** `seLinuxChangePolicy` may be MountOption. */
  SELinuxMount: false,
  /** Only the status subresource writes a ServiceCIDR's status. */
  ServiceCIDRStatusFieldWiping: true,
  /** Addresses have no leading zeros and no IPv4-mapped form, and CIDRs no host bits. */
  StrictIPCIDRValidation: true,
  /** The name of a PVC's attributes class is validated. */
  VolumeAttributesClass: true,
  /** A CSIDriver's `preventPodSchedulingIfMissing` defaults to false. */
  VolumeLimitScaling: false,
} as const;

/** What upstream changed without a gate, and the first release with the change. */
const changes = {
  appArmorFieldsWithoutAnnotations: "1.34",
  autoscalerTargetNeedsGroup: "1.34",
  csrVerdictsConflictAsAList: "1.34",
  cronJobDefaultsConditionPatterns: "1.34",
  headlessServiceWarnings: "1.34",
  memoryLimitsMayShrink: "1.34",
  restartPolicyOfAnyContainer: "1.34",
  statefulSetValidatesTemplates: "1.34",
  userNamespacesExcludeDevices: "1.34",
  definitionsWarnOfFormats: "1.34",
  deviceTaintEffectNone: "1.35",
  initRestartRulesNeedPolicy: "1.35",
  nameFormatsAreKnown: "1.35",
  podResizeNamesItsGate: "1.35",
  preferCloseIsDeprecated: "1.35",
  tolerationsKnowComparisons: "1.35",
  externalIPsAreDeprecated: "1.36",
  ingressClassShowsDefault: "1.36",
  initContainersResizeWithoutRestart: "1.36",
  nonStandardAddressesAreInvalid: "1.36",
  staticAdmissionNamesAreReserved: "1.36",
  storageClassParametersMayBeEmpty: "1.36",
  containerUserHas32Bits: "1.37",
  imageVolumeTemplatesNeedReference: "1.37",
} as const;

type Feature = keyof typeof ruleGates | keyof typeof changes;
type Features = ReadonlySet<string>;

function featuresOf(release: string, isGateOn: (gate: keyof typeof ruleGates) => boolean): Features {
  return new Set([
    ...(Object.keys(ruleGates) as (keyof typeof ruleGates)[]).filter(isGateOn),
    ...Object.entries(changes).flatMap(([name, since]) => (release >= since ? name : [])),
  ]);
}

let current: Features = featuresOf(kubernetesRelease, (gate) => ruleGates[gate]);

export const hasFeature = (feature: Feature): boolean => current.has(feature);

/** The declarations with the rules of a release and its gates. */
export function withFeatures(
  declarations: readonly ResourceDeclaration[],
  release: string,
  isGateOn: (gate: string) => boolean,
): ResourceDeclaration[] {
  const features = featuresOf(release, isGateOn);
  const bind =
    <A extends unknown[], R>(hook: (...args: A) => R): ((...args: A) => R) =>
    (...args) => {
      const outer = current;
      current = features;
      try {
        return hook(...args);
      } finally {
        current = outer;
      }
    };
  const bindAll = <S extends object>(strategy: S): S =>
    Object.fromEntries(
      Object.entries(strategy).map(([name, member]) => [name, typeof member === "function" ? bind(member.bind(strategy)) : member]),
    ) as S;
  return declarations.map((declaration) => ({
    ...declaration,
    validateName: bind(declaration.validateName),
    defaults: bind(declaration.defaults),
    strategy: bindAll(declaration.strategy),
    table: bindAll(declaration.table),
    subresources: declaration.subresources.map((one) => (one.strategy ? { ...one, strategy: bindAll(one.strategy) } : one)),
  }));
}
