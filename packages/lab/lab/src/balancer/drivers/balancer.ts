// One address for several api-servers: passes on connections as they are, TLS and all, and leaves out who is not ready.
//
// Owns:  its listeners, the connections, the look at each server's /readyz.
// Not:   which server is chosen and whose connections end (core/backends.ts).
import { once } from "node:events";
import { Agent, request } from "node:https";
import { connect, createServer, type Server, type Socket } from "node:net";
import { type Clock, fetchText, type Logger, pause, relay, TaskGroup } from "@lenj/base";
import { Backends, type Readiness, readinessOf } from "../endpoints.js";

const lookEveryMs = 700;
const answerMs = 1_500;
/** For a server that keeps sending to its clients. One that has lost the store takes two seconds to say so. */
const lateAnswerMs = 5_000;
const connectMs = 1_000;

export interface BalancerOptions {
  readonly address: string;
  /** Each is listened on, and is that of the servers too; the first has `/readyz`. */
  readonly ports: readonly number[];
  readonly servers: readonly string[];
  /** PEM of who vouches for the servers. */
  readonly ca: string;
  /** PEM of a client certificate and its key. Without them, `/readyz` is read anonymously. */
  readonly cert?: string;
  readonly key?: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Balancer {
  readonly #backends: Backends;
  readonly #sockets = new Map<string, Set<Socket>>();
  /** When each server last sent anything to anybody. */
  readonly #heardMs = new Map<string, number>();
  readonly #listeners: Server[] = [];
  readonly #tasks = new TaskGroup();
  readonly #agent: Agent;

  private constructor(readonly options: BalancerOptions) {
    this.#backends = new Backends(options.servers);
    this.#agent = new Agent({ keepAlive: true, ca: options.ca, cert: options.cert, key: options.key });
    for (const server of options.servers) this.#sockets.set(server, new Set());
  }

  /** Rejects with the listen error. */
  static async start(options: BalancerOptions): Promise<Balancer> {
    const balancer = new Balancer(options);
    for (const port of options.ports) await balancer.#listen(port);
    for (const server of options.servers) balancer.#tasks.run(`look at ${server}`, (signal) => balancer.#watch(server, signal));
    return balancer;
  }

  async close(): Promise<void> {
    for (const listener of this.#listeners) listener.close();
    await this.#tasks.close();
    this.#agent.destroy();
    for (const server of this.#sockets.keys()) this.#cutOff(server);
  }

  async #listen(port: number): Promise<void> {
    const listener = createServer({ noDelay: true }, (inside) => {
      inside.on("error", () => inside.destroy());
      void this.#passOn(inside, port);
    });
    this.#listeners.push(listener);
    await once(listener.listen(port, this.options.address), "listening");
  }

  async #passOn(inside: Socket, port: number): Promise<void> {
    for (const server of this.#backends.inOrder) {
      const outside = await dial(server, port);
      if (outside === undefined) continue;
      this.#backends.onOpened(server);
      this.#sockets.get(server)?.add(outside);
      outside.on("data", () => this.#heardMs.set(server, this.options.clock.monotonicMs()));
      outside.once("close", () => {
        this.#backends.onClosed(server);
        this.#sockets.get(server)?.delete(outside);
      });
      return relay(inside, outside);
    }
    inside.destroy();
  }

  async #watch(server: string, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.options;
    for (let last: Readiness | undefined; !signal.aborted; await pause(clock, lookEveryMs, signal)) {
      const readiness = await this.#look(server, signal);
      if (readiness === undefined || signal.aborted) continue;
      if (readiness !== last) logger.info("Readiness changed", { server, readiness });
      last = readiness;
      for (const lost of this.#backends.observe(server, readiness)) {
        logger.warn("Closing the connections to a server that is not ready", { server: lost });
        this.#cutOff(lost);
      }
    }
  }

  /** Undefined if it keeps sending to its clients, and is only late with this answer. */
  async #look(server: string, signal: AbortSignal): Promise<Readiness | undefined> {
    const { clock } = this.options;
    const [startedMs, done] = [clock.monotonicMs(), new AbortController()];
    const answer = this.#ask(server, done.signal);
    const within = (ms: number): Promise<Readiness | undefined> =>
      Promise.race([answer, pause(clock, ms, done.signal).then(() => undefined)]);
    const stop = (): void => done.abort();
    signal.addEventListener("abort", stop);
    try {
      const early = await within(answerMs);
      if (early !== undefined) return early;
      return (this.#heardMs.get(server) ?? 0) > startedMs ? await within(lateAnswerMs - answerMs) : "silent";
    } finally {
      signal.removeEventListener("abort", stop);
      stop();
    }
  }

  #ask(host: string, signal: AbortSignal): Promise<Readiness> {
    const asked = request({ host, port: this.options.ports[0], path: "/readyz", agent: this.#agent, signal });
    return fetchText(asked, Number.POSITIVE_INFINITY).then(
      ({ code, text }) => readinessOf(code, text),
      () => "down",
    );
  }

  #cutOff(server: string): void {
    for (const socket of this.#sockets.get(server) ?? []) socket.destroy();
  }
}

async function dial(host: string, port: number): Promise<Socket | undefined> {
  const socket = connect({ host, port }).on("error", () => {});
  const timer = setTimeout(() => socket.destroy(new Error("i/o timeout")), connectMs);
  return once(socket, "connect")
    .then(
      () => socket,
      () => undefined,
    )
    .finally(() => clearTimeout(timer));
}
