import { newForbidden, type StatusError } from "@lenj/apimachinery";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionAttributes } from "./ports.js";

/** A plugin's refusal. An object that has no name yet goes by its prefix. Source: k8s.io/apiserver pkg/admission/errors.go. */
export function forbid({ resource, name, object }: Pick<AdmissionAttributes, "resource" | "name" | "object">, why: string): StatusError {
  return newForbidden(resource, name || object?.metadata?.name || object?.metadata?.generateName || "Unknown", why);
}

/** Several problems in one text, as Go's aggregate error has them. */
export function aggregate(problems: readonly string[]): string {
  const distinct = [...new Set(problems)];
  return distinct.length === 1 ? (distinct[0] as string) : `[${distinct.join(", ")}]`;
}

export function forbidPod(pod: KubeObject, why: string): StatusError {
  return forbid({ resource: { group: "", version: "v1", resource: "pods" }, name: "", object: pod }, why);
}
