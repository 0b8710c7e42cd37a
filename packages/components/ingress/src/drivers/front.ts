// The side that clients see: addresses, ports and certificates as the plan has them. Each request uses the routes of its moment.
import type { Clock } from "@lenj/base";
import { createSelfSigned } from "@lenj/component-base/pki";
import { findByHostname, type PortProtocol, type Site } from "../core/site.js";
import { type CertificateStore, Terminator } from "./certificate-store.js";
import { answer, type Entrance, type ExchangeOptions, upgrade } from "./exchange.js";
import { OpenPort } from "./open-port.js";

export interface FrontOptions extends ExchangeOptions {
  readonly clock: Clock;
  /** The shared address, and the one that is bound for it. */
  readonly address: string;
  readonly bindAddress: string;
  /** The real port for one of a rule; 0: a free one. */
  readonly listenOn: (port: number) => number;
  readonly certificates: CertificateStore;
}

interface Binding {
  readonly address: string;
  readonly port: number;
  readonly protocol: PortProtocol;
  /** The last one that had this port: requests still arrive while it closes. */
  site: Site;
}

const keyOf = (address: string, port: number): string => `${address} ${port}`;

export class Front {
  readonly #options: FrontOptions;
  readonly #ports = new Map<string, { readonly binding: Binding; readonly open: OpenPort }>();
  readonly #closing = new Set<Promise<void>>();
  #problems = new Map<string, string>();
  /** For names that have no certificate. */
  #fallback: Terminator | undefined;

  constructor(options: FrontOptions) {
    this.#options = options;
  }

  /** Why a port cannot be bound. */
  problemOf(address: string, port: number): string | undefined {
    return this.#problems.get(keyOf(address, port));
  }

  get hasProblems(): boolean {
    return this.#problems.size > 0;
  }

  portOf(address: string, port: number): number | undefined {
    return this.#ports.get(keyOf(address, port))?.open.port;
  }

  /** True: the set of ports that cannot be bound has changed. */
  async apply(sites: ReadonlyMap<string, Site>): Promise<boolean> {
    for (const [key, { binding, open }] of this.#ports) {
      const site = sites.get(binding.address);
      if (site?.ports.get(binding.port) === binding.protocol) binding.site = site;
      else {
        this.#ports.delete(key);
        const closed: Promise<void> = open.close().finally(() => this.#closing.delete(closed));
        this.#closing.add(closed);
      }
    }
    const problems = new Map<string, string>();
    for (const [address, site] of sites)
      for (const [port, protocol] of site.ports) {
        const key = keyOf(address, port);
        if (!this.#ports.has(key))
          await this.#open({ address, port, protocol, site }).catch(({ message }: Error) => {
            if (this.#problems.get(key) !== message) this.#options.logger.error("Cannot listen", { address, port, error: message });
            problems.set(key, message);
          });
      }
    const hasChanged = JSON.stringify([...problems]) !== JSON.stringify([...this.#problems]);
    this.#problems = problems;
    return hasChanged;
  }

  async close(): Promise<void> {
    await Promise.all([...[...this.#ports.values()].map(({ open }) => open.close()), ...this.#closing]);
  }

  async #open(binding: Binding): Promise<void> {
    const { address, port, protocol } = binding;
    const options = this.#options;
    const entrance = (): Entrance => ({ port, scheme: protocol === "HTTPS" ? "https" : "http", site: binding.site });
    const fallback = protocol === "HTTPS" ? await this.#loadFallback() : undefined;
    const open = await OpenPort.listen(options.listenOn(port), address === options.address ? options.bindAddress : address, {
      onRequest: (request, response) => answer(request, response, entrance(), options),
      onUpgrade: (request, socket, head) => upgrade(request, socket, head, entrance(), options),
      ...(fallback && { terminatorFor: (serverName: string) => this.#terminatorFor(binding, serverName) ?? fallback }),
    });
    this.#ports.set(keyOf(address, port), { binding, open });
    options.logger.info("Listening", { address, port, protocol });
  }

  #terminatorFor({ site, port }: Binding, serverName: string): Terminator | undefined {
    const use = findByHostname(site.certificates, port, serverName);
    const found = use && this.#options.certificates.load(use.secrets);
    return typeof found === "string" ? undefined : found;
  }

  async #loadFallback(): Promise<Terminator> {
    const request = { organization: "Lenj ingress", hosts: ["localhost", "127.0.0.1"], validDays: 365 };
    return (this.#fallback ??= new Terminator([await createSelfSigned({ ...request, nowMs: this.#options.clock.wallMs() })]));
  }
}
