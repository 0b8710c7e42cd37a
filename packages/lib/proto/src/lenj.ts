/** The api-server's gRPC API: messages, the service definitions and their clients. Source: /proto/lenj. */

export * from "./gen/wire/lenj/api/v1/api.js";
export * from "./gen/wire/lenj/api/v1/pods.js";
/** What the messages of the typed services have in common. */
export * as typed from "./gen/wire/lenj/typed/shapes.js";
