// Certificate signing requests, read and signed as the cluster's signers do: subject, names and key are the request's,
// everything else is the signer's. Source: pkg/controller/certificates/authority.
import { createPrivateKey, KeyObject, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { createSerialNumber } from "./drivers/serial-number.js";
import { formatPrivateKey } from "./key-forms.js";

export interface SigningRequest {
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly emailAddresses: readonly string[];
  readonly uris: readonly string[];
}

export interface SigningTerms {
  /** As in a CertificateSigningRequest's spec.usages. */
  readonly usages: readonly string[];
  readonly notBeforeMs: number;
  /** Cut to the authority's own end. */
  readonly notAfterMs: number;
  readonly nowMs: number;
}

const keyUsages: Readonly<Record<string, x509.KeyUsageFlags>> = {
  signing: x509.KeyUsageFlags.digitalSignature,
  "digital signature": x509.KeyUsageFlags.digitalSignature,
  "content commitment": x509.KeyUsageFlags.nonRepudiation,
  "key encipherment": x509.KeyUsageFlags.keyEncipherment,
  "key agreement": x509.KeyUsageFlags.keyAgreement,
  "data encipherment": x509.KeyUsageFlags.dataEncipherment,
  "cert sign": x509.KeyUsageFlags.keyCertSign,
  "crl sign": x509.KeyUsageFlags.cRLSign,
  "encipher only": x509.KeyUsageFlags.encipherOnly,
  "decipher only": x509.KeyUsageFlags.decipherOnly,
};

const extendedKeyUsages: Readonly<Record<string, string>> = {
  any: "2.5.29.37.0",
  "server auth": "1.3.6.1.5.5.7.3.1",
  "client auth": "1.3.6.1.5.5.7.3.2",
  "code signing": "1.3.6.1.5.5.7.3.3",
  "email protection": "1.3.6.1.5.5.7.3.4",
  "s/mime": "1.3.6.1.5.5.7.3.4",
  "ipsec end system": "1.3.6.1.5.5.7.3.5",
  "ipsec tunnel": "1.3.6.1.5.5.7.3.6",
  "ipsec user": "1.3.6.1.5.5.7.3.7",
  timestamping: "1.3.6.1.5.5.7.3.8",
  "ocsp signing": "1.3.6.1.5.5.7.3.9",
  "microsoft sgc": "1.3.6.1.4.1.311.10.3.3",
  "netscape sgc": "2.16.840.1.113730.4.1",
};

/** A new key, and a request that is signed with it; both in PEM. */
export async function createSigningRequest(request: Partial<SigningRequest>): Promise<{ readonly request: string; readonly key: string }> {
  const algorithm = { name: "ECDSA", ...(curves["prime256v1"] as { namedCurve: string; hash: string }) };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const { commonName = "", organizations = [], dnsNames = [], ipAddresses = [], emailAddresses = [], uris = [] } = request;
  const names: x509.JsonGeneralName[] = [
    ...dnsNames.map((value) => ({ type: "dns" as const, value })),
    ...ipAddresses.map((value) => ({ type: "ip" as const, value })),
    ...emailAddresses.map((value) => ({ type: "email" as const, value })),
    ...uris.map((value) => ({ type: "url" as const, value })),
  ];
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [...organizations.map((organization) => ({ O: [organization] })), { CN: [commonName] }],
    keys,
    signingAlgorithm: algorithm,
    extensions: names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)],
  });
  const key = formatPrivateKey(KeyObject.from(keys.privateKey));
  return { request: csr.toString("pem"), key };
}

/** Throws Error when `pem` is no certificate request, or was not signed with its own key. */
export async function parseSigningRequest(pem: string): Promise<SigningRequest> {
  const csr = await readRequest(pem);
  const names = alternativeNames(csr);
  const ofType = (type: x509.GeneralNameType): string[] => names.filter((name) => name.type === type).map(({ value }) => value);
  return {
    commonName: csr.subjectName.getField("CN")[0] ?? "",
    organizations: csr.subjectName.getField("O"),
    dnsNames: ofType("dns"),
    ipAddresses: ofType("ip"),
    emailAddresses: ofType("email"),
    uris: ofType("url"),
  };
}

/** The certificate in PEM. `authority`: certificate and key in PEM, the key in any form that OpenSSL writes. */
export async function signCertificateRequest(
  authority: { readonly cert: string; readonly key: string },
  pem: string,
  { usages, notBeforeMs, notAfterMs, nowMs }: SigningTerms,
): Promise<string> {
  const csr = await readRequest(pem);
  const issuer = new x509.X509Certificate(authority.cert);
  const endMs = issuer.notAfter.getTime();
  if (nowMs >= endMs) throw new Error(`refusing to sign a certificate that expired in the past: NotAfter=${issuer.notAfter.toISOString()}`);
  const unknown = usages.filter((usage) => !(usage in keyUsages) && !(usage in extendedKeyUsages));
  if (unknown.length > 0) throw new Error(`unrecognized usage values: [${unknown.map((usage) => JSON.stringify(usage)).join(" ")}]`);
  const flags = usages.reduce((all, usage) => all | (keyUsages[usage] ?? 0), 0);
  const extended = [...new Set(usages.flatMap((usage) => extendedKeyUsages[usage] ?? []))];
  const names = alternativeNames(csr);
  const { key, algorithm } = await signingKey(createPrivateKey(authority.key));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: createSerialNumber(),
    subject: csr.subjectName,
    issuer: issuer.subjectName,
    notBefore: new Date(notBeforeMs),
    notAfter: new Date(Math.min(notAfterMs, endMs)),
    signingAlgorithm: algorithm,
    publicKey: csr.publicKey,
    signingKey: key,
    extensions: [
      ...(flags === 0 ? [] : [new x509.KeyUsagesExtension(flags, true)]),
      ...(extended.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension(extended)]),
      new x509.BasicConstraintsExtension(false, undefined, true),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names, csr.subject === "")]),
    ],
  });
  return `${certificate.toString("pem").trim()}\n`;
}

async function readRequest(pem: string): Promise<x509.Pkcs10CertificateRequest> {
  if (!pem.includes("-----BEGIN CERTIFICATE REQUEST-----")) throw new Error("PEM block type must be CERTIFICATE REQUEST");
  const csr = new x509.Pkcs10CertificateRequest(pem);
  if (!(await csr.verify())) throw new Error("unable to verify certificate request signature");
  return csr;
}

function alternativeNames(csr: x509.Pkcs10CertificateRequest): x509.JsonGeneralName[] {
  const known: ReadonlySet<string> = new Set(["dns", "ip", "email", "url"]);
  const extension = csr.extensions.find((candidate) => candidate instanceof x509.SubjectAlternativeNameExtension);
  return (extension as x509.SubjectAlternativeNameExtension | undefined)?.names.toJSON().filter(({ type }) => known.has(type)) ?? [];
}

const curves: Readonly<Record<string, { namedCurve: string; hash: string }>> = {
  prime256v1: { namedCurve: "P-256", hash: "SHA-256" },
  secp384r1: { namedCurve: "P-384", hash: "SHA-384" },
  secp521r1: { namedCurve: "P-521", hash: "SHA-512" },
};

async function signingKey(key: KeyObject): Promise<{ key: webcrypto.CryptoKey; algorithm: webcrypto.Algorithm | webcrypto.EcdsaParams }> {
  const curve = curves[key.asymmetricKeyDetails?.namedCurve ?? ""];
  const kinds: Readonly<Record<string, webcrypto.Algorithm & { hash?: string; namedCurve?: string }>> = {
    rsa: { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" },
    ed25519: { name: "Ed25519" },
    ...(curve !== undefined && { ec: { name: "ECDSA", ...curve } }),
  };
  const algorithm = kinds[key.asymmetricKeyType ?? ""];
  if (algorithm === undefined) throw new Error(`Cannot sign with a key of type ${key.asymmetricKeyType ?? "unknown"}`);
  const der = key.export({ type: "pkcs8", format: "der" });
  return { key: await webcrypto.subtle.importKey("pkcs8", der, algorithm, false, ["sign"]), algorithm };
}
