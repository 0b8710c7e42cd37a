// The exports that also run in a browser. index.ts adds those that need Node.js.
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
