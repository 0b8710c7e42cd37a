export { BatchQueue } from "./drivers/batch-queue.js";
export { openClientStream } from "./drivers/client/client-stream.js";
export { Connection } from "./drivers/client/connection.js";
export { createUnaryClient } from "./drivers/client/unary-client.js";
export { idlePageTimeoutMs, Listener, type ListenerTLS, type ListenerTLSLimits } from "./drivers/listener.js";
export { createServerDriver } from "./drivers/server/server.js";
export { TLSServer } from "./drivers/tls-server.js";
export * from "./portable.js";
