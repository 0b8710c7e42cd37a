// Connections from this process to the names that a pod would use.
//
// Owns:  the lab's Service proxy, from its first use, and the forwarded ports.
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { Duplex } from "node:stream";
import { listen, parseIP, relay } from "@lenj/base";
import type { ServiceProxy } from "@lenj/lab";
import { connectStreamInside, streamOf } from "@lenj/lab/drivers";
import type { Check } from "../experiment.js";
import type { Network, RunPorts } from "../run/ports.js";
import { type HTTPRequest, type HTTPResponse, isLoopback } from "../run/requests.js";
import { NoSuchHostError, ServiceNames } from "../run/service-names.js";
import { PermanentError } from "../run/waiting.js";
import { ClusterDNS } from "./cluster-dns.js";
import { checkGRPCHealth, requestHTTP } from "./protocols.js";

async function connectLocally(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
  const socket = connect({ host, port, noDelay: true, signal });
  await once(socket, "connect");
  return streamOf(socket);
}

export class ClusterNetwork implements Network {
  readonly #names: ServiceNames;
  readonly #closers = new Set<() => void>();
  #dns: ClusterDNS | undefined;
  #proxy: Promise<ServiceProxy> | undefined;

  constructor(readonly ports: Pick<RunPorts, "lab" | "client" | "clock">) {
    this.#names = new ServiceNames(ports);
  }

  async useClusterDNS(): Promise<void> {
    this.#dns = await this.#openClusterDNS();
  }

  async #openClusterDNS(): Promise<ClusterDNS> {
    const [server = ""] = await this.#names.resolve("kube-dns", "kube-system");
    return new ClusterDNS(server, (address, signal) => this.connect(address, "", signal));
  }

  async prepare(address: string): Promise<void> {
    if (!isLoopback(address)) await this.#openProxy();
  }

  async request(address: string, namespace: string, request: HTTPRequest, signal: AbortSignal): Promise<HTTPResponse> {
    return await requestHTTP(await this.connect(address, namespace, signal), request);
  }

  async pingRelay(signal: AbortSignal): Promise<void> {
    if (this.#proxy === undefined) return;
    // The relay refuses this target by itself. EAGAIN means that its backlog is full.
    await connectStreamInside((await this.#openProxy()).server, "none:0", signal).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "EAGAIN" || signal.aborted) throw error;
    });
  }

  async checkPort(check: Check<"tcp" | "grpc">, signal: AbortSignal): Promise<void> {
    const socket = await this.connect(check.address, check.namespace, signal);
    if (check.type === "grpc") await checkGRPCHealth(socket, check);
  }

  /** `address` is HOST:PORT, and localhost is the user's host. The socket is destroyed when `signal` aborts. */
  async connect(address: string, namespace: string, signal: AbortSignal): Promise<Duplex> {
    const [host = "", port] = address.split(":");
    const socket = isLoopback(address)
      ? await connectLocally(host, Number(port), signal)
      : await this.#connectToAny(await this.#resolve(host, namespace, signal), Number(port), signal);
    socket.on("error", () => {}); // Whoever uses the socket sees it as well.
    signal.addEventListener("abort", () => socket.destroy());
    if (signal.aborted) socket.destroy();
    return socket;
  }

  /** Returns an address on 127.0.0.1 that leads to `address`. */
  async forward(address: string, namespace: string): Promise<string> {
    await this.prepare(address);
    return await this.#listen((signal) => this.connect(address, namespace, signal));
  }

  /** The same for IP:PORT as a node reaches it. `locate` is called for each connection. */
  async forwardFromNode(locate: () => { readonly address: string; readonly node: string }): Promise<string> {
    const { server } = await this.#openProxy();
    return await this.#listen(async (signal) => {
      const { address, node } = locate();
      const socket = await connectStreamInside(server, address, signal, node);
      signal.addEventListener("abort", () => socket.destroy());
      return socket.on("error", () => {});
    });
  }

  async #listen(connect: (signal: AbortSignal) => Promise<Duplex>): Promise<string> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (outside) => {
      const closed = new AbortController();
      const close = (): void => {
        this.#closers.delete(close);
        closed.abort();
        outside.destroy();
      };
      this.#closers.add(close);
      outside.on("error", close);
      outside.once("close", close);
      connect(closed.signal).then((inside) => relay(outside, inside), close);
    });
    this.#closers.add(() => server.close());
    return `127.0.0.1:${await listen(server)}`;
  }

  async close(): Promise<void> {
    for (const close of this.#closers) close();
    await (await this.#proxy)?.close();
  }

  async #resolve(host: string, namespace: string, signal: AbortSignal): Promise<readonly string[]> {
    if (parseIP(host) !== undefined) return [host];
    return await (this.#dns ?? this.#names).resolve(host, namespace, signal).catch(async (error: unknown) => {
      // Only cluster DNS knows the nodes of kind clusters, and the containers on their network.
      if (!(error instanceof NoSuchHostError) || host.includes(".")) throw error;
      const found = this.#openClusterDNS().then((dns) => dns.resolve(`${host}.`, namespace, signal));
      return await found.catch(() => Promise.reject(error));
    });
  }

  /** As in a pod: cluster DNS shuffles the addresses, and a client tries the next when one refuses. */
  async #connectToAny(addresses: readonly string[], port: number, signal: AbortSignal): Promise<Duplex> {
    const chosen = randomInt(addresses.length);
    return await connectStreamInside((await this.#openProxy()).server, `${addresses[chosen]}:${port}`, signal).catch((error: unknown) =>
      addresses.length === 1 || signal.aborted ? Promise.reject(error) : this.#connectToAny(addresses.toSpliced(chosen, 1), port, signal),
    );
  }

  #openProxy(): Promise<ServiceProxy> {
    this.#proxy ??= this.ports.lab.openServiceProxy().catch((cause: Error) => {
      throw new PermanentError(`Cannot reach Services. ${cause.message}`, { cause });
    });
    return this.#proxy;
  }
}
