// The door to server-side apply: `@lenj/apimachinery/apply`. Only the api-server needs it.
export { checkType } from "./check.js";
export { sortedJSON } from "./client-side.js";
export { type AppliedConfiguration, type ApplyEndpoint, applyConfiguration, trackUpdate } from "./field-manager.js";
export { differenceBelow, setOfFields } from "./field-set.js";
export { merge } from "./merge.js";
export { readOwners } from "./owners.js";
export { ownersOfParent, ownersOfScale, type ReplicasPaths } from "./scale-owners.js";
export { shapeOf } from "./schema-shape.js";
export type { Shape } from "./shape.js";
export { isTypeMismatch, type Typed } from "./values.js";
