// How Lenj's discovery and OpenAPI differ from upstream's. docs/reference/feature-gates-and-apis.md lists the same for users.
// A difference is a line of facts.ts after "lenj " or "upstream ", whichever server alone has it.

/** The releases in which the difference exists, and its pattern. */
export const explained: readonly (readonly [releases: RegExp, difference: RegExp])[] = [
  // Upstream's clusters get this group from an add-on.
  [/./, /^lenj .*metrics/],
  // OpenAPI does not describe the paths outside the resource API, their types, or watch events.
  [/./, /^upstream only-v2 path \/(api\/|apis\/([^/]+\/)?|version\/|logs\/\S*|\.well-known\/\S+|openid\/\S+) /],
  [/./, /^upstream only-v2 field (\S+\.version\.Info|meta\.v1\.(APIGroup|APIGroupList|APIVersions|GroupVersionFor\w+|ServerAddress\w+))\./],
  [/./, /^upstream field meta\.v1\.WatchEvent\./],
  // List and map markers that have no effect.
  [/./, / field \S+\.(APIServiceSpec\.caBundle|PersistentVolumeClaimStatus\.allocatedResourceStatuses|APIResource\.verbs) /],
  [/3[34]/, / field \S+\.(CertificateSigningRequestSpec\.request|CertificateSigningRequestStatus\.certificate|Status\.details) /],
  // Enums are those of 1.36.
  [/3[34]/, / enum (core\.v1\.Toleration\.operator|admissionregistration\.v1\.\w*RuleWithOperations\.scope) /],
  [/34/, / enum (resource\.v1\.\w+\.(source|allocationMode|effect)|\S+\.MutatingWebhook\.reinvocationPolicy) /],
  // Upstream stores these in a beta version, or has stopped doing so: storageVersionHash differs.
  [/33/, / resource apis\/networking\.k8s\.io\/v1\/(ipaddresses|servicecidrs) /],
  [/34/, / resource apis\/resource\.k8s\.io\/v1\/\w+ /],
  [/3[67]/, / resource apis\/storage\.k8s\.io\/v1\/volumeattributesclasses /],
  [/37/, / resource apis\/admissionregistration\.k8s\.io\/v1\/mutatingadmissionpolic\w+ /],
  // Off by default upstream.
  [/37/, /^lenj .*storagemigration(\.k8s\.io\/|\.)v1beta1|^upstream group storagemigration/],
  [/3[56]/, / field meta\.v1\.GroupResource\./],
  // What 1.37 lacks.
  [/37/, /^upstream .*podcertificaterequest/i],
  [/37/, /csinodes\/(\{name\}\/)?status| aggregated storage\.k8s\.io\/v1\/csinodes /],
  [/37/, / field core\.v1\.PodStatus\.nodeAllocatableResourceClaimStatuses /],
  // Recorded from source trees, whose documents lack these.
  [/3[567]/, /^lenj (enum |aggregated \/v1\/)/],
];
