// ServiceAccount controller: every active namespace has a ServiceAccount "default".
// Source: pkg/controller/serviceaccount/serviceaccounts_controller.go.
import { resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isNamespaceActive } from "../../core/namespace-state.js";

const NAME = "default";

export function createServiceAccountController(context: ControllerContext): Controller {
  const namespaces = context.informers.informer<corev1.Namespace>(resources.namespaces);
  const accounts = context.informers.informer<corev1.ServiceAccount>(resources.serviceAccounts);
  return defineController(context, {
    name: "serviceaccount",
    component: "service-account-controller",
    resource: resources.namespaces,
    apiVersion: "v1",
    kind: "Namespace",
    watches: [watch(namespaces, itself), watch(accounts, ({ metadata }) => (metadata?.name === NAME ? [metadata.namespace ?? ""] : []))],
    observe: (name) => {
      const object = namespaces.lister.getByKey(name);
      return object === undefined || !isNamespaceActive(object) || accounts.lister.get(name, NAME) !== undefined ? undefined : { object };
    },
    plan: ({ object }) => {
      const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: NAME, namespace: object.metadata?.name } };
      return { actions: [{ verb: "create", resource: resources.serviceAccounts, object: account, because: "the namespace has none" }] };
    },
  });
}
