// Certificates: a cluster authority and what it signs. Its own door (`@lenj/component-base/pki`), because the X.509
// library costs memory that most processes never need.
import "reflect-metadata";
import { createHash, createPrivateKey, generateKeyPairSync, KeyObject, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";
import { formatPrivateKey } from "./key-forms.js";
import { parseSigningRequest } from "./signing-request.js";

export {
  createSigningRequest,
  parseSigningRequest,
  type SigningRequest,
  type SigningTerms,
  signCertificateRequest,
} from "./signing-request.js";

x509.cryptoProvider.set(webcrypto);

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** PEM texts. Keys that are made here are PKCS#8; any form is read. */
export interface KeyedCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  /** Kubernetes reads them as the user's groups. */
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  readonly usages: readonly ("server" | "client")[];
  readonly validDays: number;
  /** Milliseconds since the epoch. */
  readonly nowMs: number;
}

/** A new self-signed authority. */
export async function createAuthority(options: { commonName: string; validDays: number; nowMs: number }): Promise<KeyedCertificate> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: [options.commonName] }],
    notBefore: new Date(options.nowMs - clockSkewMs),
    notAfter: new Date(options.nowMs + options.validDays * dayMs),
    signingAlgorithm: algorithm,
    keys: keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign | x509.KeyUsageFlags.digitalSignature, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pemOf(certificate), key: exportKey(keys.privateKey) };
}

/** A new key and a server's certificate for it that nobody else vouches for. `hosts`: addresses and names that it is good for. */
export async function createSelfSigned(options: {
  readonly organization: string;
  readonly hosts: readonly string[];
  readonly validDays: number;
  readonly nowMs: number;
}): Promise<KeyedCertificate> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const names = options.hosts.map((value) => ({ type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const), value }));
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ O: [options.organization] }],
    notBefore: new Date(options.nowMs - clockSkewMs),
    notAfter: new Date(options.nowMs + options.validDays * dayMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension(names),
    ],
  });
  return { cert: pemOf(certificate), key: exportKey(keys.privateKey) };
}

/** A new key and a certificate for it, signed by `authority`. */
export async function issueCertificate(authority: KeyedCertificate, request: CertificateRequest): Promise<KeyedCertificate> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const cert = await signPublicKey(authority, keys.publicKey, request);
  return { cert, key: exportKey(keys.privateKey) };
}

/** What a certificate signing request asks for. Throws Error when it is not one or its signature is wrong. */
export async function readSigningRequest(pem: string): Promise<Omit<CertificateRequest, "usages" | "validDays" | "nowMs">> {
  const { commonName, organizations, dnsNames, ipAddresses } = await parseSigningRequest(pem);
  return { commonName, organizations, dnsNames, ipAddresses };
}

/** A key pair for signing service-account tokens, as PEM texts: of an elliptic curve, for an RSA signature costs ten times as long a pod. */
export function createServiceAccountKey(): { privateKey: string; publicKey: string } {
  const pair: { privateKey: KeyObject; publicKey: KeyObject } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return {
    // The one form of such a key that upstream reads both to sign and to verify.
    privateKey: pair.privateKey.export({ type: "sec1", format: "pem" }).toString(),
    publicKey: pair.publicKey.export({ type: "spki", format: "pem" }).toString(),
  };
}

const dayMs = 86_400_000;
/** Certificates are valid from a little before now, for hosts whose clock lags. */
const clockSkewMs = 5 * 60_000;

async function signPublicKey(authority: KeyedCertificate, publicKey: webcrypto.CryptoKey, request: CertificateRequest): Promise<string> {
  const issuer = new x509.X509Certificate(authority.cert);
  const signingKey = await importKey(authority.key);
  const names: x509.JsonGeneralName[] = [
    ...(request.dnsNames ?? []).map((value) => ({ type: "dns" as const, value })),
    ...(request.ipAddresses ?? []).map((value) => ({ type: "ip" as const, value })),
  ];
  const usages = request.usages.map((usage) => (usage === "server" ? x509.ExtendedKeyUsage.serverAuth : x509.ExtendedKeyUsage.clientAuth));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [...(request.organizations ?? []).map((organization) => ({ O: [organization] })), { CN: [request.commonName] }],
    issuer: issuer.subjectName,
    notBefore: new Date(request.nowMs - clockSkewMs),
    notAfter: new Date(request.nowMs + request.validDays * dayMs),
    signingAlgorithm: algorithm,
    publicKey,
    signingKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment, true),
      new x509.ExtendedKeyUsageExtension(usages),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      // An empty list would fail strict verification.
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return pemOf(certificate);
}

/** With the last line break, without which a key appended to it would be unreadable. */
const pemOf = (certificate: x509.X509Certificate): string => `${certificate.toString("pem")}\n`;

function exportKey(key: webcrypto.CryptoKey): string {
  return formatPrivateKey(KeyObject.from(key));
}

async function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(pem).export({ type: "pkcs8", format: "der" });
  return await webcrypto.subtle.importKey("pkcs8", der, algorithm, false, ["sign"]);
}

/** 16 random bytes, positive as RFC 5280 §4.1.2.2 asks. */
function serialNumber(): string {
  const bytes = createHash("sha256")
    .update(webcrypto.getRandomValues(new Uint8Array(32)))
    .digest()
    .subarray(0, 16);
  bytes[0] = (bytes[0] ?? 0) & 0x7f;
  return bytes.toString("hex");
}
