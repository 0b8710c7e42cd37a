// A definition in a group of the Kubernetes project must say where its API was approved.
// Source: k8s.io/apiextensions-apiserver pkg/apihelpers GetAPIApprovalState.
import { type FieldError, FieldPath, invalid, required } from "@lenj/apimachinery";
import type { apiextensionsv1 } from "@lenj/proto/k8s";

type Definition = apiextensionsv1.CustomResourceDefinition;

export interface Approval {
  /** As the condition KubernetesAPIApprovalPolicyConformant gives them. */
  readonly reason: "ApprovedAnnotation" | "UnapprovedAnnotation" | "MissingAnnotation" | "InvalidAnnotation";
  readonly message: string;
}

const annotation = "api-approved.kubernetes.io";
const rule = `protected groups must have approval annotation "${annotation}"`;
const see = "see https://github.com/kubernetes/enhancements/pull/1111";

/** Undefined for a group that needs no approval. */
export function approvalOf({ metadata, spec }: Definition): Approval | undefined {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group ?? "")) return undefined;
  const text = metadata?.annotations?.[annotation] ?? "";
  if (text === "") return { reason: "MissingAnnotation", message: `${rule}, ${see}` };
  if (text.startsWith("unapproved")) return { reason: "UnapprovedAnnotation", message: `not approved: ${JSON.stringify(text)}` };
  if (/^[a-zA-Z][a-zA-Z0-9+.-]*:\/\/[^/?\s]+([/?]|$)/.test(text)) return { reason: "ApprovedAnnotation", message: `approved in ${text}` };
  return { reason: "InvalidAnnotation", message: `${rule} with either a URL or a reason starting with "unapproved", ${see}` };
}

export function validateApproval(object: Definition, old: Definition | undefined): FieldError[] {
  const approval = approvalOf(object);
  if (approval === undefined || (old !== undefined && approvalOf(old)?.reason === approval.reason)) return [];
  const path = FieldPath.of("metadata", "annotations").key(annotation);
  if (approval.reason === "MissingAnnotation") return [required(path, approval.message)];
  return approval.reason === "InvalidAnnotation" ? [invalid(path, object.metadata?.annotations?.[annotation], approval.message)] : [];
}
