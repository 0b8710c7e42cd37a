// The addresses that a load balancer reports, in Services and Ingresses. Source: kubernetes pkg/apis/core/validation.
import { type FieldError, FieldPath, forbidden, invalid, isDNS1123Subdomain, required } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { addressWarnings, checkIP, isLenientIP } from "../../../validation/addresses.js";
import { checkEach, checkOptionalOneOf, checkOptionalRule } from "../../../validation/checks.js";
import { warnEach } from "../../../validation/warnings.js";

interface Balanced {
  readonly status?:
    | {
        readonly loadBalancer?:
          | { readonly ingress?: readonly Pick<corev1.LoadBalancerIngress, "ip" | "hostname">[] | undefined }
          | undefined;
      }
    | undefined;
}

const path = FieldPath.of("status", "loadBalancer", "ingress");

export function validateBalancerAddresses({ status }: Balanced): FieldError[] {
  return checkEach(status?.loadBalancer?.ingress, path, ({ ip, hostname = "" }, at) => [
    ...(ip ? checkIP(ip, at.child("ip")) : []),
    ...checkOptionalRule(hostname, at.child("hostname"), isDNS1123Subdomain),
    ...(isLenientIP(hostname) ? [invalid(at.child("hostname"), hostname, "must be a DNS name, not an IP address")] : []),
  ]);
}

export function validateServiceStatus(service: corev1.Service): FieldError[] {
  const points = service.status?.loadBalancer?.ingress ?? [];
  if (points.length > 0 && service.spec?.type !== "LoadBalancer")
    return [forbidden(path, "may only be used when `spec.type` is 'LoadBalancer'")];
  return [
    ...validateBalancerAddresses(service),
    ...checkEach(points, path, ({ ip, ipMode }, at) => {
      if (ipMode === undefined) return ip ? [required(at.child("ipMode"), "must be specified when `ip` is set")] : [];
      return ip
        ? checkOptionalOneOf(ipMode, at.child("ipMode"), ["Proxy", "VIP"])
        : [forbidden(at.child("ipMode"), "may not be specified when `ip` is not set")];
    }),
  ];
}

/** An address is a virtual one unless the load balancer says otherwise. */
export function setIPModes({ spec, status }: corev1.Service): void {
  if (spec?.type !== "LoadBalancer") return;
  for (const point of status?.loadBalancer?.ingress ?? []) if (point.ip) point.ipMode ??= "VIP";
}

export function balancerWarnings({ status }: Balanced): string[] {
  return warnEach(status?.loadBalancer?.ingress, path, ({ ip }, at) => addressWarnings(ip, at));
}
