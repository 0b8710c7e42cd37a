// Tells the helper on the machine's side for which Services to listen there.
//
// Owns:  the way into Services, while Lenj's load balancer serves one.
import type { Clock, Random } from "@lenj/base";
import { type ApiClient, type Informer, InformerFactory, objectName, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { changedPorts, portsOf, type ServicePort } from "../load-balancer-ports.js";
import type { ServiceGateway } from "./gateway.js";

export class LoadBalancerPorts {
  readonly #wanted = new Map<string, ServicePort>();
  readonly #informers: InformerFactory;
  readonly #services: Informer<corev1.Service>;
  #send: ((port: ServicePort) => void) | undefined;
  #entered: Promise<void> | undefined;
  /** Keeps the changes in order across restarts of the gateway. */
  #told: Promise<void> = Promise.resolve();

  constructor(
    readonly gateway: ServiceGateway,
    ports: { readonly client: ApiClient; readonly clock: Clock; readonly random: Random },
  ) {
    this.#informers = new InformerFactory(ports);
    this.#services = this.#informers.informer<corev1.Service>(resources.services, { fieldSelector: "spec.type=LoadBalancer" });
  }

  /** Those of type LoadBalancer. */
  get services(): readonly corev1.Service[] {
    return this.#services.lister.list();
  }

  watch(): void {
    // The last state of a deleted Service need not show the ports that it had.
    const onChange = (service: corev1.Service, after: readonly ServicePort[]): void => {
      const before = [...this.#wanted.values()].filter(({ name }) => name.startsWith(`${objectName(service)}:`));
      for (const port of changedPorts(before, after)) this.#tell(port);
      if (this.#wanted.size === 0) this.#leave();
    };
    this.#services.addHandler({
      onAdd: (service) => onChange(service, portsOf(service)),
      onUpdate: (_, service) => onChange(service, portsOf(service)),
      onDelete: (service) => onChange(service, []),
    });
    this.#informers.start();
  }

  /** Sends the current ports to the helper, and then every change. */
  attach(send: (port: ServicePort) => void): void {
    this.#send = send;
    for (const port of this.#wanted.values()) send(port);
  }

  async close(): Promise<void> {
    await this.#informers.close();
  }

  #tell(port: ServicePort): void {
    if (port.to === undefined) this.#wanted.delete(port.name);
    else this.#wanted.set(port.name, port);
    this.#entered ??= this.gateway.acquire();
    const entered = this.#entered;
    // A failure is handled below, but possibly later.
    entered.catch(() => {});
    this.#told = this.#told
      .then(() => entered)
      .then(
        () => this.#send?.(port),
        () => {
          // One that is not ready in time is tried again with the next Service.
          if (this.#entered === entered) this.#entered = undefined;
        },
      );
  }

  /** A start that fails has released the gateway. */
  #leave(): void {
    this.#entered?.then(() => this.gateway.release()).catch(() => {});
    this.#entered = undefined;
  }
}
