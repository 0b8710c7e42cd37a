// @lenj/cel with the functions and types of Kubernetes, for validation rules, admission policies, match conditions, claim mappings, selectors.
//
//   const environment = createEnvironment({ variables: { object: dynType, params: dynType } });
//   const program = compile("object.spec.replicas <= 5", environment);   // throws CelCompileError
//   const { value, error, cost } = program.evaluate({ object });
export type { Environment } from "@lenj/cel";
export {
  CelCompileError,
  CelError,
  CelKeyError,
  CelOverloadError,
  type CelType,
  compile,
  dynType,
  formatType,
  intType,
  LazyObject,
  ListValue,
  listType,
  MapValue,
  mapType,
  OptionalValue,
  type Program,
  parseType,
  stringType,
  structType,
  toData,
  toValue,
  type Value,
} from "@lenj/cel";
export {
  type AuthorizerDecision,
  type AuthorizerQuestion,
  type AuthorizerVariables,
  authorizerTypes,
  authorizerVariables,
} from "./authorizer.js";
export { createDeviceEnvironment } from "./device-type.js";
export { createEnvironment, createMutationEnvironment, forNewExpressions } from "./environment.js";
export { checkObjectTypes } from "./mutation-types.js";
export { namespaceType, requestType } from "./request-type.js";
