// What a connection carries: gRPC calls, or requests of the web.
import type { RpcPeer } from "../../port.js";
import type { ReceiveRoom, ReceiveSide } from "./receive-room.js";
import type { Sender, SendSide } from "./sender.js";

/** What a stream needs of its connection. */
export interface StreamHost {
  readonly peer: RpcPeer;
  readonly sender: Sender;
  readonly room: ReceiveRoom;
  nowMs(): number;
  /** Something was given to the sender: it leaves at the end of this turn of the loop. */
  onOutput(): void;
  onHandlerStarted(): void;
  onHandlerEnded(): void;
  /** Everything has been sent; the client has not, unless `isRemoteClosed`. */
  onStreamSent(stream: ServerStream): void;
  /** Ends a stream before its answer is complete. */
  cutOff(stream: ServerStream): void;
}

export interface ServerStream extends SendSide, ReceiveSide {
  /** The client sends no more. */
  isRemoteClosed: boolean;
  /** On the host's clock; undefined: none. */
  deadlineMs: number | undefined;
  /** The headers have come. */
  start(): void;
  /** False: the payload does not fit what the headers declared. */
  onPayload(bytes: Buffer, start: number, end: number, isLast: boolean): boolean;
  onDeadline(): void;
  /** The client has reset the stream, or the connection has ended. Nothing is sent any more. */
  cancel(): void;
}

/** What becomes of a request with some header list, however often it comes. */
export type Opening =
  | { readonly refusal: Buffer; readonly timeoutMs?: never; readonly open?: never }
  | {
      readonly refusal?: never;
      readonly timeoutMs?: number | undefined;
      readonly open: (id: number, host: StreamHost) => ServerStream;
    };
