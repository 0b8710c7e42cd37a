// Ranges that Services get their addresses from: each is ready once it is protected, and goes only when no address is left without one.
// Source: pkg/controller/servicecidrs/servicecidrs_controller.go, KEP-1880.

import { formatTime } from "@lenj/apimachinery";
import { type IPRange, parseIPRange, parseZonedIP } from "@lenj/base";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { metav1, networkingv1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";
import { parseTime } from "../../core/time.js";

export const serviceCIDRs = { group: "networking.k8s.io", version: "v1", resource: "servicecidrs" } as const;
const finalizer = "networking.k8s.io/service-cidr-finalizer";
/** Until then every api-server has heard that the range is on its way out, and gives out none of its addresses. */
const graceMs = 10_000;

export interface ObservedServiceCIDR {
  readonly object: networkingv1.ServiceCIDR;
  /** All ranges, this one among them. */
  readonly all: readonly networkingv1.ServiceCIDR[];
  /** Addresses that api-servers gave to Services. */
  readonly addresses: readonly string[];
  readonly nowMs: number;
}

export function planServiceCIDR({ object, all, addresses, nowMs }: ObservedServiceCIDR): Plan {
  const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  const condition = (status: "True" | "False", message: string, reason = ""): Action[] => {
    const before = object.status?.conditions?.find(({ type }) => type === "Ready");
    if (before?.status === status && (before.reason ?? "") === reason && before.message === message) return [];
    const ready: metav1.Condition = { type: "Ready", status, reason, message, lastTransitionTime: formatTime(nowMs) };
    const metadata = { name: object.metadata?.name };
    const body = { apiVersion: "networking.k8s.io/v1", kind: "ServiceCIDR", metadata, status: { conditions: [ready] } };
    const apply = { verb: "patch", type: "apply", fieldManager: "service-cidr-controller", subresource: "status" } as const;
    return [{ ...apply, resource: serviceCIDRs, object, body, because: message }];
  };
  const keep = (next: readonly string[], because: string): Plan => ({
    actions: [{ verb: "update", resource: serviceCIDRs, object: changed(object, { metadata: { finalizers: next } }), because }],
  });
  if (deletionTimestamp === undefined) {
    const protection: Plan = finalizers.includes(finalizer)
      ? {}
      : keep([...finalizers, finalizer], "it must not be deleted while its addresses are in use");
    return { actions: [...(protection.actions ?? []), ...condition("True", "Kubernetes Service CIDR is ready")] };
  }
  if (!finalizers.includes(finalizer)) return {};
  if (isNeeded(object, all, addresses)) {
    const message = "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR";
    return { actions: condition("False", message, "Terminating") };
  }
  const leftMs = (parseTime(deletionTimestamp) ?? 0) + graceMs - nowMs;
  if (leftMs > 0) return { requeueAfterMs: leftMs };
  return keep(
    finalizers.filter((name) => name !== finalizer),
    "every allocated address is in another ServiceCIDR",
  );
}

/** Whether an address would be left that no other range contains. */
function isNeeded(object: networkingv1.ServiceCIDR, all: readonly networkingv1.ServiceCIDR[], addresses: readonly string[]): boolean {
  const own = rangesOf(object);
  const others = all.filter(({ metadata }) => metadata?.name !== object.metadata?.name).flatMap(rangesOf);
  return addresses
    .map(parseRange)
    .some((address) => own.some((range) => overlap(range, address)) && !others.some((range) => overlap(range, address)));
}

/** Names of the ranges that contain an address, or share addresses with another range. */
export function rangesAround(texts: readonly string[], all: readonly networkingv1.ServiceCIDR[]): string[] {
  const wanted = texts.map(parseRange);
  return all
    .filter((candidate) => rangesOf(candidate).some((range) => wanted.some((other) => overlap(range, other))))
    .map(({ metadata }) => metadata?.name ?? "");
}

const rangesOf = ({ spec }: networkingv1.ServiceCIDR): IPRange[] => (spec?.cidrs ?? []).map(parseRange);

const overlap = (a: IPRange, b: IPRange): boolean => a.family === b.family && a.first < b.first + b.size && b.first < a.first + a.size;

/** An address alone is a range of one. */
function parseRange(text: string): IPRange {
  return parseIPRange(text.includes("/") ? text : `${text}/${parseZonedIP(text).bits}`);
}
