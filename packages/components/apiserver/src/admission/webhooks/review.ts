// What webhooks are asked and what they answer. Pure. Source: k8s.io/apiserver pkg/admission/plugin/webhook/request/admissionreview.go.

import { isJSONObject, newPlainError, StatusError } from "@lenj/apimachinery";
import { parseExactJSON } from "@lenj/apimachinery/schema";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { metav1 } from "@lenj/proto/k8s";
import { requestData } from "../expressions/request-data.js";
import type { Target } from "../matching/matcher.js";
import type { VersionedObjects } from "../matching/versioned.js";
import type { AdmissionAttributes } from "../ports.js";

export interface Review {
  readonly apiVersion: string;
  readonly kind: "AdmissionReview";
  readonly request: { readonly uid: string };
}

export interface ReviewResponse {
  readonly allowed: boolean;
  readonly status?: metav1.Status;
  readonly warnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
  /** Operations of a JSON patch. */
  readonly patch: readonly object[];
}

/** Undefined: the webhook understands no version that this server knows. */
export function makeReview(
  versions: readonly string[] | undefined,
  uid: string,
  { write, target, objects }: { readonly write: AdmissionAttributes; readonly target: Target; readonly objects: VersionedObjects },
): Review | undefined {
  const version = versions?.find((candidate) => candidate === "v1" || candidate === "v1beta1");
  if (version === undefined) return undefined;
  const { object = null, oldObject = null } = objects;
  return {
    kind: "AdmissionReview",
    apiVersion: `admission.k8s.io/${version}`,
    request: { uid, ...requestData(write, target), object, oldObject } as Review["request"],
  };
}

/** Throws Error for an answer that means nothing. */
export function readResponse(answer: unknown, review: Review, isMutating: boolean): ReviewResponse {
  const { apiVersion, kind, response } = (isJSONObject(answer) ? answer : {}) as Record<string, unknown>;
  const isStrict = review.apiVersion === "admission.k8s.io/v1";
  if (!isJSONObject(response)) throw new Error("webhook response was absent");
  const { uid, allowed, status, warnings = [], auditAnnotations = {}, patch, patchType } = response as Record<string, never>;
  if (isStrict) {
    if (uid !== review.request.uid)
      throw new Error(`expected response.uid=${JSON.stringify(review.request.uid)}, got ${JSON.stringify(uid ?? "")}`);
    if (apiVersion !== review.apiVersion || kind !== review.kind)
      throw new Error(
        `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${String(apiVersion)}, Kind=${String(kind)}`,
      );
    if (!isMutating && patch) throw new Error("validating webhook may not return response.patch");
    if (!isMutating && patchType !== undefined && patchType !== null)
      throw new Error("validating webhook may not return response.patchType");
    if (isMutating && patch && !patchType) throw new Error("webhook returned response.patch but not response.patchType");
    if (isMutating && !patch && patchType) throw new Error("webhook returned response.patchType but not response.patch");
    if (isMutating && patchType && patchType !== "JSONPatch") throw new Error(`unsupported patch type ${JSON.stringify(patchType)}`);
  }
  return {
    allowed: allowed === true,
    ...(isJSONObject(status) && { status: status as metav1.Status }),
    warnings: warnings ?? [],
    auditAnnotations: auditAnnotations ?? {},
    patch: isMutating && patch ? decodePatch(patch) : [],
  };
}

function decodePatch(text: string): object[] {
  try {
    const patch = parseExactJSON(decodeUTF8(decodeBase64(text)));
    if (Array.isArray(patch) || patch === null) return patch ?? [];
    throw new Error("json: cannot unmarshal object into Go value of type jsonpatch.Patch");
  } catch (error) {
    throw new Error(`received undecodable patch in webhook response: ${(error as Error).message}`);
  }
}

/** A webhook's no, in its own words. Source: pkg/admission/plugin/webhook/errors/statuserror.go. */
export function rejection(webhook: string, status: metav1.Status = {}): StatusError {
  const { message, reason, code = 0 } = status;
  const head = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  return new StatusError({
    ...newPlainError("").status,
    ...status,
    status: "Failure",
    message: message ? `${head}: ${message}` : reason ? `${head}: ${reason}` : `${head} without explanation`,
    code: code < 400 ? 400 : code,
  } as StatusError["status"]);
}
