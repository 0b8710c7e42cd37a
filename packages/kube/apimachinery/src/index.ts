export { compilePattern, patternError } from "@lenj/cel/pattern";
export type { Status, StatusReason } from "./errors/status.js";
export * from "./errors/status-error.js";
export * as field from "./field/field-error.js";
export * from "./field/field-error.js";
export { FieldPath } from "./field/path.js";
export { compileJSONPath, JSONPathError, type JSONPathQuery } from "./json-path/json-path.js";
export { equalByAmount, semanticEqual } from "./meta/equality.js";
export { generateUID } from "./meta/generate-name.js";
export { cloneRequest, isGivenEmpty } from "./meta/given-empty.js";
export { formatGoValue } from "./meta/go-value.js";
export {
  percentOf,
  validateNotOver100Percent,
  validatePositiveIntOrPercent,
} from "./meta/int-or-string.js";
export { cloneJSON, isJSONObject, type JSONObject, type JSONValue, ownValue } from "./meta/json.js";
export { compareKubeVersions } from "./meta/kube-version.js";
export {
  formatAPIVersion,
  type GroupResource,
  type GroupVersionKind,
  type KubernetesObject,
  type ManagedFieldsEntry,
  metadataOf,
  type OwnerReference,
  parseAPIVersion,
  withoutKind,
} from "./meta/object.js";
export { applyJSONPatch } from "./patch/json-patch.js";
export { applyMergePatch } from "./patch/merge-patch.js";
export { PatchError, patchErrorToStatus } from "./patch/patch-error.js";
export { applyStrategicMergePatch, type PatchField, type PatchSchema } from "./patch/strategic-merge-patch.js";
export { canonicalQuantity, Quantity } from "./quantity/quantity.js";
export { queryBoolean } from "./query/query-boolean.js";
export { formatMicroTime, formatTime, type RequestContext } from "./resource/context.js";
export {
  beforeCreate,
  completeAsRead,
  ensureNamespace,
  initializeNewObject,
  prepareCreate,
  validateCreateInSteps,
  wipeSystemMetadata,
} from "./resource/create.js";
export type * from "./resource/declaration.js";
export {
  actionSubresource,
  coreUnknownFieldLabel,
  defineResource,
  keepMetadata,
  objectSubresource,
  scaleSubresource,
  specChanges,
  specChangesStrictly,
  statusSubresource,
  withStatus,
} from "./resource/define.js";
export {
  beforeDelete,
  checkDeletePreconditions,
  type DeleteOptions,
  type DeleteOutcome,
  isReadyForRemoval,
  validateDeleteOptions,
} from "./resource/delete.js";
export { beforeUpdate, prepareUpdate, validateUpdateInSteps } from "./resource/update.js";
export { defineVersion, replaceContent } from "./resource/version.js";
export { stringifyExactJSON } from "./schema/exact-json.js";
export { parseJSON } from "./schema/json-text.js";
export { isTime, parseDurationNs } from "./schema/scalar-text.js";
export {
  escapeFieldValue,
  type FieldRequirement,
  matchesFieldSelector,
  parseFieldSelector,
} from "./selector/field-selector.js";
export {
  compileLabelMap,
  compileLabelSelector,
  formatLabelSelector,
  formatLabels,
  type LabelSelector,
  type Labels,
  newRequirement,
  type Requirement,
  type RequirementOperator,
  Selector,
  SelectorError,
} from "./selector/label-selector.js";
export { parseLabelSelector } from "./selector/parse-label-selector.js";
export {
  age,
  column,
  defaultTable,
  defineTable,
  formatAge,
  name,
  nameColumn,
  type TableCellSource,
} from "./table/columns.js";
export type { ColumnDefinition, RowCondition, TableCell, TableDefinition } from "./table/table.js";
export { formatHumanDuration } from "./time/human-duration.js";
export * from "./validation/labels.js";
export * from "./validation/names.js";
export * from "./validation/object-meta.js";
