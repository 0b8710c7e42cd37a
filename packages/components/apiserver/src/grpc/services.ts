// Everything that is served over gRPC.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import type { RpcHandlers, RpcService } from "@lenj/grpc";
import { PodServiceService, ResourceServiceService, SchemaServiceService } from "@lenj/proto/lenj";
import type { HandlerContext } from "../handlers/handler-context.js";
import type { Pipeline } from "../request/pipeline.js";
import { createPodService } from "./pod-service.js";
import { createResourceService } from "./resource-service.js";
import { createSchemaService } from "./schema-service.js";
import type { GrpcService } from "./service.js";
import { createTypedServices } from "./typed-services.js";

/** `declarations`: the built-in kinds, which have messages of their own. */
export function createServices(context: HandlerContext, pipeline: Pipeline, declarations: readonly ResourceDeclaration[]): GrpcService[] {
  const resources = createResourceService(context, pipeline);
  const serviceOf = (name: string, definition: object, handlers: object): GrpcService => ({
    name,
    definition: definition as RpcService,
    handlers: handlers as RpcHandlers,
  });
  return [
    serviceOf("lenj.api.v1.ResourceService", ResourceServiceService, resources),
    serviceOf("lenj.api.v1.PodService", PodServiceService, createPodService(context, pipeline)),
    serviceOf("lenj.api.v1.SchemaService", SchemaServiceService, createSchemaService(context, pipeline)),
    ...createTypedServices(declarations, context.codec, resources),
  ];
}
