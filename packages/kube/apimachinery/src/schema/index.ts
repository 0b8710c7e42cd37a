// The door to schemas and codecs: `@lenj/apimachinery/schema`. Apart from the package's main door because only processes that serve
// or encode API objects pay for it.

export { decodeProtobuf, encodeProtobuf, envelopeAround, fieldHead, readEnvelope } from "../codec/envelope.js";
export { isEnvelope } from "../codec/envelope-magic.js";
export { encodeMessage } from "../codec/protobuf-encode.js";
export { celTypeOfSchema } from "./cel-type.js";
// Custom resources: a definition's schema checked, compiled and held against objects.
export { celTypeOf } from "./custom/cel-types.js";
export {
  unrecognizedFormats,
  validateDefinitionSchemaInSteps,
} from "./custom/definition-schema.js";
export { findField } from "./custom/field-path.js";
export { validateStructuralInSteps } from "./custom/invariants.js";
export type { JSONSchemaProps } from "./custom/props.js";
export {
  type CustomResourceRules,
  createCustomResourceRules,
  finalizerWarnings,
} from "./custom/resource-rules.js";
export { structuralSchema } from "./custom/struct-view.js";
export { type Decoded, strictPath } from "./decode.js";
export { decodeJSON } from "./decode-json.js";
export { isSchemaError, SchemaError } from "./errors.js";
export { parseExactJSON, parseRequestJSON, stringifyExactJSON, withoutBigints } from "./exact-json.js";
export { findDuplicateKeys } from "./json-text.js";
export { patchSchemaOf } from "./lookup.js";
export { decode } from "./normal-form.js";
export { createSchemaRegistry } from "./registry.js";
export { parseTime } from "./scalar-text.js";
export { settle } from "./settle.js";
// For packages that build schemas or normal forms of their own.
export type { DescriptionTable, SchemaTable } from "./table.js";
export type * from "./types.js";
