// Adapts plain functions to CRI handlers, and translates their errors to gRPC statuses.

import { type handleUnaryCall, status } from "@grpc/grpc-js";
import type { Logger } from "@lenj/base";
import { messageOf } from "@lenj/base";
import type { RpcCall, RpcStatus, UnaryHandler } from "@lenj/grpc";
import { isRuntimeError, type RuntimeErrorCode } from "../../core/errors.js";

/** The unary handlers of a generated service, except for the methods in `Other`. */
export type UnaryHandlers<Service, Other = never> = {
  readonly [Name in keyof Service as string extends Name ? never : Exclude<Name, Other>]: Service[Name] extends handleUnaryCall<
    infer Request,
    infer Response
  >
    ? UnaryHandler<Request, Response>
    : never;
};

const grpcCodes: Readonly<Record<RuntimeErrorCode, status>> = {
  NOT_FOUND: status.NOT_FOUND,
  INVALID_ARGUMENT: status.INVALID_ARGUMENT,
  UNKNOWN: status.UNKNOWN,
  DEADLINE_EXCEEDED: status.DEADLINE_EXCEEDED,
  RESOURCE_EXHAUSTED: status.RESOURCE_EXHAUSTED,
  FAILED_PRECONDITION: status.FAILED_PRECONDITION,
  UNIMPLEMENTED: status.UNIMPLEMENTED,
  UNAVAILABLE: status.UNAVAILABLE,
  ALREADY_EXISTS: status.ALREADY_EXISTS,
};

export function statusOf(error: unknown): RpcStatus {
  return {
    code: isRuntimeError(error) ? grpcCodes[error.code] : status.UNKNOWN,
    details: messageOf(error),
  };
}

/** Makes a handler that logs what fails. The call's signal is aborted when the client goes away. */
export function unary<Request, Response>(
  logger: Logger,
  name: string,
  handle: (request: Request, call: RpcCall) => Promise<Response> | Response,
): UnaryHandler<Request, Response> {
  return async (request, call) => {
    try {
      return await handle(request, call);
    } catch (error) {
      logger.debug("Call failed", { call: name, error });
      if (!isRuntimeError(error) && !call.signal.aborted) logger.error("Call failed unexpectedly", { call: name, error });
      throw error;
    }
  };
}
