// @lenj/cel with the functions and types of Kubernetes, for validation rules, admission policies, match conditions, claim mappings, selectors.
//
//   const environment = createEnvironment({ variables: { object: dynType, params: dynType } });
//   const program = compile("object.spec.replicas <= 5", environment);   // throws CelCompileError
//   const { value, error, cost } = program.evaluate({ object });
export type { CallEstimate, Environment, EnvironmentOptions, Range } from "@lenj/cel";
export {
  boolType,
  CelCompileError,
  CelCostError,
  CelError,
  CelKeyError,
  CelObject,
  CelOverloadError,
  type CelType,
  callCostMax,
  compile,
  doubleType,
  dynType,
  escapeName,
  formatType,
  intType,
  isEqual,
  LazyObject,
  ListValue,
  listType,
  MapValue,
  mapType,
  OptionalValue,
  type Outcome,
  optionalType,
  type Program,
  parseType,
  quantityType,
  semverType,
  stringType,
  structType,
  toData,
  toValue,
  unescapeName,
  type Value,
} from "@lenj/cel";
export { type AuthorizerDecision, type AuthorizerQuestion, authorizerValue, type Decide } from "./authorizer.js";
export { createDeviceEnvironment } from "./device-type.js";
export { createEnvironment } from "./environment.js";
export { checkObjectTypes, jsonPatchType, mutationTypes } from "./mutation-types.js";
export { requestType } from "./request-type.js";
