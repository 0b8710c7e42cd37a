export { chosenGrpcDriver, type GrpcDriverName, grpcDriverVariable } from "./drivers/driver-choice.js";
export { createServerDriver, createUnaryClient, openClientStream } from "./drivers/factories.js";
export { UnaryClient } from "./drivers/lean/client/unary-client.js";
export { unsentBytesMax } from "./drivers/lean/limits.js";
export { createWebDriver, type WebDriver } from "./drivers/lean/web/web-driver.js";
export type { WebStream } from "./drivers/lean/web/web-stream.js";
export { idlePageTimeoutMs, Listener, type ListenerTLS, type ListenerTLSLimits } from "./drivers/listener.js";
export { TLSServer } from "./drivers/tls-server.js";
export * from "./portable.js";
