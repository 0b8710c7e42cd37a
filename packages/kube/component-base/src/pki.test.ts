import "reflect-metadata";
import { createPrivateKey, webcrypto, X509Certificate } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { createAuthority, issueCertificate, readSigningRequest, withKeyKind } from "./pki.js";

const nowMs = Date.now();

describe("issueCertificate()", () => {
  it("signs a server certificate that the authority verifies, with its names and organisations", async () => {
    const authority = await createAuthority({ commonName: "kubernetes", validDays: 10, nowMs });
    const issued = await issueCertificate(authority, {
      commonName: "system:node:n1",
      organizations: ["system:nodes"],
      dnsNames: ["n1"],
      ipAddresses: ["10.0.0.1"],
      usages: ["server", "client"],
      validDays: 1,
      nowMs,
    });
    const certificate = new X509Certificate(issued.cert);
    expect(certificate.verify(new X509Certificate(authority.cert).publicKey)).toBe(true);
    expect(certificate.subject).toBe("O=system:nodes\nCN=system:node:n1");
    expect(certificate.subjectAltName).toBe("DNS:n1, IP Address:10.0.0.1");
    expect(certificate.ca).toBe(false);
  });
});

describe("readSigningRequest()", () => {
  it("reads the subject", async () => {
    const keys = await webcrypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, true, ["sign", "verify"]);
    const csr = await x509.Pkcs10CertificateRequestGenerator.create({
      name: "O=developers, CN=jane",
      keys,
      signingAlgorithm: { name: "ECDSA", hash: "SHA-256" },
    });
    const request = await readSigningRequest(csr.toString("pem"));
    expect(request).toMatchObject({ commonName: "jane", organizations: ["developers"] });
  });
});

it("writes keys in a form that says what they are, and signs with either form", async () => {
  const authority = await createAuthority({ commonName: "kubernetes", validDays: 10, nowMs });
  expect(authority.key).toMatch(/^-----BEGIN EC PRIVATE KEY-----\n/);
  const neutral = createPrivateKey(authority.key).export({ type: "pkcs8", format: "pem" }).toString();
  expect(withKeyKind(neutral)).toBe(authority.key);
  const request = { commonName: "jane", usages: ["client"], validDays: 1, nowMs } as const;
  const { cert, key } = await issueCertificate({ cert: authority.cert, key: neutral }, request);
  expect(new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))).toBe(true);
});
