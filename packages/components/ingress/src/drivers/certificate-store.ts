// TLS termination with the certificates of Secrets.
//
// C1. Each set of certificates has its own TLS server. Node.js's SNICallback adds a certificate to the default one instead of replacing
//     it, so a client that prefers the default's key type would get the default.
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type Server, type TLSSocket } from "node:tls";
import { getOrInsert } from "@lenj/base";
import type { KeyedCertificate } from "@lenj/component-base/pki";
import type { SecretRef } from "../core/site.js";

/** When there are more, the cache is emptied and refilled on demand. */
const terminatorsMax = 1_024;

export class Terminator {
  readonly #server: Server;
  /** By the two ends of the connection: the TLS server does not say which socket it wrapped. */
  readonly #waiting = new Map<string, (secured: TLSSocket) => void>();

  /** The client's preferences choose among certificates of different key types. Throws if one is malformed or does not match its key. */
  constructor(certificates: readonly KeyedCertificate[]) {
    // Of two with the same key type the later one replaces the earlier one.
    const ordered = [...certificates].reverse();
    const [cert, key] = [ordered.map((one) => one.cert), ordered.map((one) => one.key)];
    this.#server = createServer({ cert, key, ALPNProtocols: ["h2", "http/1.1", "http/1.0"] }, (secured) => {
      const onSecure = this.#waiting.get(endsOf(secured));
      if (onSecure === undefined) secured.destroy();
      else onSecure(secured);
    });
    this.#server.on("tlsClientError", (_, socket) => socket.destroy());
  }

  accept(socket: Socket, onSecure: (secured: TLSSocket) => void): void {
    const ends = endsOf(socket);
    this.#waiting.set(ends, onSecure);
    socket.once("close", () => this.#waiting.get(ends) === onSecure && this.#waiting.delete(ends));
    socket.allowHalfOpen = false;
    this.#server.emit("connection", socket);
  }
}

const endsOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress} ${socket.localPort}`;

export interface StoredCertificate extends KeyedCertificate {
  /** Changes with the Secret. */
  readonly version: string;
}

export class CertificateStore {
  readonly #read: (secret: SecretRef) => StoredCertificate | undefined;
  readonly #terminators = new Map<string, Terminator | string>();

  constructor(read: (secret: SecretRef) => StoredCertificate | undefined) {
    this.#read = read;
  }

  /** A terminator for these Secrets, or the reason why they cannot be used. */
  load(secrets: readonly SecretRef[]): Terminator | string {
    const found: StoredCertificate[] = [];
    for (const secret of secrets) {
      const certificate = this.#read(secret);
      if (certificate === undefined) return "there is no Secret of this name with type kubernetes.io/tls, tls.crt and tls.key";
      found.push(certificate);
    }
    const versions = found.map(({ version }) => version).join();
    return getOrInsert(this.#terminators, versions, () => {
      if (this.#terminators.size >= terminatorsMax) this.#terminators.clear();
      return tryTerminator(found);
    });
  }
}

function tryTerminator(certificates: readonly KeyedCertificate[]): Terminator | string {
  try {
    for (const { cert, key } of certificates)
      if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) return "tls.key is not the key of tls.crt";
    return new Terminator(certificates);
  } catch (error) {
    return `tls.crt or tls.key is malformed (${(error as Error).message})`;
  }
}
