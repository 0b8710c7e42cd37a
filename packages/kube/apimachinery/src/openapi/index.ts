// The door to OpenAPI documents: `@lenj/apimachinery/openapi`, for processes that serve them.
export { OpenAPIDocuments } from "./documents.js";
