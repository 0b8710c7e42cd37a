// ClusterRole aggregation: a role with an aggregation rule holds the rules of all roles that the rule selects.
// Source: pkg/controller/clusterroleaggregation.

import { compileLabelSelector } from "@lenj/apimachinery";
import { canonicalJSON } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import { defineController, type Plan, watch } from "@lenj/controller-runtime";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";

export function createClusterRoleAggregationController(context: ControllerContext): Controller {
  const roles = context.informers.informer<rbacv1.ClusterRole>(resources.clusterRoles);
  return defineController(context, {
    name: "ClusterRoleAggregator",
    component: "clusterrole-aggregation-controller",
    resource: resources.clusterRoles,
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "ClusterRole",
    workers: 5,
    // Aggregated roles are few, and any role may come to be or cease to be part of one.
    watches: [watch(roles, () => roles.lister.list().filter(isAggregated).map(objectName))],
    observe: (name) => {
      const object = roles.lister.getByKey(name);
      return object === undefined || !isAggregated(object) ? undefined : { object, roles: roles.lister.list() };
    },
    plan: planAggregation,
  });
}

const isAggregated = ({ aggregationRule }: rbacv1.ClusterRole): boolean => aggregationRule !== undefined;

export function planAggregation({
  object,
  roles,
}: {
  readonly object: rbacv1.ClusterRole;
  readonly roles: readonly rbacv1.ClusterRole[];
}): Plan {
  const others = roles
    .filter((role) => role.metadata?.name !== object.metadata?.name)
    .sort((a, b) => (objectName(a) < objectName(b) ? -1 : 1));
  const selected = (object.aggregationRule?.clusterRoleSelectors ?? []).flatMap((selector) => {
    const compiled = compileLabelSelector(selector);
    return others.filter((role) => compiled.matches(role.metadata?.labels));
  });
  const rules = [...new Map(selected.flatMap((role) => role.rules ?? []).map((rule) => [canonicalJSON(rule), rule])).values()];
  if (isSameJSON(rules, object.rules ?? [])) return {};
  const because = "the rules of the aggregated ClusterRoles changed";
  const body = {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "ClusterRole",
    metadata: { name: objectName(object) },
    ...(rules.length > 0 && { rules }),
  };
  const fieldManager = "clusterrole-aggregation-controller";
  return { actions: [{ verb: "patch", type: "apply", fieldManager, resource: resources.clusterRoles, object, body, because }] };
}
