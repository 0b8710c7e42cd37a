// What the server changes about each call of grpc-js, as an interceptor.
import { ServerInterceptingCall } from "@grpc/grpc-js";

/** A stream takes further messages until this much waits. Upstream: grpc-go's write quota. */
export const writeQuotaBytes = 64 * 1_024;

/** What a message counts towards the quota: an empty one costs memory too. */
export const quotaBytesOf = (message: Buffer): number => message.length + 64;

export type ConnectionInfo = ReturnType<ServerInterceptingCall["getConnectionInfo"]>;

/** Both ends, because a client may use one port for connections to several addresses of the server. */
export const connectionKey = ({ remoteAddress, remotePort, localAddress, localPort }: ConnectionInfo): string =>
  `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;

export class PipelinedCall extends ServerInterceptingCall {
  #unsentBytes = 0;

  /** grpc-js holds each message back until the one before has been written, which costs a system call for each. */
  override sendMessage(message: Buffer, callback: () => void): void {
    // The callback must not hold the message, which grpc-js has copied.
    const sizeBytes = quotaBytesOf(message);
    this.#unsentBytes += sizeBytes;
    const hasRoom = this.#unsentBytes < writeQuotaBytes;
    super.sendMessage(message, () => {
      this.#unsentBytes -= sizeBytes;
      if (!hasRoom) callback();
    });
    if (hasRoom) callback();
  }

  override getPeer(): string {
    return connectionKey(this.getConnectionInfo());
  }
}
