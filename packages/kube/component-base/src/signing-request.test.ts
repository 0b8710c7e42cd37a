import { createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { createAuthority, createSigningRequest, parseSigningRequest, signCertificateRequest } from "./pki.js";

const nowMs = Date.UTC(2026, 0, 1);
const hourMs = 3_600_000;
const asked = {
  commonName: "jane",
  organizations: ["dev", "ops"],
  dnsNames: ["a.example"],
  ipAddresses: ["10.0.0.1"],
  emailAddresses: ["j@a.example"],
};

describe("signCertificateRequest()", () => {
  it("keeps subject, names and key of the request, and adds what the signer allows", async () => {
    const authority = await createAuthority({ commonName: "kubernetes", validDays: 1, nowMs });
    const { request, key } = await createSigningRequest(asked);
    await expect(parseSigningRequest(request)).resolves.toEqual({ ...asked, uris: [] });
    const terms = { usages: ["client auth", "digital signature"], nowMs, notBeforeMs: nowMs - hourMs, notAfterMs: nowMs + 48 * hourMs };
    const certificate = new X509Certificate(await signCertificateRequest(authority, request, terms));
    expect(certificate.verify(new X509Certificate(authority.cert).publicKey)).toBe(true);
    expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(certificate.subject).toBe("O=dev\nO=ops\nCN=jane");
    expect(certificate.subjectAltName).toBe("DNS:a.example, IP Address:10.0.0.1, email:j@a.example");
    expect([certificate.ca, certificate.keyUsage]).toEqual([false, ["1.3.6.1.5.5.7.3.2"]]);
    // The authority itself ends before the 48 hours do.
    expect(Date.parse(certificate.validTo)).toBe(nowMs + 24 * hourMs);
  });

  it.each(["pkcs1", "pkcs8"] as const)("signs with an RSA key in %s form", async (type) => {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
    const key = privateKey.export({ type, format: "pem" }).toString();
    const { cert } = await createAuthority({ commonName: "kubernetes", validDays: 1, nowMs });
    const { request } = await createSigningRequest({ commonName: "jane" });
    const signed = await signCertificateRequest({ cert, key }, request, {
      usages: [],
      nowMs,
      notBeforeMs: nowMs,
      notAfterMs: nowMs + hourMs,
    });
    expect(new X509Certificate(signed).verify(createPublicKey(privateKey))).toBe(true);
  });

  it("refuses what it cannot read, a usage that it does not know, and to sign for a dead authority", async () => {
    const authority = await createAuthority({ commonName: "kubernetes", validDays: 1, nowMs });
    const { request } = await createSigningRequest({ commonName: "jane" });
    const terms = { usages: ["client auth"], nowMs, notBeforeMs: nowMs, notAfterMs: nowMs + hourMs };
    await expect(signCertificateRequest(authority, authority.cert, terms)).rejects.toThrow("PEM block type must be CERTIFICATE REQUEST");
    await expect(signCertificateRequest(authority, request, { ...terms, usages: ["magic"] })).rejects.toThrow(
      'unrecognized usage values: ["magic"]',
    );
    await expect(signCertificateRequest(authority, request, { ...terms, nowMs: nowMs + 25 * hourMs })).rejects.toThrow(
      "expired in the past",
    );
  });
});
