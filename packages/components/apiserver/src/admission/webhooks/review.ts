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
  /** In base64; empty for none. */
  readonly patch: string;
  readonly patchType: string;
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
        `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${apiVersion || "/"}, Kind=${kind ?? ""}`,
      );
    if (!isMutating && patch) throw new Error("validating webhook may not return response.patch");
    if (!isMutating && patchType !== undefined && patchType !== null)
      throw new Error("validating webhook may not return response.patchType");
    if (isMutating && patch && patchType == null) throw new Error("webhook returned response.patch but not response.patchType");
    if (patch && patchType === "") throw new Error('webhook returned invalid response.patchType of ""');
    if (isMutating && !patch && patchType != null) throw new Error("webhook returned response.patchType but not response.patch");
  }
  return {
    allowed: allowed === true,
    ...(isJSONObject(status) && { status: status as metav1.Status }),
    warnings: warnings ?? [],
    auditAnnotations: auditAnnotations ?? {},
    patch: (isMutating && patch) || "",
    patchType: isStrict ? (patchType ?? "") : "JSONPatch",
  };
}

/** Throws Error for a patch that cannot be used. */
export function decodePatch({ patch, patchType }: ReviewResponse): object[] {
  let operations: unknown;
  try {
    operations = patch === "" ? [] : (parseExactJSON(decodeUTF8(decodeBase64(patch))) ?? []);
    if (!Array.isArray(operations))
      throw new Error(`json: cannot unmarshal ${jsonTypeOf(operations)} into Go value of type jsonpatch.Patch`);
  } catch (error) {
    throw new Error(`received undecodable patch in webhook response: ${(error as Error).message}`);
  }
  if (operations.length > 0 && patchType !== "JSONPatch") throw new Error(`unsupported patch type ${JSON.stringify(patchType)}`);
  return operations;
}

/** The fields of a response: their JSON type, their type in Go, and the struct that holds them. */
const responseFields: readonly (readonly [path: string, json: string, go: string, struct?: string])[] = [
  ["response", "object", "v1.AdmissionResponse", "AdmissionReview"],
  ["response.uid", "string", "types.UID"],
  ["response.allowed", "bool", "bool"],
  ["response.patch", "string", "[]uint8"],
  ["response.patchType", "string", "v1.PatchType"],
  ["response.warnings", "array", "[]string"],
  ["response.auditAnnotations", "object", "map[string]string"],
  ["response.status", "object", "v1.Status"],
  ["response.status.code", "number", "int32", "Status"],
  ["response.status.message", "string", "string", "Status"],
  ["response.status.status", "string", "string", "Status"],
  ["response.status.reason", "string", "v1.StatusReason", "Status"],
];

const jsonTypeOf = (value: unknown): string => (Array.isArray(value) ? "array" : typeof value === "boolean" ? "bool" : typeof value);

/** Throws Error for a field that Go could not decode. That is a failed call, so the failurePolicy decides. */
export function checkTypes(answer: unknown, review: Review): void {
  for (const [path, json, go, struct = "AdmissionResponse"] of responseFields) {
    const check = (value: unknown, wanted: string, type: string): void => {
      if (value != null && jsonTypeOf(value) !== wanted)
        throw new Error(`json: cannot unmarshal ${jsonTypeOf(value)} into Go struct field ${struct}.${path} of type ${type}`);
    };
    const value = path.split(".").reduce((parent, name) => (parent as Record<string, unknown> | undefined)?.[name], answer);
    check(value, json, go);
    if (go.endsWith("]string")) for (const item of Object.values(value ?? {})) check(item, "string", "string");
  }
  const { apiVersion, kind, response } = (answer ?? {}) as Partial<Review> & { readonly response?: { readonly patch?: string } };
  const badByte = response?.patch?.search(/[^\w+/=\r\n]|_/) ?? -1;
  if (badByte >= 0) throw new Error(`illegal base64 data at input byte ${badByte}`);
  const [got = "", wanted] = [apiVersion || review.apiVersion, review.apiVersion].map(
    (text) => /^admission\.k8s\.io\/(v1|v1beta1)$/.exec(text)?.[1],
  );
  if (got === "" || (kind && kind !== review.kind))
    throw new Error(`no kind "${kind || review.kind}" is registered for version "${apiVersion || review.apiVersion}"`);
  if (got !== wanted) throw new Error(`converting (${got}.AdmissionReview) to (${wanted}.AdmissionReview): unknown conversion`);
}

/** A webhook's no, in its own words. Source: pkg/admission/plugin/webhook/errors/statuserror.go. */
export function rejection(webhook: string, status: metav1.Status = {}): StatusError {
  const { message, reason, code = 0 } = status;
  const head = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  return new StatusError({
    ...newPlainError("").status,
    ...status,
    status: status.status && status.status !== "Success" ? status.status : "Failure",
    message: message ? `${head}: ${message}` : reason ? `${head}: ${reason}` : `${head} without explanation`,
    code: code < 400 ? 400 : code,
  } as StatusError["status"]);
}
