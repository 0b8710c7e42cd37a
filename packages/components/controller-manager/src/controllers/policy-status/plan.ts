// Says of each ValidatingAdmissionPolicy which expressions name fields that its objects do not have, before a write shows it.
import {
  authorizerTypes,
  CelCompileError,
  type CelType,
  compile,
  createEnvironment,
  dynType,
  namespaceType,
  requestType,
  structType,
} from "@lenj/apimachinery/cel";
import type { Plan } from "@lenj/controller-runtime";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { ObjectType } from "./object-types.js";

export const policies = { group: "admissionregistration.k8s.io", version: "v1", resource: "validatingadmissionpolicies" } as const;

export interface ObservedPolicy {
  readonly object: admissionregistrationv1.ValidatingAdmissionPolicy;
  readonly types: readonly ObjectType[];
  /** Undefined: the policy has none, or nobody knows them. */
  readonly params: CelType | undefined;
}

export function planPolicyStatus({ object, types, params }: ObservedPolicy): Plan {
  const { spec = {}, metadata, status } = object;
  const observedGeneration = metadata?.generation ?? 0;
  if ((status?.observedGeneration ?? 0) >= observedGeneration) return {};
  const check = (fieldRef: string, expression = ""): admissionregistrationv1.ExpressionWarning[] => {
    const mistakes = types.flatMap(({ kind, type }) => {
      const mistake = expression === "" ? undefined : mistakeIn(expression, spec, { type, params });
      return mistake === undefined ? [] : [`${kind}: ${mistake}\n`];
    });
    return mistakes.length === 0 ? [] : [{ fieldRef, warning: mistakes.join("\n") }];
  };
  const expressionWarnings = (spec.validations ?? []).flatMap(({ expression, messageExpression }, i) => [
    ...check(`spec.validations[${i}].expression`, expression),
    ...check(`spec.validations[${i}].messageExpression`, messageExpression),
  ]);
  const typeChecking = expressionWarnings.length === 0 ? {} : { expressionWarnings };
  const kind = { apiVersion: "admissionregistration.k8s.io/v1", kind: "ValidatingAdmissionPolicy" };
  const body = { ...kind, metadata: { name: metadata?.name }, status: { observedGeneration, typeChecking } };
  const apply = { verb: "patch", type: "apply", fieldManager: "validatingadmissionpolicy-status", subresource: "status" } as const;
  return { actions: [{ ...apply, resource: policies, object, body, because: "its expressions have been type-checked" }] };
}

function mistakeIn(
  expression: string,
  spec: admissionregistrationv1.ValidatingAdmissionPolicySpec,
  { type, params = dynType }: { readonly type: CelType; readonly params: CelType | undefined },
): string | undefined {
  const fields: Record<string, CelType> = {};
  const compileHere = (source: string): CelType => {
    const variables = {
      object: type,
      oldObject: type,
      request: requestType,
      ...authorizerTypes,
      namespaceObject: namespaceType,
      ...(spec.paramKind !== undefined && { params }),
      variables: structType("kubernetes.variables", fields),
    };
    return compile(source, createEnvironment({ variables })).type;
  };
  // Each may name those before it.
  for (const { name = "", expression: source = "" } of spec.variables ?? []) {
    fields[name] = dynType;
    try {
      fields[name] = compileHere(source);
    } catch (error) {
      if (!(error instanceof CelCompileError)) throw error;
    }
  }
  try {
    compileHere(expression);
    return undefined;
  } catch (error) {
    if (error instanceof CelCompileError) return error.message;
    throw error;
  }
}
