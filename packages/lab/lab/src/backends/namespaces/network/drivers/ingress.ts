// The lab's ingress proxy, which runs on the fabric from the first Ingress, Gateway API or request for one on: most labs have none.
import type { Clock, Logger, Random } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, InformerFactory, resources } from "@lenj/client";
import { addressPlan, dnsAddress, dnsReplicasOf, ingressAddressesOf, ordinals } from "../../../../topology/addresses.js";
import type { LabConfig, LabPaths } from "../../../../topology/config.js";
import { gatewayDefinition } from "../../../../topology/ingress-objects.js";
import type { Gateway } from "./gateway.js";
import type { RelayTarget } from "./relay.js";

/** Nobody waits for it but clients, who may have more patience. */
export const ingressProcess = { healthPort: 10254, readyMsMax: 300_000 } as const;
const definitions: GroupVersionResource = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };

export const ingressArgs = (paths: LabPaths, config: Pick<LabConfig, "hasIPv6" | "ports" | "dnsReplicas" | "hasSystemPods">): string[] => [
  `--kubeconfig=${paths.kubeconfigs}/ingress`,
  `--bind-address=${addressPlan.ingressAddress}`,
  `--publish-address=${addressPlan.ingressAddress}`,
  `--source-addresses=${ingressAddressesOf(config).join()}`,
  `--gateway-address-range=${addressPlan.gatewayRange}`,
  `--dns-servers=${ordinals(dnsReplicasOf(config)).map(dnsAddress).join()}`,
  `--forwarded-ports=${config.ports.ingress?.join() ?? ""}`,
  `--healthz-bind-address=127.0.0.1:${ingressProcess.healthPort}`,
];

export class IngressOnDemand {
  readonly #process: Gateway;
  readonly #logger: Logger;
  readonly #informers: InformerFactory;
  #started: Promise<void> | undefined;

  constructor(
    process: Gateway,
    ports: { readonly client: ApiClient; readonly clock: Clock; readonly random: Random; readonly logger: Logger },
  ) {
    this.#process = process;
    this.#logger = ports.logger;
    this.#informers = new InformerFactory(ports);
  }

  /** From now on it starts when it is needed. */
  watch(): void {
    const onAdd = (): void => {
      this.#start().catch((error: unknown) => this.#logger.warn("The ingress proxy is not ready yet", { error }));
    };
    this.#informers.informer(resources.ingresses).addHandler({ onAdd });
    this.#informers.informer(definitions, { fieldSelector: `metadata.name=${gatewayDefinition}` }).addHandler({ onAdd });
    this.#informers.start();
  }

  /** Where a connection for it goes. */
  async locate(port: 80 | 443): Promise<RelayTarget> {
    await this.#start();
    return { address: addressPlan.ingressAddress, port };
  }

  async close(): Promise<void> {
    await this.#informers.close();
    await this.#process.close();
  }

  #start(): Promise<void> {
    if (this.#started === undefined) {
      this.#started = this.#process.acquire();
      void this.#informers.close();
      this.#started.catch(() => {
        this.#started = undefined;
      });
    }
    return this.#started;
  }
}
