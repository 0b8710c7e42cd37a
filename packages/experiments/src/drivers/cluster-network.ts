// Connections from this process to the names that a pod would use.
//
// Owns:  the lab's Service proxy, from its first use, and the forwarded ports.
// N1. A name that was resolved once stays usable while the api-server is down, as it does with the cluster's DNS.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, isIP, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { resources } from "@lenj/client";
import { connectInside } from "@lenj/lab/api/drivers/tunnels";
import type { ServiceProxy } from "@lenj/lab/api/lab-client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Environment } from "./environment.js";
import { PermanentError } from "./waiting.js";

const cacheMs = 1_000;
const lookupTimeoutMs = 10_000;

const isLoopback = (host: string): boolean => host === "localhost" || /^127(\.\d+){3}$/.test(host);

export class ClusterNetwork {
  readonly #addresses = new Map<string, { address: string; atMs: number }>();
  readonly #closers = new Set<() => void>();
  #proxy: Promise<ServiceProxy> | undefined;

  constructor(readonly environment: Pick<Environment, "lab" | "client">) {}

  /** Starts what a connection to `address` needs, so that the first one does not take longer. */
  async prepare(address: string): Promise<void> {
    if (!isLoopback(address.split(":")[0] ?? "")) await this.#openProxy();
  }

  /** `address` is HOST:PORT, and localhost is the user's host. The socket is destroyed when `signal` aborts. */
  async connect(address: string, namespace: string, signal: AbortSignal): Promise<Socket> {
    const [host = "", port] = address.split(":");
    const socket = isLoopback(host)
      ? connect({ host, port: Number(port), noDelay: true })
      : await connectInside((await this.#openProxy()).server, `${await this.#resolve(host, namespace)}:${port}`, signal);
    socket.on("error", () => {}); // Whoever uses the socket sees it as well.
    signal.addEventListener("abort", () => socket.destroy());
    if (signal.aborted) socket.destroy();
    if (socket.connecting) await once(socket, "connect", { signal });
    return socket;
  }

  /** Returns an address on 127.0.0.1 that leads to `address`. */
  async forward(address: string, namespace: string): Promise<string> {
    await this.prepare(address);
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (outside) => {
      const closed = new AbortController();
      const close = (): void => {
        this.#closers.delete(close);
        closed.abort();
        outside.destroy();
      };
      this.#closers.add(close);
      outside.on("error", close);
      this.connect(address, namespace, closed.signal).then((inside) => {
        outside.pipe(inside);
        pipeline(inside, outside, close);
      }, close);
    });
    this.#closers.add(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    for (const close of this.#closers) close();
    await (await this.#proxy)?.close();
  }

  #openProxy(): Promise<ServiceProxy> {
    this.#proxy ??= this.environment.lab.openServiceProxy().catch((cause: Error) => {
      throw new PermanentError(`Cannot reach Services. ${cause.message}`, { cause });
    });
    return this.#proxy;
  }

  async #resolve(host: string, namespace: string): Promise<string> {
    if (isIP(host) !== 0) return host;
    const key = `${namespace}/${host}`;
    const refresh = async (): Promise<string> => {
      const address = await this.#lookUp(host, namespace);
      this.#addresses.set(key, { address, atMs: performance.now() });
      return address;
    };
    const cached = this.#addresses.get(key);
    if (cached === undefined) return await refresh();
    if (performance.now() - cached.atMs > cacheMs) {
      cached.atMs = performance.now();
      refresh().catch(() => {}); // N1
    }
    return cached.address;
  }

  /** [POD.]SERVICE[.NAMESPACE[.svc[.cluster.local]]], in the order of a pod's search path. */
  async #lookUp(host: string, defaultNamespace: string): Promise<string> {
    const { client } = this.environment;
    const signal = AbortSignal.timeout(lookupTimeoutMs);
    for (const name of [`${host}.${defaultNamespace}`, host.replace(/\.svc(\.cluster\.local\.?)?$/, "")]) {
      const [namespace = "", service, pod, ...more] = name.split(".").reverse();
      if (service === undefined || more.length > 0) continue;
      const services = await client.list<corev1.Service>(resources.services, {
        namespace,
        fieldSelector: `metadata.name=${service}`,
        signal,
      });
      const clusterIP = services.items[0]?.spec?.clusterIP ?? "";
      if (pod === undefined && isIP(clusterIP) !== 0) return clusterIP;
      const labelSelector = `kubernetes.io/service-name=${service}`;
      const slices = await client.list<discoveryv1.EndpointSlice>(resources.endpointSlices, { namespace, labelSelector, signal });
      const address = slices.items
        .flatMap(({ endpoints, addressType }) => (addressType === "IPv4" ? (endpoints ?? []) : []))
        .find(({ hostname, conditions }) => (pod === undefined ? conditions?.ready !== false : hostname === pod))?.addresses?.[0];
      if (address !== undefined) return address;
    }
    throw new Error(`cannot resolve ${host} in namespace ${defaultNamespace}: no such Service or endpoint`);
  }
}
