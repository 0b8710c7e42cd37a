// The streaming server: exec, attach and port-forward over SPDY or WebSocket, by single-use URLs.
//
// T1. A URL works once, and for urlTimeoutMs after it was given out.
// T2. An exec's process dies when its client goes away; an attached container does not.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import type { Logger } from "@lenj/base";
import type { AttachRequest, ExecRequest, PortForwardRequest } from "@lenj/proto/cri";
import { acceptCommand, refuseUpgrade, servePortForward, type Upgrade, type WantedStreams } from "@lenj/streaming";
import { RuntimeError } from "../../core/errors.js";
import type { Runtime } from "../runtime.js";
import { forwardPort, serveAttach, serveExec } from "./sessions.js";

export type StreamOffer =
  | { readonly kind: "exec"; readonly request: ExecRequest }
  | { readonly kind: "attach"; readonly request: AttachRequest }
  | { readonly kind: "portForward"; readonly request: PortForwardRequest };

const urlTimeoutMs = 60_000;
/** URLs given out and not yet used. Upstream: the kubelet's streaming request cache. */
const offersMax = 1_000;
const pathNames = { exec: "exec", attach: "attach", portForward: "portforward" } as const;

export class StreamingServer {
  readonly #offers = new Map<string, { offer: StreamOffer; timer: NodeJS.Timeout }>();
  readonly #http: Server;
  readonly #switched = new Set<Duplex>();
  #address = "";

  constructor(
    private readonly runtime: Runtime,
    private readonly logger: Logger,
  ) {
    this.#http = createServer((_, response) => response.writeHead(404).end("404 page not found\n"));
    this.#http.on("upgrade", (request, socket: Duplex, head) => {
      socket.on("error", (error) => this.logger.debug("Stream failed", { error }));
      this.#switched.add(socket);
      socket.once("close", () => this.#switched.delete(socket));
      const offer = this.#take(request.url ?? "");
      if (offer === undefined) return refuseUpgrade(socket, 404, "404 page not found\n");
      this.#serve(offer, { request, socket, head }).catch((error: unknown) => {
        this.logger.warn("Serving a stream failed", { kind: offer.kind, error });
        socket.destroy();
      });
    });
  }

  /** Rejects with the listen error. */
  async listen(address: string, port: number): Promise<void> {
    await once(this.#http.listen(port, address), "listening");
    const bound = this.#http.address() as AddressInfo;
    this.#address = `${bound.family === "IPv6" ? `[${bound.address}]` : bound.address}:${bound.port}`;
  }

  /** A URL for one use. Throws RuntimeError RESOURCE_EXHAUSTED when too many wait for theirs. */
  offer(offer: StreamOffer): string {
    if (this.#offers.size >= offersMax) throw new RuntimeError("RESOURCE_EXHAUSTED", "maximum number of in-flight requests exceeded");
    const token = randomBytes(12).toString("base64url");
    const timer = setTimeout(() => this.#offers.delete(token), urlTimeoutMs);
    timer.unref();
    this.#offers.set(token, { offer, timer });
    return `http://${this.#address}/${pathNames[offer.kind]}/${token}`;
  }

  async close(): Promise<void> {
    for (const socket of this.#switched) socket.destroy();
    this.#http.closeAllConnections();
    await new Promise<void>((resolve) => this.#http.close(() => resolve()));
  }

  #take(url: string): StreamOffer | undefined {
    const match = /^\/(exec|attach|portforward)\/([\w-]+)/.exec(url);
    const found = this.#offers.get(match?.[2] ?? "");
    if (found === undefined || pathNames[found.offer.kind] !== match?.[1]) return undefined;
    clearTimeout(found.timer);
    this.#offers.delete(match[2] as string);
    return found.offer;
  }

  async #serve(offer: StreamOffer, upgrade: Upgrade): Promise<void> {
    if (offer.kind === "portForward") {
      const sandbox = this.runtime.getSandbox(offer.request.podSandboxId);
      return servePortForward(upgrade, offer.request.port, (port, client) => forwardPort(this.runtime, sandbox, port, client));
    }
    const client = await acceptCommand(upgrade, wantedStreams(offer.request));
    if (client === undefined) return;
    if (offer.kind === "exec") return serveExec(this.runtime, offer.request, client);
    return serveAttach(this.runtime, offer.request, client);
  }
}

function wantedStreams({ stdin, stdout, stderr, tty }: WantedStreams): WantedStreams {
  return { stdin, stdout, stderr: stderr && !tty, tty };
}
