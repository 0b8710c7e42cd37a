// Status objects as gRPC failures: the nearest code, the text, and the whole Status in a trailer.

import type { Status } from "@lenj/apimachinery";
import { encodeUTF8 } from "@lenj/base/bytes";
import type { RpcFields, RpcStatus } from "@lenj/grpc";
import { grpcStatus } from "@lenj/grpc/status";
import { encodeErrorDetails } from "./error-details.js";

const statusTrailer = "lenj-status-bin";
/** Where the libraries of other languages look. */
const detailsTrailer = "grpc-status-details-bin";

const byCode: Readonly<Record<number, number>> = {
  400: grpcStatus.INVALID_ARGUMENT,
  401: grpcStatus.UNAUTHENTICATED,
  403: grpcStatus.PERMISSION_DENIED,
  404: grpcStatus.NOT_FOUND,
  405: grpcStatus.UNIMPLEMENTED,
  406: grpcStatus.INVALID_ARGUMENT,
  409: grpcStatus.ABORTED,
  410: grpcStatus.OUT_OF_RANGE,
  413: grpcStatus.RESOURCE_EXHAUSTED,
  415: grpcStatus.INVALID_ARGUMENT,
  422: grpcStatus.INVALID_ARGUMENT,
  429: grpcStatus.RESOURCE_EXHAUSTED,
  503: grpcStatus.UNAVAILABLE,
  504: grpcStatus.DEADLINE_EXCEEDED,
};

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
  const code = status.reason === "AlreadyExists" ? grpcStatus.ALREADY_EXISTS : (byCode[status.code] ?? grpcStatus.INTERNAL);
  return new CallFailure(code, status.message ?? "", [
    [statusTrailer, encodeUTF8(JSON.stringify(status))],
    [detailsTrailer, encodeErrorDetails(code, status)],
    ...fields,
  ]);
}
