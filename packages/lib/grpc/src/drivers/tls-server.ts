// A TLS server that ends stalled handshakes, and issues no session tickets.
import { constants } from "node:crypto";
import { type SecureContextOptions, Server, type TlsOptions } from "node:tls";
import { serverTimeouts } from "@lenj/base";

export class TLSServer extends Server {
  constructor(options: TlsOptions) {
    super({ handshakeTimeout: serverTimeouts.handshakeTimeout, ...options });
    // Node.js only reports a handshake that timed out.
    this.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  /** For each ticket, OpenSSL would parse the client's certificate again, and Go's clients resume no sessions. */
  override setSecureContext(options: SecureContextOptions): void {
    super.setSecureContext({ ...options, secureOptions: constants.SSL_OP_NO_TICKET });
  }
}
