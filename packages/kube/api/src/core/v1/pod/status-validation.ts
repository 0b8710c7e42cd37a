// What kubelets and the scheduler may write into a pod's status. Source: kubernetes pkg/apis/core/validation (ValidatePodStatusUpdate).
import {
  duplicate,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  isQualifiedName,
  required,
  tooLong,
  validateImmutable,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { addressWarnings, checkDualStack, checkIP } from "../../../validation/addresses.js";
import {
  checkEach,
  checkGivenRule,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRange,
  checkRequired,
  checkRequiredRule,
  checkRule,
  checkUnique,
} from "../../../validation/checks.js";
import { warnEach } from "../../../validation/warnings.js";
import { validateChangedAnnotations } from "../pod-spec/annotation-validation.js";

const path = FieldPath.of("status");
const idMax = 2 ** 31 - 1;
const statusLists = {
  containerStatuses: "containers",
  initContainerStatuses: "initContainers",
  ephemeralContainerStatuses: "ephemeralContainers",
} as const;
type StatusList = keyof typeof statusLists;

export function validatePodStatusUpdate(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const { status = {}, spec = { containers: [] } } = pod;
  const nominated = status.nominatedNodeName === old.status?.nominatedNodeName ? undefined : status.nominatedNodeName;
  return [
    ...validateChangedAnnotations(pod, old),
    ...checkEach(status.conditions, path.child("conditions"), (condition, at) => [
      ...checkGeneration(condition, at),
      ...checkRule(condition.type, at.child("Type"), isQualifiedName),
    ]),
    ...checkOptionalRule(nominated, path.child("nominatedNodeName"), isDNS1123Subdomain),
    ...(nominated && spec.nodeName && hasFeature("ClearingNominatedNodeNameAfterBinding")
      ? [forbidden(path.child("nominatedNodeName"), "may not be set on pods that are already bound to a node")]
      : []),
    ...checkGeneration(status, path),
    ...(old.status?.qosClass === undefined ? [] : validateImmutable(status.qosClass, old.status.qosClass, path.child("qosClass"))),
    ...(Object.keys(statusLists) as StatusList[]).flatMap((field) => [
      ...validateTransitions(pod, old, field),
      ...checkEach(status[field], path.child(field), (each, at) => validateContainerStatus(each, spec, field, at)),
    ]),
    ...validateClaimStatuses(status, spec),
    ...validateExtendedClaim(status.extendedResourceClaimStatus, spec, path.child("extendedResourceClaimStatus")),
    ...validateAddresses(status),
  ];
}

export function podStatusWarnings({ status }: corev1.Pod): string[] {
  return (["podIPs", "hostIPs"] as const).flatMap((field) =>
    warnEach(status?.[field], path.child(field), ({ ip }, at) => addressWarnings(ip, at.child("ip"))),
  );
}

function checkGeneration({ observedGeneration = 0 }: Pick<corev1.PodStatus, "observedGeneration">, at: FieldPath): FieldError[] {
  return observedGeneration < 0 ? [invalid(at.child("observedGeneration"), observedGeneration, "must be a non-negative integer")] : [];
}

function validateAddresses(status: corev1.PodStatus): FieldError[] {
  const first = status.hostIPs?.[0]?.ip;
  return [
    ...(first === undefined || first === (status.hostIP ?? "")
      ? []
      : [invalid(path.child("hostIPs").index(0).child("ip"), first, "must be equal to `hostIP`")]),
    ...(["podIPs", "hostIPs"] as const).flatMap((field) => {
      const addresses = (status[field] ?? []).map(({ ip = "" }) => ip);
      return [...checkEach(addresses, path.child(field), checkIP), ...checkDualStack(addresses, path.child(field), "IP")];
    }),
  ];
}

function validateContainerStatus(status: corev1.ContainerStatus, spec: corev1.PodSpec, field: StatusList, at: FieldPath): FieldError[] {
  const errors = validateUser(status.user?.linux, spec.os?.name, at.child("user", "linux"));
  const { allocatedResourcesStatus: allocated } = status;
  if (allocated === undefined) return errors;
  const where = at.child("allocatedResourcesStatus");
  if (field === "ephemeralContainerStatuses") return [...errors, forbidden(where, "must not be specified in container status")];
  const container = spec[statusLists[field]]?.find(({ name }) => name === status.name);
  return [...errors, ...checkEach(allocated, where, (resource, place) => validateResourceStatus(resource, container, place))];
}

function validateUser(user: corev1.LinuxContainerUser | undefined, os: string | undefined, at: FieldPath): FieldError[] {
  if (user === undefined) return [];
  if (os === "windows") return [forbidden(at, "cannot be set for a windows pod")];
  return [
    ...checkRange(user.uid, at.child("uid"), 0, hasFeature("containerUserHas32Bits") ? 2 ** 32 - 1 : idMax),
    ...checkRange(user.gid, at.child("gid"), 0, idMax),
    ...checkEach(user.supplementalGroups, at.child("supplementalGroups"), (group, where) => checkRange(group, where, 0, idMax)),
  ];
}

function validateResourceStatus(
  { name, resources }: corev1.ResourceStatus,
  container: corev1.Container | undefined,
  at: FieldPath,
): FieldError[] {
  const { requests = {}, claims = [] } = container?.resources ?? {};
  const known = [...Object.keys(requests), ...claims.map((claim) => `claim:${claim.name}${claim.request ? `/${claim.request}` : ""}`)];
  const what = name.startsWith("claim:")
    ? "claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
    : "requests";
  return [
    ...(container === undefined || known.includes(name)
      ? []
      : [invalid(at.child("name"), name, `must match one of the container's resource ${what}`)]),
    ...checkEach(resources, at.child("resources"), ({ health = "", message }, where) => [
      ...checkOptionalOneOf(health, where.child("health"), ["Healthy", "Unhealthy", "Unknown"]),
      ...(message === "" ? [required(where.child("message"), "must be non-empty if specified")] : []),
      ...((message ?? "").length > 1024 ? [tooLong(where.child("message"), 1024)] : []),
    ]),
    ...checkUnique(
      resources?.map(({ resourceID }) => resourceID),
      at.child("resources"),
      "resourceID",
    ),
  ];
}

function validateClaimStatuses(
  { resourceClaimStatuses: statuses }: corev1.PodStatus,
  { resourceClaims = [] }: corev1.PodSpec,
): FieldError[] {
  const list = path.child("resourceClaimStatuses");
  return [
    ...checkEach(statuses, list, ({ name, resourceClaimName }, at) => [
      ...(resourceClaims.some((claim) => claim.name === name)
        ? []
        : [invalid(at.child("name"), name, "must match the name of an entry in `spec.resourceClaims`")]),
      ...checkGivenRule(resourceClaimName, at.child("resourceClaimName"), isDNS1123Subdomain),
    ]),
    ...checkUnique(
      statuses?.map(({ name }) => name),
      list,
      "name",
    ),
  ];
}

function validateExtendedClaim(
  claim: corev1.PodExtendedResourceClaimStatus | undefined,
  spec: corev1.PodSpec,
  at: FieldPath,
): FieldError[] {
  if (claim === undefined) return [];
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const seen = new Set<string>();
  const mappings = checkEach(claim.requestMappings, at.child("requestMappings"), (mapping, where) => {
    const { containerName, resourceName, requestName } = mapping;
    const errors = checkRule(requestName, at.child("requestName"), isDNS1123Label);
    const container = containers.find(({ name }) => name === containerName);
    if (container === undefined)
      errors.push(
        invalid(
          where.child("containerName"),
          containerName,
          "must match the name of an entry in spec.initContainers.name or spec.containers.name",
        ),
      );
    else if (container.resources?.requests?.[resourceName] === undefined)
      errors.push(
        invalid(
          where.child("resourceName"),
          resourceName,
          "must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests",
        ),
      );
    const key = JSON.stringify([containerName, resourceName, requestName]);
    if (seen.has(key)) errors.push(...Object.entries(mapping).map(([field, value]) => duplicate(where.child(field), value)));
    seen.add(key);
    return errors;
  });
  return [
    ...checkRequired(claim.requestMappings?.[0], at.child("requestMappings"), "at least one request mapping is required"),
    ...mappings,
    ...checkRequiredRule(claim.resourceClaimName, at.child("resourceClaimName"), isDNS1123Subdomain),
  ];
}

const mayRestartAll = ({ spec }: corev1.Pod): boolean =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].some(({ restartPolicyRules = [] }) =>
    restartPolicyRules.some(({ action }) => action === "RestartAllContainers"),
  );

function mayRestart(container: corev1.Container | undefined, ofPod: string | undefined, exitCode: number): boolean {
  const policy = container?.restartPolicy ?? ofPod;
  const hasRule = container?.restartPolicyRules?.some(
    ({ exitCodes }) => exitCodes !== undefined && (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === "In"),
  );
  return hasRule === true || (policy === "OnFailure" ? exitCode !== 0 : policy !== "Never");
}

/** What ended for good does not run again. */
function validateTransitions(pod: corev1.Pod, old: corev1.Pod, field: StatusList): FieldError[] {
  const isEphemeral = field === "ephemeralContainerStatuses";
  if (!isEphemeral && mayRestartAll(pod)) return [];
  const containers: readonly corev1.Container[] = pod.spec?.[statusLists[field]] ?? [];
  return checkEach(old.status?.[field], path.child(field), (status, at) => {
    const ended = status.state?.terminated;
    const container = containers.find((candidate) => candidate.name === status.name);
    if (ended === undefined || (!isEphemeral && mayRestart(container, pod.spec?.restartPolicy, ended.exitCode))) return [];
    const now = pod.status?.[field]?.find((candidate) => candidate.name === status.name);
    if (now === undefined || now.state?.terminated !== undefined) return [];
    return [forbidden(at.child("state"), "may not be transitioned to non-terminated state")];
  });
}
