// CEL environments with the functions that Kubernetes adds to the language.
import { emulatedRelease } from "@lenj/base";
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

/** The release that added a library, and its functions. */
const additions: readonly (readonly [release: string, names: readonly string[]])[] = [
  ["1.33", ["semver", "isSemver", "major", "minor", "patch"]],
  ["1.34", ["slice", "flatten", "sort", "@sortByAssociatedKeys", "lists.range", "reverse", "distinct"]],
];

/** An expression that is being written may use only what the previous release has, so that a rollback can still evaluate it. */
export function forNewExpressions(base: Environment): Environment {
  const missing = additions.flatMap(([release, names]) => (release >= emulatedRelease() ? names : []));
  return { ...base, overloads: (name) => (missing.includes(name) ? undefined : base.overloads(name)) };
}
