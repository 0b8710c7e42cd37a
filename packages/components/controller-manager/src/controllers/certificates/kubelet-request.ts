// What a kubelet's certificate request must look like. Pure. Source: pkg/apis/certificates/helpers.go.
import type { SigningRequest } from "@lenj/component-base/pki";

const servingUsages = ["digital signature", "key encipherment", "server auth"] as const;
const clientUsages = ["client auth", "digital signature", "key encipherment"] as const;

/** Undefined: it is one. */
export function problemOfServingRequest(request: SigningRequest, usages: readonly string[]): string | undefined {
  if (!isOfNodes(request)) return "subject organization is not system:nodes";
  if (request.dnsNames.length === 0 && request.ipAddresses.length === 0) return "DNS or IP subjectAltName is required";
  return problemOfNames(request, usages, servingUsages);
}

export function problemOfClientRequest(request: SigningRequest, usages: readonly string[]): string | undefined {
  if (!isOfNodes(request)) return "subject organization is not system:nodes";
  if (request.dnsNames.length > 0) return "DNS subjectAltNames are not allowed";
  if (request.ipAddresses.length > 0) return "IP subjectAltNames are not allowed";
  return problemOfNames(request, usages, clientUsages);
}

function isOfNodes({ organizations }: SigningRequest): boolean {
  return organizations.length === 1 && organizations[0] === "system:nodes";
}

function problemOfNames(request: SigningRequest, usages: readonly string[], wanted: readonly string[]): string | undefined {
  if (request.emailAddresses.length > 0) return "Email subjectAltNames are not allowed";
  if (request.uris.length > 0) return "URI subjectAltNames are not allowed";
  // Only RSA keys encipher keys.
  const given = new Set([...usages, "key encipherment"]);
  if (given.size !== wanted.length || !wanted.every((usage) => given.has(usage))) return `usages did not match [${wanted.join(" ")}]`;
  return request.commonName.startsWith("system:node:") ? undefined : "subject common name does not begin with system:node:";
}
