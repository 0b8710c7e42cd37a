export * from "./deprecated.js";
export * from "./descriptors.js";
export * from "./fault.js";
export * from "./parameter.js";
export * from "./spelling.js";
export * from "./targets.js";
export * from "./traffic.js";
