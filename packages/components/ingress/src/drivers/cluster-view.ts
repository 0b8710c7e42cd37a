// What the proxy knows of the cluster, kept current by watches. The Gateway API is watched once its definitions are served.
import { type GroupVersionResource, type Informer, type InformerFactory, type KubeObject, resources } from "@lenj/client";
import type { apiextensionsv1, corev1, discoveryv1, networkingv1 } from "@lenj/proto/k8s";
import type { ServicePortRef } from "../core/backend.js";
import { type Address, type ExternalName, endpointsOf, type ServiceView } from "../core/endpoints.js";
import {
  type Gateway,
  type GatewayClass,
  type GatewayRoute,
  gatewayController,
  gatewayResources,
  type ReferenceGrant,
} from "../core/gateway/types.js";
import type { ProxyView } from "../core/plan.js";
import type { SecretRef } from "../core/site.js";
import type { StoredCertificate } from "./certificate-store.js";
import { Policies } from "./policies.js";

const definitions: GroupVersionResource = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };
const BY_SERVICE = "service";

/** The part of a plan's input that comes from the cluster. */
type ClusterObjects = Omit<ProxyView, "address" | "gatewayRange" | "assigned" | "portProblem" | "certificateProblem">;

export class ClusterView {
  readonly #informers: InformerFactory;
  readonly #onChange: () => void;
  readonly #ingresses: Informer<networkingv1.Ingress>;
  readonly #ingressClasses: Informer<networkingv1.IngressClass>;
  readonly #namespaces: Informer<corev1.Namespace>;
  readonly #services: Informer<corev1.Service>;
  readonly #secrets: Informer<corev1.Secret>;
  readonly #slices: Informer<discoveryv1.EndpointSlice>;
  readonly #policies: Policies;
  /** Watched only once an Ingress uses basic authentication. */
  #opaqueSecrets: Informer<corev1.Secret> | undefined;
  readonly #custom = new Map<GroupVersionResource, Informer<KubeObject>>();
  /** Those whose definition is there: it may go, and come again. */
  readonly #served = new Set<GroupVersionResource>();

  /** `onChange`: something changed that the plan depends on. */
  constructor(informers: InformerFactory, onChange: () => void) {
    this.#informers = informers;
    this.#onChange = onChange;
    this.#policies = new Policies(informers, onChange);
    this.#ingresses = this.#watched(resources.ingresses);
    this.#ingressClasses = this.#watched(resources.ingressClasses);
    this.#namespaces = this.#watched(resources.namespaces);
    this.#services = this.#watched(resources.services);
    this.#secrets = this.#watched(resources.secrets, { fieldSelector: "type=kubernetes.io/tls" });
    // Asked for every request, so that no request waits for a plan.
    this.#slices = informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
    this.#slices.addIndex(BY_SERVICE, ({ metadata }) => [
      `${metadata?.namespace ?? ""}/${metadata?.labels?.["kubernetes.io/service-name"] ?? ""}`,
    ]);
    const onDefinition = (definition: apiextensionsv1.CustomResourceDefinition): void => this.#onDefinition(definition);
    informers.informer<apiextensionsv1.CustomResourceDefinition>(definitions, { transform: withoutSchemas }).addHandler({
      onAdd: onDefinition,
      onUpdate: (_, definition) => onDefinition(definition),
      onDelete: (definition) => {
        this.#policies.onDefinition(definition, false);
        const resource = definedBy(definition);
        if (resource !== undefined && this.#served.delete(resource)) this.#onChange();
      },
    });
  }

  readonly #serviceView: ServiceView = {
    service: (namespace, name) => this.#services.lister.get(namespace, name),
    slices: (namespace, name) => this.#slices.lister.byIndex(BY_SERVICE, `${namespace}/${name}`),
  };

  endpointsOf(target: ServicePortRef): Address[] | ExternalName {
    return endpointsOf(target, this.#serviceView);
  }

  certificate({ namespace, name }: SecretRef): StoredCertificate | undefined {
    const { data, metadata } = this.#secrets.lister.get(namespace, name) ?? {};
    const [cert, key] = ["tls.crt", "tls.key"].map((part) => Buffer.from(data?.[part] ?? "", "base64").toString());
    return cert && key ? { cert, key, version: `${metadata?.uid} ${metadata?.resourceVersion}` } : undefined;
  }

  /** What is watched since its definition came may be there already: nobody tells when there is nothing. */
  get isLoading(): boolean {
    if (this.#served.size > 0 && this.#policies.isLoading) return true;
    return this.#opaqueSecrets?.hasSynced === false || [...this.#served].some((resource) => this.#custom.get(resource)?.hasSynced !== true);
  }

  /** The Gateway API is served, and no class of it is ours. */
  get lacksGatewayClass(): boolean {
    const classes = this.#custom.get(gatewayResources.gatewayClasses) as Informer<GatewayClass> | undefined;
    const isServed = this.#served.has(gatewayResources.gatewayClasses);
    return isServed && classes?.hasSynced === true && !classes.lister.list().some(({ spec }) => spec.controllerName === gatewayController);
  }

  read(): ClusterObjects {
    const custom = <T extends KubeObject>(resource: GroupVersionResource): readonly T[] =>
      (this.#served.has(resource) ? (this.#custom.get(resource)?.lister.list() ?? []) : []) as readonly T[];
    return {
      ingresses: this.#ingresses.lister.list(),
      ingressClasses: this.#ingressClasses.lister.list(),
      gatewayClasses: custom<GatewayClass>(gatewayResources.gatewayClasses),
      gateways: custom<Gateway>(gatewayResources.gateways),
      httpRoutes: custom<GatewayRoute>(gatewayResources.httpRoutes),
      grpcRoutes: custom<GatewayRoute>(gatewayResources.grpcRoutes),
      grants: custom<ReferenceGrant>(gatewayResources.referenceGrants),
      policies: this.#served.size > 0 ? this.#policies.list() : [],
      service: this.#serviceView.service,
      namespaceLabels: (name) => this.#namespaces.lister.get(undefined, name)?.metadata?.labels ?? {},
      secretData: (namespace, name) => this.#secretData(namespace, name),
    };
  }

  #secretData(namespace: string, name: string): Record<string, string> | undefined {
    if (this.#opaqueSecrets === undefined) {
      this.#opaqueSecrets = this.#watched(resources.secrets, { fieldSelector: "type=Opaque" });
      this.#informers.start();
    }
    const secret = this.#opaqueSecrets.lister.get(namespace, name);
    return (
      secret && Object.fromEntries(Object.entries(secret.data ?? {}).map(([key, text]) => [key, Buffer.from(text, "base64").toString()]))
    );
  }

  #watched<T extends KubeObject>(resource: GroupVersionResource, options: { readonly fieldSelector?: string } = {}): Informer<T> {
    const informer = this.#informers.informer<T>(resource, options);
    informer.addHandler({ onAdd: this.#onChange, onUpdate: this.#onChange, onDelete: this.#onChange });
    return informer;
  }

  #onDefinition(definition: apiextensionsv1.CustomResourceDefinition): void {
    const { status, spec } = definition;
    const isServed = status?.conditions?.some((condition) => condition.type === "Established" && condition.status === "True");
    this.#policies.onDefinition(definition, isServed === true);
    const resource = definedBy(definition);
    if (resource === undefined || isServed !== true || this.#served.has(resource)) return;
    if (spec?.versions?.some(({ name, served }) => name === resource.version && served === true) !== true) return;
    this.#served.add(resource);
    if (!this.#custom.has(resource)) this.#custom.set(resource, this.#watched(resource));
    this.#informers.start();
    this.#onChange();
  }
}

function definedBy({ metadata }: apiextensionsv1.CustomResourceDefinition): GroupVersionResource | undefined {
  return Object.values(gatewayResources).find((known) => `${known.resource}.${known.group}` === metadata?.name);
}

/** They are large, and nobody reads them here. */
function withoutSchemas(definition: apiextensionsv1.CustomResourceDefinition): apiextensionsv1.CustomResourceDefinition {
  const versions = (definition.spec?.versions ?? []).map(({ name, served, storage }) => ({ name, served, storage }));
  return { ...definition, spec: { ...definition.spec, versions } } as apiextensionsv1.CustomResourceDefinition;
}
