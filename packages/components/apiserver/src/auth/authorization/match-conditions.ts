// Expressions that say which questions a webhook is asked. Pure. Source: k8s.io/apiserver pkg/authorization/cel.
import {
  CelCompileError,
  type CelType,
  compile,
  createEnvironment,
  listType,
  mapType,
  type Program,
  stringType,
  structType,
} from "@lenj/apimachinery/cel";
import type { AuthorizerAttributes, SelectorRequirement } from "../ports.js";
import { fieldRequirements, labelRequirements } from "./selectors.js";

const texts = (...names: string[]): Record<string, CelType> => Object.fromEntries(names.map((name) => [name, stringType]));
const requirementType = structType("kubernetes.SelectorRequirement", { ...texts("key", "operator"), values: listType(stringType) });
const selectorType = (of: string): CelType =>
  structType(`kubernetes.${of}SelectorAttributes`, { rawSelector: stringType, requirements: listType(requirementType) });
const environment = createEnvironment({
  variables: {
    request: structType("kubernetes.SubjectAccessReviewSpec", {
      resourceAttributes: structType("kubernetes.ResourceAttributes", {
        ...texts("namespace", "verb", "group", "version", "resource", "subresource", "name"),
        fieldSelector: selectorType("Field"),
        labelSelector: selectorType("Label"),
      }),
      nonResourceAttributes: structType("kubernetes.NonResourceAttributes", texts("path", "verb")),
      ...texts("user", "uid"),
      groups: listType(stringType),
      extra: mapType(stringType, listType(stringType)),
    }),
  },
});

export interface MatchCondition {
  readonly expression: string;
  readonly program: Program;
}

/** Throws Error for what does not compile, or is no yes or no. */
export function compileMatchCondition(expression: string): MatchCondition {
  try {
    const program = compile(expression, environment);
    if (program.type.kind !== "bool") throw new Error(`must evaluate to bool but got ${program.type.kind}`);
    return { expression, program };
  } catch (error) {
    throw error instanceof CelCompileError ? new Error(`compilation failed: ${error.message}`, { cause: error }) : error;
  }
}

/** One that is false decides alone; else what could not be evaluated is told. */
export function matches(
  conditions: readonly MatchCondition[],
  attributes: AuthorizerAttributes,
): boolean | { readonly problems: string[] } {
  if (conditions.length === 0) return true;
  const request = dataOf(attributes);
  const problems: string[] = [];
  for (const { program, expression } of conditions) {
    const { value, error } = program.evaluate({ request });
    if (value === false) return false;
    if (value !== true)
      problems.push(`cel evaluation error: expression '${expression}' resulted in error: ${error?.message ?? "no result"}`);
  }
  return problems.length === 0 || { problems };
}

/** Texts are there even where they are empty, so that nobody has to ask for them first. */
function dataOf(attributes: AuthorizerAttributes): object {
  const { user, isResourceRequest, verb, path, apiGroup: group, apiVersion: version } = attributes;
  const { namespace, resource, subresource, name } = attributes;
  const selector = (field: string, requirements: readonly SelectorRequirement[]): object =>
    requirements.length === 0 ? {} : { [field]: { requirements } };
  return {
    user: user.username,
    uid: user.uid ?? "",
    groups: user.groups,
    extra: user.extra ?? {},
    ...(isResourceRequest
      ? {
          resourceAttributes: {
            namespace,
            verb,
            group,
            version,
            resource,
            subresource,
            name,
            ...selector("fieldSelector", fieldRequirements(attributes)),
            ...selector("labelSelector", labelRequirements(attributes)),
          },
        }
      : { nonResourceAttributes: { path, verb } }),
  };
}
