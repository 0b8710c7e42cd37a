// The door to schemas and codecs: `@lenj/apimachinery/schema`. Apart from the package's main door because only processes that serve
// or encode API objects pay for it.
export { decodeProtobuf, type Envelope, encodeProtobuf, envelopeAround, fieldHead, readEnvelope } from "../codec/envelope.js";
export { isEnvelope } from "../codec/envelope-magic.js";
export { decodeMessage } from "../codec/protobuf-decode.js";
export { encodeMessage } from "../codec/protobuf-encode.js";
export { celTypeOfSchema } from "./cel-type.js";
// Custom resources: a definition's schema checked, compiled and held against objects.
export { celTypeOf } from "./custom/cel-types.js";
export {
  type DefinitionSchemaOptions,
  unrecognizedFormats,
  validateDefinitionSchemaInSteps,
} from "./custom/definition-schema.js";
export { findField } from "./custom/field-path.js";
export type { JSONSchemaProps, ValidationRule } from "./custom/props.js";
export {
  type CustomResourceRules,
  type CustomScalePaths,
  createCustomResourceRules,
  finalizerWarnings,
} from "./custom/resource-rules.js";
export { type StructuralOptions, structuralSchema } from "./custom/struct-view.js";
export type { Decoded, DecodeOptions } from "./decode.js";
export { decodeJSON, duplicateFieldErrors } from "./decode-json.js";
export { isSchemaError, SchemaError, type SchemaErrorCode } from "./errors.js";
export { parseExactJSON, stringifyExactJSON, withoutBigints } from "./exact-json.js";
export { findDuplicateKeys, type JSONPath, parseJSON } from "./json-text.js";
export { patchSchemaOf } from "./lookup.js";
export { decode } from "./normal-form.js";
export { createSchemaRegistry } from "./registry.js";
export { settle } from "./settle.js";
// For packages that build schemas or normal forms of their own.
export type { DescriptionTable, FieldEntry, SchemaTable, TypeEntry } from "./table.js";
export type * from "./types.js";
export { isZero, zeroOf } from "./values.js";
