// For tests: the ingress proxy on an in-process cluster, with real connections from a client to backends that are servers of the test.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { type IncomingHttpHeaders, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { Server, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { listen, responseTo, SeededRandom, SystemClock, silentLogger } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { Proxy, type ProxyOptions } from "@lenj/ingress/assembly";
import { type Cluster, startCluster } from "../index.js";

export interface Reply {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface Sent {
  readonly method?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Of a Gateway. Default: the shared address. */
  readonly address?: string;
}

/** What an echo backend received. */
export interface Echo {
  readonly name: string;
  readonly url: string;
  readonly size: number;
  readonly version: string;
  readonly from: string;
  readonly headers: Readonly<Record<string, string>>;
}

export const sharedAddress = "10.200.0.80";

/** Never responds to a path that ends in /hang. */
export const echo =
  (name: string) =>
  (incoming: IncomingMessage, response: ServerResponse): void => {
    const { url = "", headers, httpVersion: version, socket } = incoming;
    let size = 0;
    incoming.on("data", (chunk: Buffer) => (size += chunk.length));
    if (!url.endsWith("/hang"))
      incoming.on("end", () => response.end(JSON.stringify({ name, url, size, version, from: socket.remoteAddress, headers })));
  };

export const example = (name: string): string => readFileSync(lenjPath(`examples/${name}.yaml`), "utf8");

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** Self-signed, by openssl. */
export function createCertificate(type: "rsa" | "ec", host: string): KeyPair {
  const key = type === "rsa" ? ["rsa:2048"] : ["ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"];
  const names = ["-subj", `/O=${type}/CN=${host}`, "-addext", `subjectAltName=DNS:${host}`];
  const pem = execFileSync("openssl", ["req", "-x509", "-nodes", "-keyout", "-", "-newkey", ...key, ...names], {
    stdio: "pipe",
  }).toString();
  const start = pem.indexOf("-----BEGIN CERTIFICATE");
  return { key: pem.slice(0, start), cert: pem.slice(start) };
}

export function tlsSecret(name: string, { cert, key }: KeyPair): string {
  const data = { "tls.crt": Buffer.from(cert).toString("base64"), "tls.key": Buffer.from(key).toString("base64") };
  return JSON.stringify({ apiVersion: "v1", kind: "Secret", type: "kubernetes.io/tls", metadata: { name }, data });
}

export const ownIngressClass = `
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: lenj, annotations: { ingressclass.kubernetes.io/is-default-class: "true" } }
spec: { controller: lenj.dev/ingress }
`;

export class IngressFixture {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** Pods have no address that this host can reach: 10.9.0.N stands for the Nth of these ports on 127.0.0.1. */
  readonly #ports: number[] = [];
  readonly proxy: Proxy;

  private constructor(
    readonly cluster: Cluster,
    options: Partial<ProxyOptions>,
  ) {
    this.proxy = new Proxy({
      client: cluster.client,
      clock: new SystemClock(),
      random: new SeededRandom(1),
      logger: silentLogger,
      bindAddress: "127.0.0.1",
      address: sharedAddress,
      detour: {
        listenOn: () => 0,
        // Nothing listens on port 1.
        reach: ({ host, port }) =>
          host.startsWith("10.9.0.") ? { host: "127.0.0.1", port: this.#ports[Number(host.split(".")[3]) - 1] ?? 1 } : { host, port },
      },
      ...options,
    });
  }

  static async start(options: Partial<ProxyOptions> = {}): Promise<IngressFixture> {
    const fixture = new IngressFixture(await startCluster({ clock: "real" }), options);
    await fixture.apply(ownIngressClass);
    fixture.proxy.start();
    await fixture.until("the proxy", async () => fixture.proxy.isReady);
    return fixture;
  }

  async apply(...documents: string[]): Promise<void> {
    await this.cluster.apply(documents.join("\n---\n"));
  }

  until<T>(what: string, probe: () => Promise<T | undefined | false>): Promise<T> {
    return this.cluster.until(what, probe, "60s") as Promise<T>;
  }

  /** Starts a server on 127.0.0.1 and returns its port. */
  listen(server: Server): Promise<number> {
    server.on("connection", (socket: Socket) => this.#sockets.add(socket));

    this.#servers.push(server);
    return listen(server);
  }

  /** The pod address that stands for a port on 127.0.0.1. */
  podAt(port: number): string {
    return `10.9.0.${this.#ports.push(port)}`;
  }

  /** A Service with port 80, named "http". A string stands for the address of a pod. */
  async service(name: string, backends: readonly (Server | string)[], appProtocol?: string): Promise<void> {
    const endpoints: object[] = [];
    for (const one of backends) endpoints.push({ addresses: [typeof one === "string" ? one : this.podAt(await this.listen(one))] });
    const metadata = { name, labels: { "kubernetes.io/service-name": name } };
    const slice = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata, addressType: "IPv4", endpoints };
    await this.apply(
      JSON.stringify({ apiVersion: "v1", kind: "Service", metadata, spec: { ports: [{ name: "http", port: 80, appProtocol }] } }),
      JSON.stringify({ ...slice, ports: [{ name: "http", port: 8080 }] }),
    );
  }

  /** One request over plain HTTP/1.1. */
  async send(host: string, path: string, { method = "GET", body, headers = {}, address }: Sent = {}): Promise<Reply> {
    const to = { host: address ?? "127.0.0.1", port: this.proxy.portOf(80, address) ?? 1 };
    const message = await responseTo(
      request({ ...to, path, method, headers: { host, ...headers }, agent: false, maxHeaderSize: 1 << 20 }),
      body,
    );
    return { status: message.statusCode, headers: message.headers, body: await text(message) };
  }

  /** Repeats a request until it gets this status: the proxy learns of changes through watches. */
  expect(status: number, host: string, path: string, sent: Sent = {}): Promise<Reply> {
    return this.until(`${status} from ${host}${path}`, async () => {
      const reply = await this.send(host, path, sent).catch(() => undefined);
      return reply?.status === status && reply;
    });
  }

  async echoOf(host: string, path: string, sent: Sent = {}): Promise<Echo> {
    return JSON.parse((await this.expect(200, host, path, sent)).body) as Echo;
  }

  async close(): Promise<void> {
    await this.proxy.close();
    await this.cluster.close();
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }
}
