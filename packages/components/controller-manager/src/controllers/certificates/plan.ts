// What becomes of a CertificateSigningRequest: approved, signed, refused, deleted. Pure.
//
// CS1. Only requests of kubelets for client certificates are approved here, and only if the requester may have that.
// CS2. A request is signed only when approved, by the signer that it names, for usages which that signer allows.
// Source: pkg/controller/certificates/{approver,signer,cleaner}.

import { formatTime } from "@lenj/apimachinery";
import { encodeBase64 } from "@lenj/base/bytes";
import { resources } from "@lenj/client";
import type { SigningRequest, SigningTerms } from "@lenj/component-base/pki";
import type { Plan } from "@lenj/controller-runtime";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";
import { problemOfClientRequest, problemOfServingRequest } from "./kubelet-request.js";

type CSR = certificatesv1.CertificateSigningRequest;

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const BACKDATE_MS = 5 * MINUTE_MS;
const DURATION_MIN_MS = 10 * MINUTE_MS;
/** Certificates that live shorter are not cut by the time they are backdated. */
const SHORT_MS = 8 * HOUR_MS;

const KUBELET_CLIENT = "kubernetes.io/kube-apiserver-client-kubelet";

type Problem = (request: SigningRequest, usages: readonly string[]) => string | undefined;

const signers: Readonly<Record<string, Problem>> = {
  "kubernetes.io/kube-apiserver-client": (_, usages) => problemOfClientUsages(usages),
  [KUBELET_CLIENT]: problemOfClientRequest,
  "kubernetes.io/kubelet-serving": problemOfServingRequest,
  "kubernetes.io/legacy-unknown": () => undefined,
};

export function hasCondition({ status }: CSR, wanted: string): boolean {
  return status?.conditions?.some((condition) => condition.type === wanted && condition.status === "True") === true;
}

export function isPending(csr: CSR): boolean {
  return !csr.status?.certificate && !hasCondition(csr, "Approved") && !hasCondition(csr, "Denied");
}

export function awaitsSignature(csr: CSR): boolean {
  return csr.spec.signerName in signers && !csr.status?.certificate && hasCondition(csr, "Approved") && !hasCondition(csr, "Failed");
}

/** The permissions of which one is enough for the request to be approved, the narrower first; none: people decide. */
export function approvalsFor(csr: CSR, request: SigningRequest): { readonly subresource: string; readonly message: string }[] {
  if (csr.spec.signerName !== KUBELET_CLIENT || problemOfClientRequest(request, csr.spec.usages ?? []) !== undefined) return [];
  const isOwn = csr.spec.username === request.commonName;
  return [
    ...(isOwn
      ? [{ subresource: "selfnodeclient", message: "Auto approving self kubelet client certificate after SubjectAccessReview." }]
      : []),
    { subresource: "nodeclient", message: "Auto approving kubelet client certificate after SubjectAccessReview." },
  ];
}

export function planApproval({ object, message, nowMs }: { readonly object: CSR; readonly message: string; readonly nowMs: number }): Plan {
  const now = formatTime(nowMs);
  const approved = {
    type: "Approved",
    status: "True",
    reason: "AutoApproved",
    message,
    lastUpdateTime: now,
    lastTransitionTime: now,
  } as const;
  const next: CSR = { ...object, status: { ...object.status, conditions: [...(object.status?.conditions ?? []), approved] } };
  return {
    actions: [
      {
        verb: "update",
        subresource: "approval",
        resource: resources.certificateSigningRequests,
        object: next,
        because: message,
      },
    ],
  };
}

/** On which terms to sign, or why never. */
export function signingTerms(
  { spec }: CSR,
  request: SigningRequest,
  { durationMs, nowMs }: { readonly durationMs: number; readonly nowMs: number },
): SigningTerms | { readonly problem: string } {
  const usages = spec.usages ?? [];
  const problem = signers[spec.signerName]?.(request, usages);
  if (problem !== undefined) return { problem };
  const wantedMs = spec.expirationSeconds === undefined ? durationMs : spec.expirationSeconds * 1_000;
  const validMs = Math.min(durationMs, Math.max(DURATION_MIN_MS, wantedMs));
  const notAfterMs = nowMs + validMs - (validMs < SHORT_MS ? 0 : BACKDATE_MS);
  return { usages, nowMs, notBeforeMs: nowMs - BACKDATE_MS, notAfterMs };
}

function problemOfClientUsages(usages: readonly string[]): string | undefined {
  const allowed = ["digital signature", "key encipherment", "client auth"];
  const other = usages.find((usage) => !allowed.includes(usage));
  if (other !== undefined) return `invalid usage for client certificate: ${other}`;
  return usages.includes("client auth") ? undefined : "missing required usage for client certificate: client auth";
}

export interface SigningOutcome {
  readonly object: CSR;
  readonly outcome: { readonly certificate: string } | { readonly problem: string };
  readonly nowMs: number;
}

export function planSignature({ object, outcome, nowMs }: SigningOutcome): Plan {
  if ("certificate" in outcome) return { status: () => ({ ...object.status, certificate: encodeBase64(outcome.certificate) }) };
  const now = formatTime(nowMs);
  const failed = {
    type: "Failed",
    status: "True",
    reason: "SignerValidationFailure",
    message: outcome.problem,
    lastUpdateTime: now,
    lastTransitionTime: now,
  };
  return { status: () => ({ ...object.status, conditions: [...(object.status?.conditions ?? []), failed] }) };
}

/** `expiresAtMs`: end of the certificate that was issued. */
export function planCleaning({
  object,
  expiresAtMs,
  nowMs,
}: {
  readonly object: CSR;
  readonly expiresAtMs: number | undefined;
  readonly nowMs: number;
}): Plan {
  const updatedMs = (type: string): number | undefined =>
    parseTime(object.status?.conditions?.find((condition) => condition.type === type)?.lastUpdateTime);
  const isIssued = Boolean(object.status?.certificate);
  const isUntouched = (object.status?.conditions ?? []).length === 0;
  const ends: readonly [sinceMs: number | undefined, afterMs: number, because: string][] = [
    [isUntouched ? parseTime(object.metadata?.creationTimestamp) : undefined, 24 * HOUR_MS, "it has been pending for a day"],
    [
      updatedMs("Approved"),
      isIssued ? HOUR_MS : 24 * HOUR_MS,
      isIssued ? "it was issued an hour ago" : "it was approved a day ago and not issued",
    ],
    [updatedMs("Denied"), HOUR_MS, "it was denied an hour ago"],
    [updatedMs("Failed"), HOUR_MS, "it failed an hour ago"],
    [expiresAtMs, 0, "its certificate has expired"],
  ];
  const due = ends.find(([sinceMs, afterMs]) => sinceMs !== undefined && nowMs > sinceMs + afterMs);
  if (due === undefined) return { requeueAfterMs: HOUR_MS };
  return { actions: [{ verb: "delete", resource: resources.certificateSigningRequests, object, because: due[2] }] };
}
