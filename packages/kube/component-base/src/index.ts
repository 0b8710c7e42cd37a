export { handControllersDown } from "./drivers/cgroup-controllers.js";
export { type ClientRequest, createClientMetrics } from "./drivers/client-metrics.js";
export {
  bystanderMessage,
  type ComponentContext,
  type ComponentDefinition,
  type PreparedComponent,
  prepareComponent,
  type RunningComponent,
  runComponent,
  runTogether,
} from "./drivers/component.js";
export {
  answerHealth,
  serveHealth,
} from "./drivers/health.js";
export { createLogger, type LoggingChoice, type LogLevel } from "./drivers/logging.js";
export { registerBuildInfo } from "./drivers/metrics.js";
export { NftTables } from "./drivers/nft-tables.js";
export { removeFile, removeTree } from "./drivers/remove-files.js";
export { requestURL } from "./drivers/request-url.js";
export {
  createTLSFilesCheck,
  readTLSFiles,
  serverIdentity,
  type TLSMaterial,
  validateTLSFiles,
  watchTLSFiles,
} from "./drivers/tls-files.js";
export * from "./drivers/volume-client.js";
export { formatKubeconfigKey, formatPrivateKey } from "./key-forms.js";
export * from "./portable.js";
export * from "./volume-socket.js";
