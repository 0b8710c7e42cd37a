// The door to server-side apply: `@lenj/apimachinery/apply`. Only the api-server needs it.
export { type ApplyEndpoint, type ApplyRequest, applyConfiguration, trackUpdate, type WriteMark } from "./field-manager.js";
export { differenceBelow, type FieldSet, setOfFields, within } from "./field-set.js";
export { merge } from "./merge.js";
export { readOwners } from "./owners.js";
export type { Versions } from "./prune.js";
export { shapeOf } from "./schema-shape.js";
export type { Shape } from "./shape.js";
export { isTypeMismatch, type Typed, TypeMismatch } from "./values.js";
