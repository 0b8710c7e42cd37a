// The ClusterNetworkPolicies of a cluster that knows such: their kind is not built in.
//
// Owns:  its informers. Until somebody defines the kind they watch for its definition alone.
import { type GroupVersionResource, type Informer, InformerFactory, type InformerFactoryOptions, type KubeObject } from "@lenj/client";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import type { ClusterNetworkPolicy } from "../core/policy/cluster-policy.js";

type Definition = apiextensionsv1.CustomResourceDefinition;

const policies: GroupVersionResource = { group: "policy.networking.k8s.io", version: "v1alpha2", resource: "clusternetworkpolicies" };
const definitions: GroupVersionResource = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };
const definitionName = `${policies.resource}.${policies.group}`;

export class ClusterPolicies {
  readonly #informers: InformerFactory;
  readonly #definitions: Informer<Definition>;
  #policies: Informer<ClusterNetworkPolicy & KubeObject> | undefined;

  constructor(
    options: InformerFactoryOptions,
    readonly onChange: () => void,
  ) {
    this.#informers = new InformerFactory(options);
    this.#definitions = this.#informers.informer<Definition>(definitions, { fieldSelector: `metadata.name=${definitionName}` });
    const look = (): void => this.#look();
    this.#definitions.addHandler({ onAdd: look, onUpdate: look, onDelete: look });
  }

  start(): void {
    this.#informers.start();
  }

  /** Everything is known. Rejects when `signal` is aborted first, as for a proxy that may not look. */
  async whenKnown(signal: AbortSignal): Promise<void> {
    await this.#definitions.whenSynced(signal);
    this.#look();
    await this.#policies?.whenSynced(signal);
  }

  list(): readonly ClusterNetworkPolicy[] {
    return this.#policies?.lister.list() ?? [];
  }

  close(): Promise<void> {
    return this.#informers.close();
  }

  #look(): void {
    const [definition] = this.#definitions.lister.list();
    const isEstablished = definition?.status?.conditions?.some(({ type, status }) => type === "Established" && status === "True") === true;
    const isServed = isEstablished && definition?.spec?.versions?.some(({ name, served }) => name === policies.version && served) === true;
    if (isServed === (this.#policies !== undefined)) return;
    if (isServed) {
      this.#policies = this.#informers.informer<ClusterNetworkPolicy & KubeObject>(policies);
      this.#policies.addHandler({ onAdd: this.onChange, onUpdate: this.onChange, onDelete: this.onChange });
      this.#informers.start();
    } else {
      this.#policies = undefined;
      this.#informers.forget(policies);
    }
    this.onChange();
  }
}
