// What a certificate request must look like, and which of its conditions each endpoint may change.
// Source: pkg/apis/certificates/validation. The request's signature is checked by who signs it.

import { duplicate, type FieldError, FieldPath, forbidden, invalid, notSupported, required, semanticEqual } from "@lenj/apimachinery";
import { decodeBase64, decodeLatin1 } from "@lenj/base/bytes";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { checkEach, checkOneOf } from "../../../validation/checks.js";
import { validateSignerName } from "../../../validation/signer-name.js";

type CSR = certificatesv1.CertificateSigningRequest;
type Condition = certificatesv1.CertificateSigningRequestCondition;

const usages: readonly string[] = [
  "any",
  "cert sign",
  "client auth",
  "code signing",
  "content commitment",
  "crl sign",
  "data encipherment",
  "decipher only",
  "digital signature",
  "email protection",
  "encipher only",
  "ipsec end system",
  "ipsec tunnel",
  "ipsec user",
  "key agreement",
  "key encipherment",
  "microsoft sgc",
  "netscape sgc",
  "ocsp signing",
  "s/mime",
  "server auth",
  "signing",
  "timestamping",
];

const verdicts: readonly string[] = ["Approved", "Denied"];
const alwaysTrue: readonly string[] = [...verdicts, "Failed"];
const shortestSeconds = 600;

export function validateRequest({ spec }: CSR): FieldError[] {
  const path = FieldPath.of("spec");
  const isRequest = pemBlocks(spec?.request ?? "")[0]?.label === "CERTIFICATE REQUEST";
  const errors = isRequest ? [] : [invalid(path.child("request"), spec?.request, "PEM block type must be CERTIFICATE REQUEST")];
  const asked = spec?.usages ?? [];
  if (asked.length === 0) errors.push(required(path.child("usages")));
  errors.push(
    ...checkEach(asked, path.child("usages"), (usage, at) => (usages.includes(usage) ? [] : [notSupported(at, usage, usages)])),
    ...checkEach(asked, path.child("usages"), (usage, at, position) => (asked.indexOf(usage) < position ? [duplicate(at, usage)] : [])),
    ...validateSigner(spec?.signerName ?? "", path.child("signerName")),
  );
  if (spec?.expirationSeconds !== undefined && spec.expirationSeconds < shortestSeconds)
    errors.push(
      invalid(path.child("expirationSeconds"), spec.expirationSeconds, "may not specify a duration less than 600 seconds (10 minutes)"),
    );
  return errors;
}

function validateSigner(name: string, path: FieldPath): FieldError[] {
  if (name === "kubernetes.io/legacy-unknown") return [invalid(path, name, "the legacy signerName is not allowed via this API version")];
  return validateSignerName(name, path);
}

/** `approval` alone decides, `status` alone hands out the certificate; what is once decided or signed stays. */
export function validateProgress(csr: CSR, old: CSR, endpoint: "approval" | "status"): FieldError[] {
  const path = FieldPath.of("status");
  const errors = validateConditions(csr.status?.conditions ?? [], old.status?.conditions ?? [], path.child("conditions"));
  const [certificate, before] = [csr.status?.certificate ?? "", old.status?.certificate ?? ""];
  if (certificate !== before) errors.push(...validateCertificate(certificate, path.child("certificate")));
  for (const type of alwaysTrue) {
    const now = ofType(csr, type);
    const then = ofType(old, type);
    const refuse = (what: string): void =>
      void errors.push(forbidden(path.child("conditions"), `updates may not ${what} a condition of type ${JSON.stringify(type)}`));
    if (now.length < then.length) refuse("remove");
    else if (endpoint === "approval" || !verdicts.includes(type)) continue;
    else if (now.length > then.length) refuse("add");
    else if (!semanticEqual(now, then)) refuse("modify");
  }
  if (certificate !== before && endpoint === "approval")
    errors.push(forbidden(path.child("certificate"), "updates may not set certificate content"));
  else if (certificate !== before && before !== "")
    errors.push(forbidden(path.child("certificate"), "updates may not modify existing certificate content"));
  return errors;
}

function ofType({ status }: CSR, wanted: string): Condition[] {
  return (status?.conditions ?? []).filter(({ type }) => type === wanted);
}

/** What was wrong before may stay: it cannot be taken back. */
function validateConditions(conditions: readonly Condition[], old: readonly Condition[], path: FieldPath): FieldError[] {
  const types = conditions.map(({ type }) => type ?? "");
  const oldTypes = old.map(({ type }) => type ?? "");
  const hadBoth = verdicts.every((verdict) => oldTypes.includes(verdict));
  const hadTwice = new Set(oldTypes).size < oldTypes.length;
  return checkEach(conditions, path, ({ type = "", status }, at, position) => {
    const other = type === "Approved" ? "Denied" : type === "Denied" ? "Approved" : undefined;
    const before = types.slice(0, position);
    return [
      ...(type === "" && !oldTypes.includes("") ? [required(at.child("type"))] : []),
      ...checkOneOf(status, at.child("status"), alwaysTrue.includes(type) ? ["True"] : ["False", "True", "Unknown"]),
      ...(other !== undefined && before.includes(other) && !hadBoth
        ? [
            invalid(
              hasFeature("csrVerdictsConflictAsAList") ? path : at.child("type"),
              type,
              "Approved and Denied conditions are mutually exclusive",
            ),
          ]
        : []),
      ...(before.includes(type) && !hadTwice ? [duplicate(at.child("type"), type)] : []),
    ];
  });
}

function validateCertificate(value: string, path: FieldPath): FieldError[] {
  if (value === "") return [];
  const blocks = pemBlocks(value);
  const foreign = blocks.find(({ label }) => label !== "CERTIFICATE");
  const wrong =
    foreign !== undefined
      ? `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(foreign.label)}`
      : blocks.some(({ body }) => body.includes(":"))
        ? "no PEM block headers are permitted"
        : blocks.length === 0
          ? "must contain at least one CERTIFICATE PEM block"
          : undefined;
  return wrong === undefined ? [] : [invalid(path, "<certificate data>", wrong)];
}

/** `value`: bytes as the API carries them, in base64. */
function pemBlocks(value: string): { readonly label: string; readonly body: string }[] {
  const text = decodeLatin1(decodeBase64(value));
  return [...text.matchAll(/-----BEGIN ([^\r\n]*?)-----\r?\n([^-]*)-----END \1-----/g)].map(([, label = "", body = ""]) => ({
    label,
    body,
  }));
}
