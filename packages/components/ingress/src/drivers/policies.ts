// Watches the custom resources that may attach to objects of the Gateway API, such as BackendTLSPolicy.
import type { Informer, InformerFactory, KubeObject } from "@lenj/client";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import type { Policy } from "../core/gateway/unsupported.js";

type Definition = apiextensionsv1.CustomResourceDefinition;

/** The Gateway API asks for this label on the CRD of a policy, but not every project sets it. */
const policyLabel = "gateway.networking.k8s.io/policy";

export class Policies {
  /** By name of the CRD. */
  readonly #definitions = new Map<string, Definition>();
  /** By name of the CRD and version. */
  readonly #informers = new Map<string, Informer<KubeObject>>();

  constructor(
    private readonly factory: InformerFactory,
    private readonly onChange: () => void,
  ) {}

  onDefinition(definition: Definition, isServed: boolean): void {
    const { metadata, spec } = definition;
    if (metadata?.labels?.[policyLabel] === undefined && !spec?.names?.kind?.endsWith("Policy")) return;
    if (isServed) this.#definitions.set(metadata?.name ?? "", definition);
    else this.#definitions.delete(metadata?.name ?? "");
    this.onChange();
  }

  /** This and {@link list} start the watches, so a cluster without the Gateway API has none. */
  get isLoading(): boolean {
    return [...this.#definitions.values()].some((definition) => this.#informerOf(definition)?.hasSynced === false);
  }

  list(): Policy[] {
    return [...this.#definitions.values()].flatMap((definition) => {
      const { metadata, spec } = definition;
      const isForGateways = metadata?.labels?.[policyLabel] !== undefined || spec?.group?.startsWith("gateway.") === true;
      return (this.#informerOf(definition)?.lister.list() ?? []).map((object) => ({
        ...object,
        kind: spec?.names?.kind ?? "",
        isForGateways,
      }));
    });
  }

  #informerOf({ metadata, spec }: Definition): Informer<KubeObject> | undefined {
    const served = (spec?.versions ?? []).filter((one) => one.served === true);
    // The stored version needs no conversion webhook.
    const version = (served.find(({ storage }) => storage === true) ?? served[0])?.name;
    const key = `${metadata?.name}/${version}`;
    if (version !== undefined && !this.#informers.has(key)) {
      const informer = this.factory.informer<KubeObject>({ group: spec?.group ?? "", version, resource: spec?.names?.plural ?? "" });
      informer.addHandler({ onAdd: this.onChange, onUpdate: this.onChange, onDelete: this.onChange });
      this.#informers.set(key, informer);
      this.factory.start();
    }
    return this.#informers.get(key);
  }
}
