// Whom a server's certificate names, as Go judges it. Source: crypto/x509 verify.go.
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

const prefix = "tls: failed to verify certificate: x509:";
const unknownAuthorities: ReadonlySet<string> = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

/** Only subject alternative names count. Node.js alone would fall back on the common name. */
export function checkAlternativeNames(host: string, certificate: PeerCertificate): Error | undefined {
  if (checkServerIdentity(host, { ...certificate, subject: {} as PeerCertificate["subject"] }) === undefined) return undefined;
  const { subjectaltname = "" } = certificate;
  if (subjectaltname === "" && checkServerIdentity(host, certificate) === undefined)
    return new Error(`${prefix} certificate relies on legacy Common Name field, use SANs instead`);
  const isAddress = isIP(host) !== 0;
  const label = isAddress ? "IP Address:" : "DNS:";
  const names = subjectaltname.split(", ").flatMap((name) => (name.startsWith(label) ? name.slice(label.length) : []));
  if (names.length > 0) return new Error(`${prefix} certificate is valid for ${names.join(", ")}, not ${host}`);
  if (isAddress) return new Error(`${prefix} cannot validate certificate for ${host} because it doesn't contain any IP SANs`);
  return new Error(`${prefix} certificate is not valid for any names, but wanted to match ${host}`);
}

/** In the words that people search for. */
export function describeConnectionError(error: Error): string {
  // A name with several addresses fails once for each.
  const { code = "", message, syscall, address = "", port, hostname } = error instanceof AggregateError ? error.errors[0] : error;
  if (unknownAuthorities.has(code)) return `${prefix} certificate signed by unknown authority`;
  if (code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID") return `${prefix} certificate has expired or is not yet valid`;
  // If a write meets the failure, Node.js gives OpenSSL's reason only as text.
  if (/wrong version number|packet length too long/.test(message)) return "http: server gave HTTP response to HTTPS client";
  if (code === "ENOTFOUND") return `dial tcp: lookup ${hostname}: no such host`;
  if (code === "ECONNRESET") return syscall === undefined ? "EOF" : `${syscall}: connection reset by peer`;
  if (syscall !== "connect") return message;
  return `dial tcp ${isIP(address) === 6 ? `[${address}]` : address}:${port}: connect: ${dialFailures[code] ?? message}`;
}

const dialFailures: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ETIMEDOUT: "connection timed out",
};
