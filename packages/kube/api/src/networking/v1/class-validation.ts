// Classes of ingresses, and the ranges that services get their addresses from. Source: pkg/apis/networking/validation.
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  isPathSegmentName,
  required,
  tooLong,
  validateImmutable,
} from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { checkInterfaceAddress, checkStrictCIDR } from "../../validation/addresses.js";
import { checkEach, checkGivenRule, checkOptionalOneOf, checkPrefixedPath, checkRequiredRule, checkRule } from "../../validation/checks.js";

const root = FieldPath.of("spec");
const controllerMax = 250;

export function validateIngressClass({ spec = {} }: networkingv1.IngressClass, old?: networkingv1.IngressClass): FieldError[] {
  const { controller = "", parameters } = spec;
  const path = root.child("controller");
  return [
    ...(old === undefined ? [] : validateImmutable(controller, old.spec?.controller, path)),
    ...(controller.length > controllerMax ? [tooLong(path, controllerMax)] : []),
    ...checkPrefixedPath(controller, path),
    ...(parameters === undefined ? [] : checkParameters(parameters, root.child("parameters"))),
  ];
}

function checkParameters(
  { apiGroup, kind, name, scope, namespace }: networkingv1.IngressClassParametersReference,
  path: FieldPath,
): FieldError[] {
  const at = path.child("namespace");
  return [
    ...checkGivenRule(apiGroup, path.child("apiGroup"), isDNS1123Subdomain),
    ...checkRequiredRule(kind, path.child("kind"), isPathSegmentName),
    ...checkRequiredRule(name, path.child("name"), isPathSegmentName),
    ...checkOptionalOneOf(scope, path.child("scope"), ["Cluster", "Namespace"]),
    ...(scope === "Namespace" && namespace === undefined ? [required(at, "`parameters.scope` is set to 'Namespace'")] : []),
    ...(scope === "Namespace" && namespace !== undefined ? checkRule(namespace, at, isDNS1123Label) : []),
    ...(scope === "Cluster" && namespace !== undefined ? [forbidden(at, "`parameters.scope` is set to 'Cluster'")] : []),
  ];
}

function checkCanonicalCIDR(range: string, path: FieldPath): FieldError[] {
  const errors = checkStrictCIDR(range, path);
  return errors.length > 0 ? errors : checkInterfaceAddress(range, path);
}

/** One range may be joined by one of the other family; else they stay as they are. */
export function validateServiceCIDR({ spec }: networkingv1.ServiceCIDR, old?: networkingv1.ServiceCIDR): FieldError[] {
  const ranges = spec?.cidrs ?? [];
  const before = old?.spec?.cidrs ?? [];
  const path = root.child("cidrs");
  const changed = before.flatMap((range, i) => validateImmutable(ranges[i], range, path.index(i)));
  if (old !== undefined && before.length === ranges.length) return changed;
  if (old !== undefined && !(before.length === 1 && ranges.length === 2)) return validateImmutable(ranges, before, path);
  if (ranges.length === 0) return [required(path, "at least one CIDR required")];
  if (ranges.length > 2) return [invalid(path, spec, "may only hold up to 2 values")];
  const isIPv6 = ranges.map((range) => range.includes(":"));
  const why = "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64";
  return [
    ...changed,
    ...checkEach(ranges, path, checkCanonicalCIDR),
    ...(ranges.length === 2 && isIPv6[0] === isIPv6[1] ? [invalid(path, ranges, why)] : []),
  ];
}
