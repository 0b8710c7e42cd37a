// Answers from the servers that a forward rule names.
//
// Owns:  a forwarder, with its cache, for each list of servers in use.
import { AnswerCache } from "../core/answer-cache.js";
import type { ClusterView } from "../core/cluster-names.js";
import type { Caching } from "../core/corefile/cache.js";
import { locateServer, resolvConf, type Upstream } from "../core/corefile/forward.js";
import type { WireRecord } from "../core/encode-message.js";
import type { Resolution } from "../core/resolve.js";
import type { Reply, ResponseCode } from "../core/respond.js";
import type { Query } from "./dns-server.js";
import { ForwardError, Forwarder } from "./forwarder.js";

const passedCodes: Readonly<Record<string, ResponseCode>> = { NOERROR: "NOERROR", NXDOMAIN: "NXDOMAIN" };
/** The endpoints of a Service change, so lists go out of use. */
const forwardersMax = 64;

export class OutsideAnswers {
  readonly #forwarders = new Map<string, Forwarder>();

  /** `defaults`: the servers of --forward. */
  constructor(
    private readonly defaults: readonly Upstream[],
    private readonly view: ClusterView,
    private readonly nowMs: () => number,
  ) {}

  /** Rejects with ForwardError if the query is passed on unchanged. */
  async answer(query: Query, { forward, question, caching, finish }: Exclude<Resolution, { reply: Reply }>): Promise<Reply | Buffer> {
    // Without any server the name does not exist: resolvers wait for servers that refuse.
    if (this.defaults.length === 0 && forward.servers.every((server) => server === resolvConf)) {
      const unknown: Reply = { rcode: "NXDOMAIN", isAuthoritative: false };
      return finish?.(unknown) ?? unknown;
    }
    const isPassedOn = finish === undefined && !forward.isTCPOnly;
    const transport = isPassedOn ? query.transport : forward.isTCPOnly ? "tcp" : "udp";
    const forwarder = this.#forwarderOf(
      forward.servers.flatMap((server) => (server === resolvConf ? this.defaults : locateServer(server, transport, this.view))),
      caching,
    );
    if (isPassedOn) return forwarder.forward(query.message, transport);
    const found = await forwarder.lookUp(question, transport).catch((error: unknown) => {
      if (!(error instanceof ForwardError)) throw error;
      return { rcode: "SERVFAIL", answers: [], authorities: [] };
    });
    const reply: Reply = {
      rcode: passedCodes[(found as unknown as { rcode: string }).rcode] ?? "SERVFAIL",
      isAuthoritative: false,
      answers: (found.answers ?? []) as readonly WireRecord[],
      authorities: (found.authorities ?? []) as readonly WireRecord[],
    };
    return finish?.(reply) ?? reply;
  }

  /** Ends the queries that are under way, and forgets all responses. */
  close(): void {
    for (const forwarder of this.#forwarders.values()) forwarder.close();
    this.#forwarders.clear();
  }

  #forwarderOf(servers: readonly Upstream[], caching: Caching | undefined): Forwarder {
    const key = [JSON.stringify(caching), ...servers.map(({ address, port }) => `${address} ${port}`)].join();
    if (!this.#forwarders.has(key) && this.#forwarders.size >= forwardersMax) this.close();
    const forwarder =
      this.#forwarders.get(key) ?? new Forwarder(servers, caching === undefined ? undefined : new AnswerCache(this.nowMs, caching));
    this.#forwarders.set(key, forwarder);
    return forwarder;
  }
}
