// Frames of the peer stream (lenj.raft.v1.PeerFrame) as bytes, and back.

import { encodeWire } from "@lenj/proto/encode";
import { type Hello, PeerFrame } from "@lenj/proto/raft";
import type { Message } from "@lenj/raft";
import { StoreError } from "../../core/errors.js";
import { decodeMessage, encodeMessage } from "./message-codec.js";

/** Messages of one turn. */
export function encodeBatch(messages: readonly Message[]): Buffer {
  return encodeWire(PeerFrame, { frame: { $case: "batch", value: { messages: messages.map(encodeMessage) } } });
}

export function encodeHello(hello: Hello): Buffer {
  return encodeWire(PeerFrame, { frame: { $case: "hello", value: hello } });
}

export type ReceivedFrame = { readonly sizeBytes: number } & (
  | { readonly hello: Hello; readonly messages?: never }
  | { readonly messages: readonly Message[]; readonly hello?: never }
);

/** Throws DATA_DAMAGED for what is no frame. */
export function decodeFrame(bytes: Buffer): ReceivedFrame {
  const sizeBytes = bytes.length;
  try {
    const { frame } = PeerFrame.decode(bytes);
    if (frame?.$case === "hello") return { hello: frame.value, sizeBytes };
    // A frame that is neither is something that a newer version says.
    return { messages: frame?.value.messages.map(decodeMessage) ?? [], sizeBytes };
  } catch (error) {
    if (error instanceof StoreError) throw error;
    throw new StoreError("DATA_DAMAGED", `Cannot decode peer frame: ${(error as Error).message}`, { cause: error });
  }
}
