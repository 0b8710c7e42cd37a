// Status objects as gRPC failures: the nearest code, the text, and the whole Status in a trailer.

import type { Status } from "@lenj/apimachinery";
import { encodeUTF8 } from "@lenj/base/bytes";
import type { RpcFields, RpcStatus } from "@lenj/grpc";
import { grpcCodeOf, grpcStatus } from "@lenj/grpc/status";
import { encodeErrorDetails } from "./error-details.js";

const statusTrailer = "lenj-status-bin";
/** Where the libraries of other languages look. */
const detailsTrailer = "grpc-status-details-bin";

/** What a handler throws, to be told as it is. */
export class CallFailure extends Error implements RpcStatus {
  override readonly name = "CallFailure";

  constructor(
    readonly code: number,
    readonly details: string,
    readonly fields: RpcFields = [],
  ) {
    super(details);
  }
}

/** As from a broken connection: it has no Status. */
export const connectionReset = (): CallFailure => new CallFailure(grpcStatus.UNAVAILABLE, "connection reset");

/** `fields` go with it. */
export function failureOf(status: Status, fields: RpcFields = []): CallFailure {
  const code = grpcCodeOf(status);
  return new CallFailure(code, status.message ?? "", [
    [statusTrailer, encodeUTF8(JSON.stringify(status))],
    [detailsTrailer, encodeErrorDetails(code, status)],
    ...fields,
  ]);
}
