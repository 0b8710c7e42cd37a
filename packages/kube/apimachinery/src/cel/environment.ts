// CEL environments with the functions that Kubernetes adds to the language.
import { createEnvironment as createBaseEnvironment, createLibrary, type Environment, type EnvironmentOptions } from "@lenj/cel";
import { authorizerFunctions } from "./authorizer.js";
import { formatFunctions } from "./named-formats.js";
import { quantityFunctions } from "./quantities.js";

const library = createLibrary([...quantityFunctions, ...formatFunctions, ...authorizerFunctions]);

export const createEnvironment = (options: EnvironmentOptions): Environment => createBaseEnvironment(library, options);
