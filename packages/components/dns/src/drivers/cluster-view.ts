// The cluster as the answers need it, from informers.
import { type InformerFactory, type KubeObject, resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { ClusterView } from "../core/cluster-names.js";

const serviceIndex = "service";
const importIndex = "import";
const addressIndex = "address";
const clusterIPIndex = "clusterIP";

/** Registers the informers; the view is complete once the factory has synced. `onChange` runs on every change. */
export function createClusterView(informers: InformerFactory, onChange: () => void): ClusterView {
  const services = informers.informer<corev1.Service>(resources.services);
  const slices = informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
  const namespaces = informers.informer<corev1.Namespace>(resources.namespaces);
  services.addIndex(clusterIPIndex, (service) => (service.spec?.clusterIPs ?? []).filter((ip) => ip !== "None"));
  slices.addIndex(serviceIndex, (slice) => {
    const service = slice.metadata?.labels?.["kubernetes.io/service-name"];
    return service === undefined ? [] : [`${slice.metadata?.namespace}/${service}`];
  });
  slices.addIndex(importIndex, (slice) => {
    const service = slice.metadata?.labels?.["multicluster.kubernetes.io/service-name"];
    return service === undefined ? [] : [`${slice.metadata?.namespace}/${service}`];
  });
  slices.addIndex(addressIndex, (slice) => (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []));
  const changed = { onAdd: onChange, onUpdate: onChange, onDelete: onChange };
  services.addHandler(changed);
  slices.addHandler(changed);
  namespaces.addHandler(changed);
  return {
    service: (namespace, name) => services.lister.get(namespace, name),
    slices: (namespace, service) => slices.lister.byIndex(serviceIndex, `${namespace}/${service}`),
    hasNamespace: (name) => namespaces.lister.get(undefined, name) !== undefined,
    serviceByClusterIP: (ip) => services.lister.byIndex(clusterIPIndex, ip)[0],
    slicesByAddress: (ip) => slices.lister.byIndex(addressIndex, ip),
  };
}

interface ServiceImport extends KubeObject {
  readonly spec?: { readonly type?: string; readonly ips?: string[]; readonly ports?: corev1.ServicePort[] };
}

const serviceImports = { group: "multicluster.x-k8s.io", version: "v1alpha1", resource: "serviceimports" } as const;

/**
 * The same cluster with its ServiceImports as the Services (KEP-1645). Their informer belongs to `own`, because the resource may be
 * missing or forbidden.
 */
export function createImportView(view: ClusterView, informers: InformerFactory, own: InformerFactory, onChange: () => void): ClusterView {
  const slices = informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
  const imports = own.informer<ServiceImport>(serviceImports);
  imports.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange });
  return {
    ...view,
    service: (namespace, name) => {
      const { type, ips = [], ports = [] } = imports.lister.get(namespace, name)?.spec ?? {};
      return type === undefined ? undefined : { spec: { ports, ...(type === "Headless" ? { clusterIP: "None" } : { clusterIPs: ips }) } };
    },
    slices: (namespace, service) => slices.lister.byIndex(importIndex, `${namespace}/${service}`),
    clusterOf: (slice) => slice.metadata?.labels?.["multicluster.kubernetes.io/source-cluster"] ?? "",
  };
}
