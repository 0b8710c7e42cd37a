// Gives Services of type LoadBalancer an address of the lab's own, at which the nodes' proxies answer.
//
// Services with a loadBalancerClass are another balancer's. So are all others, while other-balancers.ts finds one.
import { ignoring } from "@lenj/base";
import { isNotFound, objectName, resources } from "@lenj/client";
import { defineController, watch } from "@lenj/controller-runtime";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { AddressPool } from "./address-pool.js";
import { describeOtherBalancer, findBalancerAccounts } from "./other-balancers.js";
import {
  hasIPv4,
  isGuarded,
  type ObservedBalancer,
  type ObservedBesideOther,
  planBalancer,
  planBesideOther,
  wantsBalancer,
} from "./plan.js";

export function createServiceLBController(context: ControllerContext): Controller {
  const services = context.informers.informer<corev1.Service>(resources.services);
  const roles = context.informers.informer<rbacv1.ClusterRole>(resources.clusterRoles);
  const bindings = context.informers.informer<rbacv1.ClusterRoleBinding>(resources.clusterRoleBindings);
  const accounts = context.informers.informer<corev1.ServiceAccount>(resources.serviceAccounts);
  const pool = new AddressPool(context.config.loadBalancerRange);
  const ownerOf = ({ metadata }: corev1.Service): string => metadata?.uid ?? "";
  const addressOf = ({ status }: corev1.Service): string => status?.loadBalancer?.ingress?.[0]?.ip ?? "";
  // Another's pool may overlap with this one.
  const hasOwnAddress = (service: corev1.Service): boolean => isGuarded(service) && pool.holds(addressOf(service));
  const hasOthersAddress = (service: corev1.Service): boolean =>
    (service.status?.loadBalancer?.ingress ?? []).length > 0 && !pool.holds(addressOf(service));
  const isServedByOther = (service: corev1.Service | undefined): boolean =>
    service !== undefined && wantsBalancer(service) && hasOthersAddress(service);
  const findOther = (): string | undefined =>
    describeOtherBalancer(
      findBalancerAccounts(bindings.lister.list(), (name) => roles.lister.getByKey(name)).filter((key) => accounts.lister.getByKey(key)),
      services.lister.list().filter(isServedByOther),
    );
  let lastOther: string | undefined;
  const allIfOtherChanged = (): string[] => {
    const wanting = services.lister.list().filter(wantsBalancer);
    const before = lastOther;
    if (wanting.length > 0) lastOther = findOther();
    return (lastOther === undefined) === (before === undefined) ? [] : wanting.map(objectName);
  };
  // Whatever is in use is known before the first address is given out.
  services.addHandler({
    onAdd: (service) => void pool.claim(addressOf(service), ownerOf(service)),
    onUpdate: (_, service) => {
      if (!wantsBalancer(service) && addressOf(service) === "") pool.release(ownerOf(service));
    },
    onDelete: (service) => pool.release(ownerOf(service)),
  });

  const choose = (service: corev1.Service): string | undefined => {
    if (!hasIPv4(service)) return undefined;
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
    watches: [
      watch(services, (service) => [objectName(service), ...allIfOtherChanged()], {
        predicate: (...versions) => versions.some((one) => one !== undefined && (wantsBalancer(one) || isGuarded(one))),
      }),
      watch(roles, allIfOtherChanged),
      watch(bindings, allIfOtherChanged),
      watch(accounts, allIfOtherChanged),
    ],
    observe: async (name, signal): Promise<ObservedBalancer | ObservedBesideOther | undefined> => {
      const cached = services.lister.getByKey(name);
      if (cached === undefined || cached.spec?.loadBalancerClass !== undefined) return undefined;
      const other = findOther();
      if (other === undefined && !hasOthersAddress(cached))
        return { object: cached, address: wantsBalancer(cached) && isGuarded(cached) ? choose(cached) : undefined };
      // The cache has no managed fields.
      const key = { namespace: cached.metadata?.namespace ?? "", name: cached.metadata?.name ?? "" };
      const object = isGuarded(cached)
        ? await context.client.get<corev1.Service>(resources.services, key, { signal }).catch(ignoring(isNotFound))
        : cached;
      return object && { object, other, hasOwnAddress: hasOwnAddress(object) };
    },
    plan: (observed) => ("other" in observed ? planBesideOther(observed) : planBalancer(observed)),
  });
}
