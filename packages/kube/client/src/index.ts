export { type Clock, type Logger, type Random, SystemClock, SystemRandom } from "@lenj/base";
export {
  createActingClients,
  createApiClient,
  createDiscoveryClient,
  createTokenClients,
  withoutCredentials,
} from "./drivers/create-api-client.js";
export type { ActingUser } from "./drivers/grpc/grpc-api-client.js";
export { loadInClusterConfig } from "./drivers/in-cluster.js";
export { GRPC_EXTENSION, loadKubeconfig, parseKubeconfig } from "./drivers/kubeconfig.js";
export * from "./portable.js";
