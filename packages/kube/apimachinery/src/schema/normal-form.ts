import { decodeCustom } from "./custom/decode.js";
import { type Decoded, type DecodeOptions, decodeDeclared } from "./decode.js";
import type { StructSchema } from "./types.js";

/**
 * JSON data as the server keeps and prints it. Throws SchemaError TYPE_MISMATCH, TOO_DEEP. Null and absent fields count as unset.
 * Custom resources always get their declared defaults and always lose unknown fields; what their schema says of values is not checked here.
 */
export function decode(schema: StructSchema, value: unknown, options: DecodeOptions = {}): Decoded {
  if (schema.custom === undefined) return decodeDeclared(schema, value, options);
  const decoded = decodeCustom(schema.custom, value, options);
  return options.unknownFields === true ? decoded : { ...decoded, strictErrors: [] };
}
