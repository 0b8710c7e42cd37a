// The lab's ingress proxy. It runs on the fabric only while there is an Ingress, the Gateway API or a connection from the host: most labs have none.
import type { Socket } from "node:net";
import type { Clock, Logger, Random, Timer } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, InformerFactory, type KubeObject, resources } from "@lenj/client";
import { addressPlan, dnsAddress, dnsReplicasOf, ingressAddressesOf, ordinals } from "../../../../topology/addresses.js";
import type { LabConfig, LabPaths } from "../../../../topology/config.js";
import { gatewayDefinition } from "../../../../topology/ingress-objects.js";
import type { Gateway } from "./gateway.js";
import type { RelayTarget } from "./relay.js";

/** Nobody waits for it but clients, who may have more patience. */
export const ingressProcess = { healthPort: 10254, readyMsMax: 300_000 } as const;
/** A chart that is reinstalled finds the proxy running. */
const unusedMs = 60_000;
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
  readonly #clock: Clock;
  readonly #informers: InformerFactory;
  #started: Promise<void> | undefined;
  /** Ingresses, the CRD of Gateways, and open connections. */
  #uses = 0;
  #stopTimer: Timer | undefined;

  constructor(
    process: Gateway,
    ports: { readonly client: ApiClient; readonly clock: Clock; readonly random: Random; readonly logger: Logger },
  ) {
    this.#process = process;
    this.#logger = ports.logger;
    this.#clock = ports.clock;
    this.#informers = new InformerFactory(ports);
  }

  /** From now on it starts when it is needed. */
  watch(): void {
    const onAdd = (): void => {
      this.#count(1);
      this.#start().catch((error: unknown) => this.#logger.warn("The ingress proxy is not ready yet", { error }));
    };
    const onDelete = (): void => this.#count(-1);
    this.#informers.informer(resources.ingresses, { transform: keepMetadata }).addHandler({ onAdd, onDelete });
    const gateways = { fieldSelector: `metadata.name=${gatewayDefinition}`, transform: keepMetadata };
    this.#informers.informer(definitions, gateways).addHandler({ onAdd, onDelete });
    this.#informers.start();
  }

  /** Where a connection for it goes. Without `connection`, the proxy runs until the lab stops. */
  async locate(port: 80 | 443, connection?: Pick<Socket, "once">): Promise<RelayTarget> {
    this.#count(1);
    connection?.once("close", () => this.#count(-1));
    await this.#start();
    return { address: addressPlan.ingressAddress, port };
  }

  async close(): Promise<void> {
    await this.#informers.close();
    this.#stopTimer?.cancel();
    await this.#process.close();
  }

  #start(): Promise<void> {
    if (this.#started === undefined) {
      this.#started = this.#process.acquire();
      const started = this.#started;
      started.catch(() => {
        if (this.#started === started) this.#started = undefined;
      });
    }
    return this.#started;
  }

  #count(change: 1 | -1): void {
    this.#uses += change;
    this.#stopTimer?.cancel();
    if (this.#uses > 0) return;
    this.#stopTimer = this.#clock.after(unusedMs, () => {
      // A start that fails has released the process.
      this.#started?.then(() => this.#process.release()).catch(() => {});
      this.#started = undefined;
    });
  }
}

const keepMetadata = ({ metadata: { name = "", namespace = "", uid = "", resourceVersion = "" } = {} }: KubeObject): KubeObject => ({
  metadata: { name, namespace, uid, resourceVersion },
});
