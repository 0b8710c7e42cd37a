// The gRPC listener: TLS with optional client certificates, services, their health and reflection.
//
// Owns:  the listening socket and its connections.
// Not:   what calls mean (see grpc/services.ts).

import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import type { Server, TLSSocket } from "node:tls";
import { closerOf } from "@lenj/base";
import { createServerDriver, type DuplexHandler, type RpcDriver, TLSServer } from "@lenj/grpc";
import { apiDescriptorSet, createReflection, reflectionService } from "@lenj/proto/reflection";
import type { GrpcService } from "../../grpc/service.js";
import { CallFailure, failureOf } from "../../grpc/service-errors.js";
import { statusOf } from "../../rest/respond.js";
import { certificateOf } from "../client-certificate.js";
import type { GrpcPeer } from "./credentials.js";
import { addHealthService } from "./health.js";

export interface GrpcServerOptions {
  readonly address: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly tls: GrpcTLS;
  readonly services: readonly GrpcService[];
}

export interface GrpcTLS {
  readonly cert: string;
  readonly key: string;
  readonly clientCA: string | undefined;
}

/** Enough for an object of the largest size with its frame; lists come in chunks. */
const messageBytesMax = 8 * 1024 * 1024;
const keepAlive = { pingAfterMs: 30_000, pingTimeoutMs: 10_000 };

export class GrpcServer {
  readonly #server: Server;
  readonly #driver: RpcDriver;
  readonly #closeSockets: () => Promise<void>;
  readonly #stopServing: () => void;
  #closed: Promise<void> | undefined;

  private constructor({ tls, services }: GrpcServerOptions) {
    this.#driver = createServerDriver({
      receiveBytesMax: messageBytesMax,
      keepAlive,
      toStatus: (error) => (error instanceof CallFailure ? error : failureOf(statusOf(error))),
    });
    const names = services.map(({ name }) => name);
    for (const { definition, handlers } of services) this.#driver.addService(definition, handlers);
    this.#stopServing = addHealthService(this.#driver, names);
    const reflection = createReflection(apiDescriptorSet, [...names, "grpc.health.v1.Health"]);
    const reflect: DuplexHandler<unknown, unknown> = (stream) => void Object.assign(stream, reflection(stream));
    this.#driver.addService(reflectionService, { v1: reflect, v1alpha: reflect });
    this.#server = new TLSServer({
      ...contextOf(tls),
      minVersion: "TLSv1.2",
      ALPNProtocols: ["h2"],
      // Clients without a certificate are taken: they may carry a token.
      requestCert: tls.clientCA !== undefined,
      rejectUnauthorized: false,
    });
    this.#closeSockets = closerOf(this.#server);
    this.#server.on("connection", (socket: Socket) => socket.setNoDelay(true));
    this.#server.on("secureConnection", (socket) => this.#driver.accept(socket, peerOf(socket)));
  }

  /** Rejects with the listen error. */
  static async listen(options: GrpcServerOptions): Promise<GrpcServer> {
    const grpc = new GrpcServer(options);
    await once(grpc.#server.listen(options.port, options.address), "listening");
    return grpc;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** New connections use this from now on. */
  replaceCertificate(tls: GrpcTLS): void {
    this.#server.setSecureContext(contextOf(tls));
  }

  /** Tells health watchers, and has clients look for another connection; calls in work go on. */
  stopAccepting(): void {
    this.#stopServing();
    this.#server.close();
    void this.#driver.drain(); // What is left then, close() ends.
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#server.close();
    await this.#driver.close();
    void this.#closeSockets();
  }
}

const contextOf = ({ cert, key, clientCA }: GrpcTLS): { cert: string; key: string; ca?: string } => ({
  cert,
  key,
  ...(clientCA !== undefined && { ca: clientCA }),
});

function peerOf(socket: TLSSocket): GrpcPeer {
  const certificate = certificateOf(socket);
  const { remoteAddress = "", remotePort = 0 } = socket;
  const host = remoteAddress.includes(":") ? `[${remoteAddress}]` : remoteAddress;
  return { address: `${host}:${remotePort}`, commonName: certificate?.verified === true ? certificate.commonName : undefined, certificate };
}
