// Gives Services of type LoadBalancer an address of the lab's own, at which the nodes' proxies answer.
//
// Services with a loadBalancerClass, or with an address from elsewhere, are another balancer's.
import { resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { AddressPool } from "./address-pool.js";
import { isGuarded, planBalancer, wantsBalancer } from "./plan.js";

export function createServiceLBController(context: ControllerContext): Controller {
  const services = context.informers.informer<corev1.Service>(resources.services);
  const pool = new AddressPool(context.config.loadBalancerRange);
  const ownerOf = ({ metadata }: corev1.Service): string => metadata?.uid ?? "";
  const addressOf = ({ status }: corev1.Service): string => status?.loadBalancer?.ingress?.[0]?.ip ?? "";
  const isOurs = (service: corev1.Service): boolean =>
    service.spec?.loadBalancerClass === undefined &&
    ((service.status?.loadBalancer?.ingress ?? []).length === 0 || pool.holds(addressOf(service)));
  // Whatever is in use is known before the first address is given out.
  services.addHandler({
    onAdd: (service) => void pool.claim(addressOf(service), ownerOf(service)),
    onUpdate: (_, service) => {
      if (!wantsBalancer(service) && addressOf(service) === "") pool.release(ownerOf(service));
    },
    onDelete: (service) => pool.release(ownerOf(service)),
  });

  const choose = (service: corev1.Service): string | undefined => {
    const owner = ownerOf(service);
    const { loadBalancerIP: wanted = "" } = service.spec ?? {};
    if (wanted !== "") return pool.claim(wanted, owner) ? wanted : undefined;
    return pool.claim(addressOf(service), owner) ? addressOf(service) : pool.take(owner);
  };

  return defineController(context, {
    apiVersion: "v1",
    kind: "Service",
    name: "service",
    component: "service-controller",
    resource: resources.services,
    watches: [watch(services, itself, { predicate: (_, after) => after === undefined || wantsBalancer(after) || isGuarded(after) })],
    observe: (name) => {
      const object = services.lister.getByKey(name);
      if (object === undefined || !isOurs(object)) return undefined;
      return { object, address: wantsBalancer(object) && isGuarded(object) ? choose(object) : undefined };
    },
    plan: planBalancer,
  });
}
