// Servers and clients on either driver. Each takes the driver that the process has chosen unless the caller names one.
import type { ClientCallStream, ClientStreamOptions, ConnectionOptions, UnaryCaller } from "../client-port.js";
import type { RpcDriver, RpcDriverOptions } from "../port.js";
import { chosenGrpcDriver, type GrpcDriverName } from "./driver-choice.js";
import { GrpcJsClientStream } from "./grpc-js/client-stream.js";
import { createGrpcJsDriver } from "./grpc-js/grpc-js-driver.js";
import { GrpcJsUnaryClient } from "./grpc-js/unary-client.js";
import { ClientStream } from "./lean/client/client-stream.js";
import { UnaryClient } from "./lean/client/unary-client.js";
import { createLeanDriver } from "./lean/lean-driver.js";

export function createServerDriver(options: RpcDriverOptions, driver: GrpcDriverName = chosenGrpcDriver()): RpcDriver {
  return driver === "lean" ? createLeanDriver(options) : createGrpcJsDriver(options);
}

/** Connects at the first call. */
export function createUnaryClient(options: ConnectionOptions, driver: GrpcDriverName = chosenGrpcDriver()): UnaryCaller {
  return driver === "lean" ? new UnaryClient(options) : new GrpcJsUnaryClient(options);
}

/** Opens one stream on a connection of its own. Failures are reported through `onClose`. */
export function openClientStream(options: ClientStreamOptions, driver: GrpcDriverName = chosenGrpcDriver()): ClientCallStream {
  return driver === "lean" ? new ClientStream(options) : new GrpcJsClientStream(options);
}
