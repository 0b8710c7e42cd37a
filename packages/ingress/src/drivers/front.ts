// The side that clients see: ports and certificates as the plan has them, each request by the routes of its moment.
import type { Clock, Logger } from "@lenj/base";
import { createSelfSigned } from "@lenj/component-base/pki";
import { type CertificateUse, findCertificate } from "../core/certificates.js";
import type { ProxyPlan } from "../core/plan.js";
import { RouteTable } from "../core/route-table.js";
import { type CertificateStore, Terminator } from "./certificate-store.js";
import { answer, type Entrance, type ExchangeOptions, upgrade } from "./exchange.js";
import { OpenPort, type PortHandlers } from "./open-port.js";

export interface FrontOptions extends ExchangeOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly bindAddress: string;
  /** The real port for one of a rule; 0: a free one. */
  readonly listenOn: (port: number) => number;
  readonly certificates: CertificateStore;
}

export class Front {
  readonly #options: FrontOptions;
  readonly #ports = new Map<number, { readonly protocol: "HTTP" | "HTTPS"; readonly open: OpenPort }>();
  readonly #problems = new Map<number, string>();
  #routes = new RouteTable([]);
  #certificates: readonly CertificateUse[] = [];
  /** Shown where nobody gave one. */
  #own: Terminator | undefined;

  constructor(options: FrontOptions) {
    this.#options = options;
  }

  /** Why a port cannot be listened on. */
  problemOf(port: number): string | undefined {
    return this.#problems.get(port);
  }

  portOf(port: number): number | undefined {
    return this.#ports.get(port)?.open.port;
  }

  /** True: a port turned out not to be free, or to be free again. */
  async apply({ ports, routes, certificates }: Pick<ProxyPlan, "ports" | "routes" | "certificates">): Promise<boolean> {
    this.#routes = routes;
    this.#certificates = certificates;
    const before = JSON.stringify([...this.#problems]);
    for (const [port, { protocol, open }] of this.#ports) {
      if (ports.get(port) === protocol) continue;
      this.#ports.delete(port);
      void open.close();
    }
    for (const [port, protocol] of ports) if (!this.#ports.has(port)) await this.#open(port, protocol);
    return JSON.stringify([...this.#problems]) !== before;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#ports.values()].map(({ open }) => open.close()));
  }

  async #open(port: number, protocol: "HTTP" | "HTTPS"): Promise<void> {
    const { bindAddress, logger, listenOn } = this.#options;
    const entrance = (): Entrance => ({ port, scheme: protocol === "HTTPS" ? "https" : "http", routes: this.#routes });
    const handlers: PortHandlers = {
      onRequest: (request, response) => answer(request, response, entrance(), this.#options),
      onUpgrade: (request, socket, head) => upgrade(request, socket, head, entrance(), this.#options),
    };
    try {
      const own = protocol === "HTTPS" ? await this.#ownCertificate() : undefined;
      const tls = own && { terminatorFor: (name: string) => this.#terminatorFor(port, name) ?? own };
      this.#ports.set(port, { protocol, open: await OpenPort.listen(listenOn(port), bindAddress, { ...handlers, ...tls }) });
      this.#problems.delete(port);
      logger.info("Listening", { port, protocol });
    } catch (error) {
      const { message } = error as Error;
      if (this.#problems.get(port) !== message) logger.error("Cannot listen", { port, error: message });
      this.#problems.set(port, message);
    }
  }

  #terminatorFor(port: number, hostname: string): Terminator | undefined {
    const secret = findCertificate(this.#certificates, port, hostname)?.secret;
    const found = secret === undefined ? undefined : this.#options.certificates.load([secret]);
    return typeof found === "string" ? undefined : found;
  }

  async #ownCertificate(): Promise<Terminator> {
    const request = { organization: "Lenj ingress", hosts: ["localhost", "127.0.0.1"], validDays: 365 };
    return (this.#own ??= new Terminator([await createSelfSigned({ ...request, nowMs: this.#options.clock.wallMs() })]));
  }
}
