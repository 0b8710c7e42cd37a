// Which IP families a Service gets. Source: pkg/registry/core/service/storage/alloc.go (initIPFamilyFields).
import { type FieldError, field, semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { type IPFamily, parseIP } from "../core/ip-range.js";

type Spec = corev1.ServiceSpec;

/** Without StrictIPCIDRValidation, the parts of an IPv4 address may have leading zeros. */
export const canonicalIP = (address: string): string => (address.includes(":") ? address : address.replace(/\b0+(?=\d)/g, ""));

/** Fills in `ipFamilyPolicy` and `ipFamilies`, or returns why it cannot. `served` has the cluster's primary family first. */
export function chooseFamilies(
  spec: Spec,
  before: Spec | undefined,
  served: readonly IPFamily[],
  validate: () => FieldError[],
): FieldError[] {
  if (spec.clusterIP && (spec.clusterIPs ?? []).length === 0) spec.clusterIPs = [spec.clusterIP];
  // An update that leaves them alone adds no family that the cluster has gained since.
  const isKept = (["type", "ipFamilyPolicy", "clusterIPs", "ipFamilies"] as const).every((name) =>
    semanticEqual(spec[name], before?.[name]),
  );
  if (isKept && spec.ipFamilyPolicy === "PreferDualStack") return [];
  // Such a Service has only the endpoints that somebody gives it, of any family.
  const isManual = spec.clusterIP === "None" && Object.keys(spec.selector ?? {}).length === 0;
  spec.ipFamilyPolicy ??= isManual ? "RequireDualStack" : "SingleStack";
  const malformed = validate();
  if (malformed.length > 0) return malformed;
  const isSingle = spec.ipFamilyPolicy === "SingleStack";
  const errors = isSingle ? keepOneFamily(spec, before) : checkNoRelease(spec, before);
  const families = [...(spec.ipFamilies ?? [])];
  for (const [position, address] of (spec.clusterIPs ?? []).entries()) {
    const family = parseIP(canonicalIP(address))?.family;
    if (family === undefined || position < families.length) continue;
    if (served.includes(family)) families.push(family);
    else errors.push(field.invalid(`spec.clusterIPs[${position}]`, spec.clusterIPs, `${family} is not configured on this cluster`));
  }
  if (errors.length === 0 && !isManual) errors.push(...checkServed(spec, families, served));
  if (families.length === 0) families.push(...served.slice(0, 1));
  const available: readonly IPFamily[] = isManual ? ["IPv4", "IPv6"] : served;
  spec.ipFamilies = isSingle ? families : [...new Set([...families, ...available])];
  return errors;
}

const policyError = ({ ipFamilyPolicy }: Spec, why: string): FieldError => field.invalid("spec.ipFamilyPolicy", ipFamilyPolicy, why);
const lists = [
  ["clusterIPs", "cluster IP", "cluster IPs"],
  ["ipFamilies", "IP family", "IP families"],
] as const;

/** An update to SingleStack that repeats both addresses releases the second. */
function keepOneFamily(spec: Spec, before: Spec | undefined): FieldError[] {
  return lists.flatMap(([name, , plural]) => {
    if (before !== undefined && semanticEqual(spec[name], before[name])) spec[name]?.splice(1);
    return (spec[name] ?? []).length > 1
      ? [policyError(spec, `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${plural} are specified`)]
      : [];
  });
}

function checkNoRelease(spec: Spec, before: Spec | undefined): FieldError[] {
  return lists
    .filter(([name]) => spec[name]?.length === 1 && before?.[name]?.length === 2)
    .map(([, singular]) => policyError(spec, `must be 'SingleStack' to release the secondary ${singular}`));
}

function checkServed(spec: Spec, families: readonly string[], served: readonly string[]): FieldError[] {
  const needsTwo = spec.ipFamilyPolicy === "RequireDualStack" && served.length < 2;
  return [
    ...(needsTwo ? [policyError(spec, "this cluster is not configured for dual-stack services")] : []),
    ...families.flatMap((family, position) =>
      served.includes(family) ? [] : [field.invalid(`spec.ipFamilies[${position}]`, family, "not configured on this cluster")],
    ),
  ];
}
