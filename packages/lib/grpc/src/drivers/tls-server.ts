// A TLS server that shares the event loop between a burst of handshakes and its established connections.
import { constants } from "node:crypto";
import type { Socket } from "node:net";
import { type SecureContextOptions, Server, type TlsOptions } from "node:tls";
import { serverTimeouts } from "@lenj/base";
import { afterAccepting, onAccepted } from "./accept-first.js";

/** A handshake takes 1 to 2 ms. So they get about half of a busy loop's time, and the turns of a quiet one stay short. */
export const handshakesPerTurn = { min: 2, max: 32, oneForEachMs: 2.5 } as const;

export class BurstTLSServer extends Server {
  readonly #waiting: Socket[] = [];

  constructor(options: TlsOptions) {
    super({ handshakeTimeout: serverTimeouts.handshakeTimeout, ...options });
    // Node.js only reports a handshake that timed out.
    this.on("tlsClientError", (_error, socket) => socket.destroy());
    const [beginHandshake] = this.listeners("connection") as [(socket: Socket) => void];
    let sinceMs = 0;
    const turn = (): void => {
      const { min, max, oneForEachMs } = handshakesPerTurn;
      const batch = this.#waiting.splice(0, Math.min(max, min + (performance.now() - sinceMs) / oneForEachMs));
      if (this.#waiting.length > 0) awaitTurn();
      for (const socket of batch) if (!socket.destroyed) beginHandshake.call(this, socket);
    };
    const awaitTurn = (): void => {
      sinceMs = performance.now();
      afterAccepting(turn);
    };
    this.off("connection", beginHandshake).on("connection", (socket: Socket) => {
      socket.on("error", () => socket.destroy());
      onAccepted();
      if (this.#waiting.push(socket) === 1) awaitTurn();
    });
  }

  /** Issues no session tickets: for each, OpenSSL parses the client's certificate again, and Go's clients resume no sessions. */
  override setSecureContext(options: SecureContextOptions): void {
    super.setSecureContext({ ...options, secureOptions: constants.SSL_OP_NO_TICKET });
  }
}
