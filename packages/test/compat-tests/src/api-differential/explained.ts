// Differences from kube-apiserver that are intended. A fault of Lenj never belongs here.
import { kubernetesRelease } from "@lenj/base";
import type { Finding } from "./compare.js";

interface Explanation {
  readonly reason: string;
  /** Default: all. */
  readonly releases?: RegExp;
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
    reason: "Lenj reads an empty optional list or map as absent. Upstream does so for protobuf, and tells them apart in JSON",
    cases: [
      [/\.(ports|resizePolicy|restartPolicyRules|claims|policies|sharedCounters) =\[\]$/, /^cause only upstream/],
      [/^StorageClass\S+ \S+ (update|patch|apply) parameters( =\{\}|\.sample omit)$/, /^cause only upstream/],
      [/[. ](binaryData|dependencies)( =\{\}|\.sample omit)$/, /^cause only upstream/],
      [/^PersistentVolumeClaim\S+ \S+ (update|patch|apply) spec\.resources\.requests =\{\}$/, /^cause only Lenj: spec FieldValueForbidden/],
      [/ spec\.overhead( =\{\}| add|\.memory omit)$/, /^verdict: upstream 403/],
      [/(caBundle =""|matchLabels\.sample omit|conversionReviewVersions =\[\])$/, /^object: metadata\.(managedFields|generation)/],
      [/ (update|patch|apply)(\/status)? \S+ =(\[\]|\{\})$/, /^object: metadata\.(managedFields|generation)/],
    ],
  },
  {
    reason: "A dry run does not check or allocate node ports upstream. Lenj answers as for the real write",
    cases: [[/^Service\S+ \S+ create spec\.(healthCheckNodePort|ports duplicate)/, /^cause only .*(healthCheckNodePort|nodePort) /]],
  },
  {
    reason: "Both refuse the request. Lenj checks the right to admin access in admission, so only once the claim is valid",
    cases: [[/^ResourceClaim\S+ .*adminAccess add$/, /^cause only upstream: .*adminAccess FieldValueForbidden/]],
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
    reason: "Upstream shows an absent creationTimestamp as null",
    releases: /33/,
    cases: [
      [/./, /^object: (\S+\.)?metadata\.creationTimestamp$/],
      [/./, /^object: metadata\.managedFields\S+f:metadata\.(f:creationTimestamp|\.)$/],
    ],
  },
  {
    reason: "Upstream shows the absent devices of a ResourceSlice as null",
    releases: /34/,
    cases: [[/^ResourceSlice/, /^object: (spec\.devices|metadata\.managedFields\S+f:spec\.f:devices)$/]],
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
    reason: "Upstream makes a pod with `resources: {}` BestEffort whatever its containers request. Lenj goes by the containers",
    cases: [[/^Pod\S+ resources create spec\.resources add$/, /^object: status\.qosClass$/]],
  },
];

/** Why a difference is intended; undefined when it is not. */
export function explain(requestID: string, finding: Finding, release: string = kubernetesRelease): string | undefined {
  if (finding.isRejectedByBoth && release !== kubernetesRelease)
    return `Both reject the object, and Lenj lists the causes as ${kubernetesRelease} does`;
  return explanations.find(
    ({ cases, releases = /./ }) =>
      releases.test(release) && cases.some(([request, signature]) => request.test(requestID) && signature.test(finding.signature)),
  )?.reason;
}
