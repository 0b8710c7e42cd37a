// Admission policies and their bindings, but for what their expressions say: that is checked by who evaluates them.
// Source: pkg/apis/admissionregistration/validation.
import {
  duplicate,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1035Label,
  isDNS1123Subdomain,
  isPathSegmentName,
  isQualifiedName,
  notSupported,
  required,
  validateLabelSelector,
} from "@lenj/apimachinery";
import { utf8Length } from "@lenj/base/bytes";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import {
  checkEach,
  checkOneOf,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRequired,
  checkRequiredRule,
  checkRule,
} from "../../validation/checks.js";
import { checkMatchConditions, checkMatchResources, failurePolicies } from "./matching-validation.js";

const root = FieldPath.of("spec");
const annotationsMax = 20;
const annotationBytesMax = 5 * 1_024;
const reserved = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(" "),
);

type AnySpec = Pick<
  admissionregistrationv1.ValidatingAdmissionPolicySpec,
  "failurePolicy" | "paramKind" | "matchConstraints" | "matchConditions" | "variables"
>;

function checkShared(spec: AnySpec): FieldError[] {
  const constraints = root.child("matchConstraints");
  return [
    ...checkOptionalOneOf(spec.failurePolicy, root.child("failurePolicy"), failurePolicies),
    ...(spec.paramKind === undefined ? [] : checkParamKind(spec.paramKind, root.child("paramKind"))),
    ...checkRequired(spec.matchConstraints, constraints),
    ...checkMatchResources(spec.matchConstraints, constraints),
    ...(spec.matchConstraints !== undefined && !spec.matchConstraints.resourceRules?.length
      ? [required(constraints.child("resourceRules"))]
      : []),
    ...checkMatchConditions(spec.matchConditions, root.child("matchConditions")),
    ...checkEach(spec.variables, root.child("variables"), ({ name, expression }, path) => [
      ...(name?.trim() ? checkRule(name, path.child("name"), isIdentifier) : [required(path.child("name"), "name is not specified")]),
      ...checkRequired(expression?.trim(), path.child("expression"), "expression is not specified"),
    ]),
  ];
}

const isIdentifier = (name: string): string[] =>
  /^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name) && !reserved.has(name) ? [] : ["must be a valid CEL identifier"];

function checkParamKind({ apiVersion = "", kind = "" }: admissionregistrationv1.ParamKind, path: FieldPath): FieldError[] {
  const kindMessages = isDNS1035Label(kind.toLowerCase());
  return [
    ...checkGroupVersion(apiVersion, path.child("apiVersion")),
    ...checkRequired(kind, path.child("kind")),
    ...(kind !== "" && kindMessages.length > 0
      ? [invalid(path.child("kind"), kind, `may have mixed case, but should otherwise match: ${kindMessages.join(",")}`)]
      : []),
  ];
}

function checkGroupVersion(text: string, path: FieldPath): FieldError[] {
  if (text === "") return [required(path)];
  const parts = text === "/" ? ["", ""] : text.split("/");
  if (parts.length > 2) return [invalid(path, text, `unexpected GroupVersion string: ${text}`)];
  const [version = "", group = ""] = [...parts].reverse();
  const joined = (value: string, messages: readonly string[]): FieldError[] =>
    messages.length > 0 ? [invalid(path, value, messages.join(","))] : [];
  return [
    ...(group === "" ? [] : joined(group, isDNS1123Subdomain(group))),
    ...(version === "" ? [invalid(path, text, "version must be specified")] : joined(version, isDNS1035Label(version))),
  ];
}

export function validateValidatingPolicy({ metadata, spec = {} }: admissionregistrationv1.ValidatingAdmissionPolicy): FieldError[] {
  const { validations = [], auditAnnotations = [] } = spec;
  const annotations = root.child("auditAnnotations");
  const missing = "validations or auditAnnotations must contain at least one item";
  const keys = auditAnnotations.map(({ key }) => key);
  return [
    ...checkShared(spec),
    ...(validations.length + auditAnnotations.length === 0
      ? [required(root.child("validations"), missing), required(annotations, missing)]
      : []),
    ...checkEach(validations, root.child("validations"), checkValidation),
    ...(keys.length > annotationsMax
      ? [invalid(annotations, auditAnnotations, `must not have more than ${annotationsMax} auditAnnotations`)]
      : []),
    ...checkEach(auditAnnotations, annotations, ({ key = "", valueExpression = "" }, path, i) => [
      ...checkRule(`${metadata?.name ?? ""}/${key}`, path.child("key"), isQualifiedName),
      ...checkRequired(valueExpression.trim(), path.child("valueExpression"), "valueExpression is not specified"),
      ...(utf8Length(valueExpression.trim()) > annotationBytesMax
        ? [required(path.child("valueExpression"), `must not exceed ${annotationBytesMax} bytes in length`)]
        : []),
      ...(keys.indexOf(key) < i ? [duplicate(path.child("key"), key)] : []),
    ]),
  ];
}

function checkValidation(rule: admissionregistrationv1.Validation, path: FieldPath): FieldError[] {
  const { expression = "", message = "", messageExpression = "", reason } = rule;
  const blank = (text: string, field: string): FieldError[] =>
    text !== "" && text.trim() === "" ? [invalid(path.child(field), text, "must be non-empty if specified")] : [];
  return [
    ...checkRequired(expression.trim(), path.child("expression"), "expression is not specified"),
    ...blank(messageExpression, "messageExpression"),
    ...blank(message, "message"),
    ...(/[\n\r]/.test(message.trim()) ? [invalid(path.child("message"), message, "must not contain line breaks")] : []),
    ...checkOptionalOneOf(reason, path.child("reason"), ["Forbidden", "Invalid", "RequestEntityTooLarge"]),
  ];
}

export function validateMutatingPolicy({ spec = {} }: admissionregistrationv1.MutatingAdmissionPolicy): FieldError[] {
  const { mutations = [] } = spec;
  return [
    ...checkShared(spec),
    ...checkMutable(spec.matchConstraints, root.child("matchConstraints")),
    ...(mutations.length === 0 ? [required(root.child("mutations"), "mutations must contain at least one item")] : []),
    ...checkEach(mutations, root.child("mutations"), checkMutation),
    ...checkOneOf(spec.reinvocationPolicy, root.child("reinvocationPolicy"), ["IfNeeded", "Never"]),
  ];
}

function checkMutation(mutation: admissionregistrationv1.Mutation, path: FieldPath): FieldError[] {
  const { patchType } = mutation;
  if (patchType !== "JSONPatch" && patchType !== "ApplyConfiguration")
    return checkOneOf(patchType, path.child("patchType"), ["ApplyConfiguration", "JSONPatch"]);
  const [wanted, other] =
    patchType === "JSONPatch" ? (["jsonPatch", "applyConfiguration"] as const) : (["applyConfiguration", "jsonPatch"] as const);
  const patch = mutation[wanted];
  return [
    ...(patch === undefined
      ? [required(path.child(wanted), `must be specified when patchType is ${patchType}`)]
      : checkRequired(patch.expression?.trim(), path.child(wanted, "expression"))),
    ...(mutation[other] === undefined
      ? []
      : [invalid(path.child(other), `{${other}}`, `must not be specified when patchType is ${patchType}`)]),
  ];
}

/** What is deleted cannot be changed. */
function checkMutable(resources: admissionregistrationv1.MatchResources | undefined, path: FieldPath): FieldError[] {
  const known = ["*", "CONNECT", "CREATE", "UPDATE"];
  const operations = (resources?.resourceRules ?? []).flatMap((rule) => rule.operations ?? []);
  return operations
    .filter((name) => !known.includes(name))
    .map((name) => notSupported(path.child("resourceRules", "operations"), name, known));
}

export function validateValidatingBinding({ spec = {} }: admissionregistrationv1.ValidatingAdmissionPolicyBinding): FieldError[] {
  return [...checkBinding(spec), ...checkActions(spec.validationActions ?? [], root.child("validationActions"))];
}

export function validateMutatingBinding({ spec = {} }: admissionregistrationv1.MutatingAdmissionPolicyBinding): FieldError[] {
  return [...checkBinding(spec), ...checkMutable(spec.matchResources, root.child("matchResources"))];
}

function checkBinding({ policyName, paramRef, matchResources }: admissionregistrationv1.MutatingAdmissionPolicyBindingSpec): FieldError[] {
  return [
    ...checkRequiredRule(policyName, root.child("policyName"), isDNS1123Subdomain),
    ...(paramRef === undefined ? [] : checkParamRef(paramRef, root.child("paramRef"))),
    ...checkMatchResources(matchResources, root.child("matchResources")),
  ];
}

function checkParamRef({ name, selector, parameterNotFoundAction }: admissionregistrationv1.ParamRef, path: FieldPath): FieldError[] {
  const exclusive = "name and selector are mutually exclusive";
  return [
    ...checkOptionalRule(name, path.child("name"), isPathSegmentName),
    ...(name && selector !== undefined ? [forbidden(path.child("name"), exclusive)] : []),
    ...validateLabelSelector(selector, path.child("selector")),
    ...(name && selector !== undefined ? [forbidden(path.child("selector"), exclusive)] : []),
    ...(!name && selector === undefined ? [required(path, "one of name or selector must be specified")] : []),
    ...checkOneOf(parameterNotFoundAction, path.child("parameterNotFoundAction"), ["Deny", "Allow"]),
  ];
}

function checkActions(actions: readonly string[], path: FieldPath): FieldError[] {
  if (actions.length === 0) return [required(path, "at least one validation action is required")];
  const errors = checkEach(actions, path, (action, at, i) => [
    ...checkOptionalOneOf(action, at, ["Audit", "Deny", "Warn"]),
    ...(actions.indexOf(action) < i ? [duplicate(at, action)] : []),
  ]);
  const why =
    "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)";
  return actions.includes("Deny") && actions.includes("Warn") ? [...errors, invalid(path, actions, why)] : errors;
}
