// Differences from kube-apiserver that are intended. A fault of Lenj never belongs here.
import { kubernetesRelease } from "@lenj/base";
import type { Finding } from "./compare.js";

interface Explanation {
  readonly reason: string;
  /** Default: all. */
  readonly releases?: RegExp;
  /** Only where both servers find the object invalid. */
  readonly isOfCauses?: true;
  /** Each pair is matched against the request's id and the finding's signature. */
  readonly cases: readonly (readonly [request: RegExp, signature: RegExp])[];
}

/** Warnings that only Lenj sends. */
export const idleFieldWarning = /has no effect|it is as with Recursive|no controller acts on/;

const explanations: readonly Explanation[] = [
  {
    reason: "Lenj warns about fields and objects that it stores and does not act on",
    cases: [[/./, new RegExp(`^warning only Lenj: .*(${idleFieldWarning.source})`)]],
  },
  {
    reason: "Both refuse the request: upstream as an internal error, Lenj with the reason",
    cases: [[/./, /^verdict: upstream 500 , Lenj 4\d\d /]],
  },

  {
    reason: "Both refuse to change an immutable spec. Lenj compiles device selectors in admission, so it does not also report their syntax",
    cases: [
      [
        /^ResourceClaimTemplate\S+ \S+ (update|patch|apply) .*cel\.expression /,
        /^cause only upstream: .*cel\.expression FieldValueInvalid/,
      ],
    ],
  },
  {
    reason: "Upstream raises the generation for a field that it then drops",
    cases: [
      [
        /^EndpointSlice\S+ .*(deprecatedTopology|forNodes)|^ResourceSlice\S+ .*(perDeviceNodeSelection|sharedCounters)/,
        /^object: metadata\.generation$/,
      ],
    ],
  },
  {
    reason: "A kube-apiserver built from OpenShift's sources lets everybody read /.well-known, and Kubernetes does not",
    cases: [[/^SelfSubjectRulesReview/, /^object: status\.nonResourceRules\..*"\/\.well-known","\/\.well-known\/\*"/]],
  },
  {
    reason: "A warning quotes a message of validation, which Lenj words as 1.36 does",
    releases: /3[34]/,
    cases: [[/preference\.matchExpressions\[0\]\.values\[0\] ="x+…/, /^warning only /]],
  },
  {
    reason: "CRDs and custom resources follow the rules of 1.36",
    releases: /3[345]/,
    cases: [
      [/^CustomResourceDefinition/, /^warning only Lenj: unrecognized format/],
      [/^Widget\S+ \S+ \w+\/status (metadata|everything)$/, /^object: metadata\.managedFields/],
    ],
  },
  {
    reason: "Upstream gives owners to fields that the endpoint does not write",
    releases: /3[345]/,
    cases: [[/^ServiceCIDR|^ResourceClaim\S+ \S+ \w+\/status (metadata|everything)$/, /^object: metadata\.managedFields/]],
  },
  {
    reason: "Lenj does not repeat the identity that the client wrote into the status of a failed TokenReview",
    cases: [[/^TokenReview\S+ \S+ create status/, /^object: status\.(user|audiences)/]],
  },
  {
    reason: "Both refuse the object. Upstream later changed the type or the path of this cause, and Lenj reports it as 1.36 does",
    releases: /3[34]/,
    isOfCauses: true,
    cases: [
      [/^Pod\./, /: status\.resourceClaimStatuses\[\]\.resourceClaimName FieldValueInvalid$/],
      [/^PersistentVolumeClaim/, /: status\.allocatedResourceStatus(es)? /],
      [/^CronJob/, /\.onPodConditions\[\]\.status FieldValue(Required|NotSupported)$/],
      [/^HorizontalPodAutoscaler/, /: spec\.maxReplicas FieldValueRequired$/],
      [/^Job/, /: status\.startTime FieldValue(Required|Invalid)$/],
      [/^StorageClass/, /: (provisioner|parameters|reclaimPolicy|volumeBindingMode) FieldValue(Forbidden|Invalid)$/],
      [/^VolumeAttachment/, /: spec\.attacher FieldValue(Invalid|TooLong)$/],
      [/^RuntimeClass/, /: (handler|scheduling\.tolerations\S+) /],
      [/^PriorityLevelConfiguration/, /: spec\.(limited\.limitResponse\.)?type FieldValue(Required|NotSupported)$/],
      [/^Resource(Claim|Slice)/, /\[\](\.(name|uid|deviceID))? FieldValueDuplicate$/],
      [/^ResourceClaim/, /\.(match|distinct)Attribute FieldValue(Required|Invalid)$/],
      [/^ResourceSlice/, /: spec\.devices\[\]\.(attributes|capacity)(\[.*\])? FieldValue(Required|Invalid)$/],
    ],
  },
  {
    reason: "Both refuse the object. Upstream also reported what follows from the first mistake, and Lenj stops there as 1.36 does",
    releases: /3[34]/,
    isOfCauses: true,
    cases: [
      [/./, /^cause only upstream: \S+\.(driver|drivers\[\]\.name) FieldValueInvalid$/],
      [/^Pod\./, /^cause only upstream: spec\.topologySpreadConstraints\[\]\.matchLabelKeys\[\] FieldValueInvalid$/],
      [/^ResourceClaim\S* \S+ (update|patch|apply) spec/, /^cause only upstream: (spec\.)+devices\./],
      [/^ResourceClaim\S* \S+ create \S+\.firstAvailable/, /^cause only upstream: \S+\.firstAvailable\[\]\./],
    ],
  },
];

/** Why a difference is intended; undefined when it is not. */
export function explain(requestID: string, finding: Finding, release: string = kubernetesRelease): string | undefined {
  return explanations.find(
    ({ cases, releases = /./, isOfCauses }) =>
      releases.test(release) &&
      (!isOfCauses || finding.isRejectedByBoth) &&
      cases.some(([request, signature]) => request.test(requestID) && signature.test(finding.signature)),
  )?.reason;
}
