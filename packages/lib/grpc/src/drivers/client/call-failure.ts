// What a status of grpc-js means to a caller. The library tells its own failures from a server's only by their text.
import { status } from "@grpc/grpc-js";
import type { RpcStatus } from "../../port.js";

/** Whether the call failed before it had a stream. */
export function isNeverSent({ code, details }: RpcStatus): boolean {
  return (
    code === status.UNAVAILABLE && /^(No connection established|Name resolution failed|Channel closed before call started)/.test(details)
  );
}

/** grpc-js reports a connection that ends in the middle of a call with several codes. Callers get UNAVAILABLE, as from grpc-go. */
export function codeOf({ code, details }: RpcStatus): number {
  const isBroken = /^(Call cancelled$|Received RST_STREAM|Write error)/.test(details);
  return isBroken && (code === status.CANCELLED || code === status.INTERNAL) ? status.UNAVAILABLE : code;
}
