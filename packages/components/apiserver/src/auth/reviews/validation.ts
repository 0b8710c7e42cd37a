// What questions about rights must say. Pure. Source: pkg/apis/authorization/validation.
import { type FieldError, FieldPath, forbidden, invalid, isLabelValue, newInvalid, required, validateLabelName } from "@lenj/apimachinery";
import type { authorizationv1 } from "@lenj/proto/k8s";
import type { KubeObject, ReviewRequest, SelectorRequirement } from "../ports.js";

type Spec = authorizationv1.SubjectAccessReviewSpec;
type Selector = { readonly rawSelector?: string | undefined; readonly requirements?: readonly SelectorRequirement[] | undefined };

/** Throws StatusError Invalid. */
export function checkAccessReview(kind: string, { object, namespace }: Pick<ReviewRequest, "object" | "namespace">): void {
  const { spec = {}, metadata = {} } = object as KubeObject & { readonly spec?: Spec };
  const { resourceAttributes: resource, nonResourceAttributes: path, user, groups = [] } = spec;
  const at = FieldPath.of("spec");
  const errors: FieldError[] = [];
  if (resource !== undefined && path !== undefined)
    errors.push(invalid(at.child("nonResourceAttributes"), path, "cannot be specified in combination with resourceAttributes"));
  if (resource === undefined && path === undefined)
    errors.push(
      invalid(at.child("resourceAttributes"), null, "exactly one of nonResourceAttributes or resourceAttributes must be specified"),
    );
  if (kind !== "SelfSubjectAccessReview" && !user && groups.length === 0)
    errors.push(invalid(at.child("user"), "", "at least one of user or group must be specified"));
  for (const name of ["fieldSelector", "labelSelector"] as const)
    errors.push(
      ...selectorMistakes(resource?.[name] as Selector | undefined, at.child("resourceAttributes", name), name === "labelSelector"),
    );
  const isLocal = kind === "LocalSubjectAccessReview";
  const { managedFields: _managedFields, namespace: _namespace, ...named } = metadata;
  if (Object.values(named).some((value) => !isEmpty(value)))
    errors.push(invalid("metadata", metadata, isLocal ? "must be empty except for namespace" : "must be empty"));
  if (isLocal && resource !== undefined && (resource.namespace ?? "") !== namespace)
    errors.push(invalid(at.child("resourceAttributes", "namespace"), resource.namespace ?? "", "must match metadata.namespace"));
  if (isLocal && path !== undefined) errors.push(invalid(at.child("nonResourceAttributes"), path, "disallowed on this kind of request"));
  if (errors.length > 0) throw newInvalid({ group: "authorization.k8s.io", kind }, "", errors);
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || value === "" || (typeof value === "object" && Object.keys(value).length === 0);
}

function selectorMistakes(selector: Selector | undefined, at: FieldPath, isOfLabels: boolean): FieldError[] {
  if (selector === undefined) return [];
  const { rawSelector = "", requirements = [] } = selector;
  if (rawSelector !== "" && requirements.length > 0)
    return [invalid(at.child("rawSelector"), rawSelector, "may not specified at the same time as requirements")];
  const why = `when ${at.toString()} is specified, requirements or rawSelector is required`;
  if (rawSelector === "" && requirements.length === 0) return [required(at.child("requirements"), why)];
  return requirements.flatMap((one, position) => requirementMistakes(one, at.child("requirements").index(position), isOfLabels));
}

/** An operator that is not known here may be a newer client's: it narrows nothing. */
function requirementMistakes({ key, operator, values = [] }: SelectorRequirement, at: FieldPath, isOfLabels: boolean): FieldError[] {
  const errors: FieldError[] = [];
  if ((operator === "In" || operator === "NotIn") && values.length === 0)
    errors.push(required(at.child("values"), "must be specified when `operator` is 'In' or 'NotIn'"));
  if ((operator === "Exists" || operator === "DoesNotExist") && values.length > 0)
    errors.push(forbidden(at.child("values"), "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"));
  if (!isOfLabels) return key ? errors : [required(at.child("key"), "must be specified"), ...errors];
  errors.push(...validateLabelName(key, at.child("key")));
  for (const [position, value] of values.entries())
    errors.push(...isLabelValue(value).map((message) => invalid(at.child("values").index(position), value, message)));
  return errors;
}
