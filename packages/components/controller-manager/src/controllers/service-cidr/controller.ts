// Watches the ranges of Services and the addresses given out of them.
import { objectName } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { networkingv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { planServiceCIDR, rangesAround, serviceCIDRs } from "./plan.js";

const ipAddresses = { group: "networking.k8s.io", version: "v1", resource: "ipaddresses" } as const;

export function createServiceCIDRController(context: ControllerContext): Controller {
  const ranges = context.informers.informer<networkingv1.ServiceCIDR>(serviceCIDRs);
  const addresses = context.informers.informer<networkingv1.IPAddress>(ipAddresses);
  const isOurs = (address: networkingv1.IPAddress | undefined): boolean =>
    address?.metadata?.labels?.["ipaddress.kubernetes.io/managed-by"] === "ipallocator.k8s.io";
  /** A range may free another one, or an address, from waiting. */
  const leaving = (texts: readonly string[]): string[] =>
    rangesAround(
      texts,
      ranges.lister.list().filter(({ metadata }) => metadata?.deletionTimestamp !== undefined),
    );
  return defineController(context, {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    name: "servicecidrs",
    component: "service-cidr-controller",
    resource: serviceCIDRs,
    workers: 5,
    watches: [
      watch(ranges, itself),
      watch(ranges, ({ spec }) => leaving(spec?.cidrs ?? []), {
        predicate: (before, after) => before === undefined || after === undefined,
      }),
      watch(addresses, (address) => leaving([objectName(address)]), {
        predicate: (before, after) => (before === undefined || after === undefined) && (isOurs(before) || isOurs(after)),
      }),
    ],
    observe: (name) => {
      const object = ranges.lister.getByKey(name);
      if (object === undefined) return undefined;
      const isLeaving = object.metadata?.deletionTimestamp !== undefined;
      return {
        object,
        all: ranges.lister.list(),
        addresses: isLeaving ? addresses.lister.list().filter(isOurs).map(objectName) : [],
        nowMs: context.clock.wallMs(),
      };
    },
    plan: planServiceCIDR,
  });
}
