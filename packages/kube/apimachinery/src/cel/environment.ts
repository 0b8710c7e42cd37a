// CEL environments with the functions that Kubernetes adds to the language.
import { createEnvironment as createBaseEnvironment, createLibrary, type Environment, type EnvironmentOptions, global } from "@lenj/cel";
import { authorizerFunctions } from "./authorizer.js";
import { mutationTypes } from "./mutation-types.js";
import { formatFunctions } from "./named-formats.js";
import { quantityFunctions } from "./quantities.js";

const functions = [...quantityFunctions, ...formatFunctions, ...authorizerFunctions];
const library = createLibrary(functions);
const escapeKey = global("jsonpatch.escapeKey", "string_jsonpatch_escapeKey_string", "string -> string", (key: string) =>
  key.replaceAll("~", "~0").replaceAll("/", "~1"),
);

export const createEnvironment = (options: EnvironmentOptions): Environment => createBaseEnvironment(library, options);

/** With the types `Object` and `JSONPatch`, and `jsonpatch.escapeKey()`. */
export function createMutationEnvironment(options: EnvironmentOptions): Environment {
  const base = createEnvironment({ ...options, typeNamed: mutationTypes });
  return { ...base, overloads: (name) => (name === escapeKey.name ? [escapeKey] : base.overloads(name)) };
}
