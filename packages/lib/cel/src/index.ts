// The Common Expression Language.
//
//   const environment = createEnvironment(createLibrary(), { variables: { object: dynType } });
//   const program = compile("object.spec.replicas <= 5", environment);   // throws CelCompileError
//   const { value, error, cost } = program.evaluate({ object });

export { equalJSON } from "@lenj/base";
export { createEnvironment, createLibrary, type Environment, type EnvironmentOptions, type Library } from "./environment.js";
export { CelCostError, CelError, CelKeyError, CelOverloadError, succeeds } from "./errors.js";
export { escapeName } from "./field-names.js";
export { LazyObject, toValue } from "./json-data.js";
export { FormatValue } from "./library/format-value.js";
export { parseRequestURL } from "./library/request-url.js";
export { parseSchemaDuration } from "./library/time.js";
export { isInt64 } from "./numbers.js";
export { global, member, type Overload } from "./overload.js";
export { callCostMax, compile, type Program } from "./program.js";
export { CelCompileError, CelProgramError } from "./syntax/source.js";
export { toData } from "./to-data.js";
export {
  boolType,
  bytesType,
  type CelType,
  doubleType,
  durationType,
  dynType,
  formatType,
  intType,
  listType,
  mapType,
  optionalType,
  parseType,
  quantityType,
  semverType,
  stringType,
  structType,
  timestampType,
} from "./types.js";
export { ArrayList, CelObject, ListValue, MapValue, OptionalValue, StructValue, type Value } from "./values.js";
