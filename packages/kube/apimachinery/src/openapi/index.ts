// The door to OpenAPI documents: `@lenj/apimachinery/openapi`, for processes that serve them.
export { type OpenAPIDocument, OpenAPIDocuments, type OpenAPIIndex, type OpenAPIOptions } from "./documents.js";
export type { OpenAPIResource, OpenAPISubresource } from "./paths.js";
export type { SwaggerDocument } from "./swagger.js";
export { encodeSwagger } from "./swagger-protobuf.js";
