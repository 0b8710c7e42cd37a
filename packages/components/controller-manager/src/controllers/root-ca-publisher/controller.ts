// Root CA publisher: every namespace has a ConfigMap kube-root-ca.crt with the certificate that the api-server is verified by.
// Source: pkg/controller/certificates/rootcacertpublisher.
import { resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import { isNamespaceActive } from "../../core/namespace-state.js";

const NAME = "kube-root-ca.crt";
const annotations = {
  "kubernetes.io/description":
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. " +
    "No other usage is guaranteed across distributions of Kubernetes clusters.",
};

export function createRootCAPublisher(context: ControllerContext): Controller {
  const namespaces = context.informers.informer<corev1.Namespace>(resources.namespaces);
  const configMaps = context.informers.informer<corev1.ConfigMap>(resources.configMaps, { fieldSelector: `metadata.name=${NAME}` });
  return defineController(context, {
    name: "root-ca-cert-publisher",
    component: "root-ca-certificate-publisher-controller",
    resource: resources.namespaces,
    apiVersion: "v1",
    kind: "Namespace",
    watches: [watch(namespaces, itself), watch(configMaps, ({ metadata }) => [metadata?.namespace ?? ""])],
    observe: (name) => {
      const object = namespaces.lister.getByKey(name);
      if (object === undefined || !isNamespaceActive(object)) return undefined;
      return { object, published: configMaps.lister.get(name, NAME), rootCA: context.config.rootCA };
    },
    plan: planPublication,
  });
}

interface ObservedPublication {
  readonly object: corev1.Namespace;
  readonly published: corev1.ConfigMap | undefined;
  readonly rootCA: string;
}

function planPublication({ object, published, rootCA }: ObservedPublication): Plan {
  const data = { "ca.crt": rootCA };
  const resource = resources.configMaps;
  if (published === undefined) {
    const made: corev1.ConfigMap = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: NAME, namespace: object.metadata?.name ?? "", annotations },
      data,
    };
    return { actions: [{ verb: "create", resource, object: made, because: "the namespace has none" }] };
  }
  if (isSameJSON(published.data, data) && published.metadata?.annotations?.["kubernetes.io/description"]) return {};
  const metadata = { ...published.metadata, annotations: { ...published.metadata?.annotations, ...annotations } };
  const mended: corev1.ConfigMap = { ...published, data, metadata };
  return { actions: [{ verb: "update", resource, object: mended, because: "its content differs from the root CA bundle" }] };
}
