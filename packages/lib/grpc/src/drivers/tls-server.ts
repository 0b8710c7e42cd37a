// A TLS server that shares the event loop between a burst of handshakes and its established connections.
//
// libuv accepts one connection in each turn of the loop. If each began its handshake at once, a busy server would need seconds for a burst.
// So turns stay short while connections arrive, and the handshakes follow in small batches.
import { constants } from "node:crypto";
import type { Socket } from "node:net";
import { type SecureContextOptions, Server, type TlsOptions } from "node:tls";

/** About 10 ms of CPU time. */
export const handshakesPerTurnMax = 8;
/** A steady stream of connections must not starve the handshakes. */
const acceptingTurnsMax = 32;

export class BurstTLSServer extends Server {
  readonly #waiting: Socket[] = [];
  #hasAccepted = false;
  #acceptingTurns = 0;

  constructor(options: TlsOptions) {
    super(options);
    const [beginHandshake] = this.listeners("connection") as [(socket: Socket) => void];
    const turn = (): void => {
      this.#acceptingTurns = this.#hasAccepted ? (this.#acceptingTurns + 1) % acceptingTurnsMax : 0;
      this.#hasAccepted = false;
      const batch = this.#waiting.splice(0, this.#acceptingTurns === 0 ? handshakesPerTurnMax : 0);
      if (this.#waiting.length > 0) setImmediate(turn);
      for (const socket of batch) if (!socket.destroyed) beginHandshake.call(this, socket);
    };
    this.off("connection", beginHandshake).on("connection", (socket: Socket) => {
      socket.on("error", () => socket.destroy());
      this.#hasAccepted = true;
      if (this.#waiting.push(socket) === 1) setImmediate(turn);
    });
  }

  /** Issues no session tickets: for each, OpenSSL parses the client's certificate again, and Go's clients resume no sessions. */
  override setSecureContext(options: SecureContextOptions): void {
    super.setSecureContext({ ...options, secureOptions: constants.SSL_OP_NO_TICKET });
  }
}
