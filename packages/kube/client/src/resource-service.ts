// For who carries calls of lenj.api.v1 in another way than over a channel.
export { type GroupDiscoveryList, parseDiscovery } from "./discovery/discovery.js";
export { ResourceServiceClient, type ResourceTransport } from "./drivers/grpc/resource-service-client.js";
export { apiErrorFromServiceError } from "./drivers/grpc/service-error.js";
