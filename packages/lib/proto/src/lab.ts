/** The lab API: messages, the service definition and its client. Source: /proto/lenj/lab. */
export * from "./gen/wire/lenj/lab/v1/faults.js";
export * from "./gen/wire/lenj/lab/v1/lab.js";
export * from "./gen/wire/lenj/lab/v1/status.js";
