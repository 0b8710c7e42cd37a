export * from "../file-problems.js";
export * from "./field-reader.js";
export * from "./json-schema.js";
export * from "./shape.js";
export * from "./values.js";
