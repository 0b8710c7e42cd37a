export {
  CallError,
  type CallHeaders,
  type ClientCallStream,
  type ClientStreamOptions,
  type ClientTLS,
  type ConnectionOptions,
  type UnaryCaller,
  type UnaryCallOptions,
} from "./client-port.js";
export { chosenGrpcDriver, type GrpcDriverName, grpcDriverVariable, isGrpcDriverName } from "./drivers/driver-choice.js";
export { createServerDriver, createUnaryClient, openClientStream } from "./drivers/factories.js";
export { channelCredentials, channelOptions } from "./drivers/grpc-js/channel.js";
export { createGrpcJsDriver } from "./drivers/grpc-js/grpc-js-driver.js";
export { ClientStream } from "./drivers/lean/client/client-stream.js";
export { UnaryClient, type UnaryClientOptions } from "./drivers/lean/client/unary-client.js";
export { createLeanDriver, type LeanDriverOptions } from "./drivers/lean/lean-driver.js";
export { unsentBytesMax } from "./drivers/lean/limits.js";
export { createWebDriver, type WebDriver, type WebDriverOptions } from "./drivers/lean/web/web-driver.js";
export type { WebStream } from "./drivers/lean/web/web-stream.js";
export { idlePageTimeoutMs, Listener, type ListenerOptions, type ListenerTLS, type ListenerTLSLimits } from "./drivers/listener.js";
export type {
  DuplexHandler,
  KeepAliveOptions,
  RpcCall,
  RpcDriver,
  RpcDriverOptions,
  RpcDuplexStream,
  RpcFields,
  RpcHandlers,
  RpcMetadata,
  RpcMethod,
  RpcPeer,
  RpcServerStream,
  RpcService,
  RpcStatus,
  ServerStreamHandler,
  UnaryHandler,
} from "./port.js";
