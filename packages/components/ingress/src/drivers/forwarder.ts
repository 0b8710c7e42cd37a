// Finds an endpoint of a Service and sends a request to it.
//
// F1. An endpoint that cannot be reached has received nothing of the request, so another one is tried. The same happens when an endpoint
//     fails before it responds to a request that is safe to repeat.
// F2. An ExternalName never leads to the proxy's own loopback or to a link-local address.
import { lookup, Resolver } from "node:dns/promises";
import { isIP } from "node:net";
import { parseIPRange, type Random } from "@lenj/base";
import { isInRanges } from "../core/access.js";
import type { ServicePortRef } from "../core/backend.js";
import { endpointToken } from "../core/balancing.js";
import type { Address, ExternalName } from "../core/endpoints.js";
import { type BackendResponse, BrokenCall, type Call } from "./backend-call.js";
import { HTTP1Backends } from "./http1-backends.js";
import { HTTP2Backends } from "./http2-backends.js";

/** F2. */
const refusedRanges = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "::/127", "fe80::/10"].map(parseIPRange);
/** Hosts outside the cluster are further away than pods. */
const externalConnectMs = 5_000;

/** No backend responded. */
export class NoResponseError extends Error {
  override readonly name = "NoResponseError";

  constructor(
    readonly statusCode: number,
    message: string,
  ) {
    super(message);
  }
}

export interface ForwarderOptions {
  readonly random: Random;
  readonly sourceAddresses?: readonly string[];
  readonly dnsServers?: readonly string[];
  readonly endpointsOf: (target: ServicePortRef) => readonly Address[] | ExternalName;
  readonly reach: (endpoint: Address) => Address;
}

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #http1 = new HTTP1Backends();
  readonly #http2 = new HTTP2Backends();
  /** Undefined: the host's. */
  readonly #resolver: Resolver | undefined;

  constructor(options: ForwarderOptions) {
    this.#options = options;
    const { dnsServers = [] } = options;
    this.#resolver = dnsServers.length === 0 ? undefined : new Resolver({ timeout: 2_000, tries: 2 });
    this.#resolver?.setServers(dnsServers);
  }

  hasEndpoint(target: ServicePortRef, token: string): boolean {
    const found = this.#options.endpointsOf(target);
    return !("name" in found) && found.some((endpoint) => endpointToken(endpoint) === token);
  }

  /** `token`: of the endpoint to try first. Rejects with NoResponseError, or with the signal's reason. */
  async send(target: ServicePortRef, call: Call, token?: string): Promise<BackendResponse & { readonly endpoint: Address }> {
    const { endpointsOf, random } = this.#options;
    const tried = new Set<string>();
    let failure: string | undefined;
    for (;;) {
      const found = endpointsOf(target);
      const external = "name" in found ? found : undefined;
      const all = "name" in found ? await this.#resolve(found) : found;
      call.signal.throwIfAborted();
      const left = all.filter(({ host, port }) => !tried.has(`${host} ${port}`));
      const pinned = token === undefined ? undefined : left.find((one) => endpointToken(one) === token);
      const endpoint = pinned ?? left[Math.floor(random.next() * left.length)];
      if (endpoint === undefined) {
        if (failure !== undefined) throw new NoResponseError(502, failure);
        throw new NoResponseError(503, `Service ${target.namespace}/${target.service} has no ready endpoint for port ${target.port}`);
      }
      tried.add(`${endpoint.host} ${endpoint.port}`);
      try {
        return { ...(await this.#sendTo(endpoint, call, external)), endpoint };
      } catch (error) {
        call.signal.throwIfAborted();
        failure = (error as Error).message;
        if (!(error instanceof BrokenCall) || !error.isRepeatable) throw new NoResponseError(502, failure);
      }
    }
  }

  close(): void {
    this.#resolver?.cancel();
    this.#http1.close();
    this.#http2.close();
  }

  #sendTo(endpoint: Address, call: Call, external: ExternalName | undefined): Promise<BackendResponse> {
    const { host, port } = this.#options.reach(endpoint);
    const localAddress = this.#options.sourceAddresses?.find((own) => isIP(own) === isIP(host));
    const backends = call.protocol === "h2" || call.protocol === "h2c" ? this.#http2 : this.#http1;
    const connectMs = call.connectMs ?? (external && externalConnectMs);
    return backends.send({ host, port, localAddress, serverName: external?.name }, { ...call, connectMs });
  }

  async #resolve({ name, port }: ExternalName): Promise<Address[]> {
    const hosts = await this.#addressesOf(name).catch((error: NodeJS.ErrnoException) => {
      throw new NoResponseError(502, `cannot resolve the ExternalName ${name}: ${error.code ?? error.message}`);
    });
    const allowed = hosts.filter((host) => !isInRanges(host, refusedRanges));
    if (allowed.length === 0) throw new NoResponseError(502, `the ExternalName ${name} is a loopback or link-local address`);
    return allowed.map((host) => ({ host, port }));
  }

  async #addressesOf(name: string): Promise<string[]> {
    const resolver = this.#resolver;
    if (isIP(name) !== 0) return [name];
    if (resolver === undefined) return (await lookup(name, { all: true })).map(({ address }) => address);
    return resolver
      .resolve4(name)
      .catch((error: NodeJS.ErrnoException) => (error.code === "ENODATA" ? resolver.resolve6(name) : Promise.reject(error)));
  }
}
