// Which transport carries this process's gRPC traffic. Imports no transport, so that reading flags loads none.
import { type Channel, channel } from "node:diagnostics_channel";

/** "lean" is Lenj's own HTTP/2 implementation; "grpc-js" is @grpc/grpc-js. */
export type GrpcDriverName = "lean" | "grpc-js";

/** `--grpc-driver` overrides this variable, and child processes inherit the result. */
export const grpcDriverVariable = "LENJ_GRPC_DRIVER";

export function isGrpcDriverName(text: string): text is GrpcDriverName {
  return text === "lean" || text === "grpc-js";
}

/** The driver that the user chose for this process, or else `fallback`. Throws if the variable names no driver. */
export function chosenGrpcDriver(fallback: GrpcDriverName = "lean"): GrpcDriverName {
  const name = process.env[grpcDriverVariable] || fallback;
  if (!isGrpcDriverName(name)) throw new Error(`${grpcDriverVariable} must be "lean" or "grpc-js", got ${JSON.stringify(name)}`);
  return name;
}

/** Receives a message for each connection, incoming or outgoing, that runs on the lean driver. */
export const leanConnections: Channel = channel("lenj.grpc.lean.connection");
