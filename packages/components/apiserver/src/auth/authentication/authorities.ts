// Which CA bundle a client certificate belongs to. TLS accepts both the clients' and the front proxies', and a bundle can change while a
// connection lasts, so each request is checked against the current one.
import { X509Certificate } from "node:crypto";
import { getOrInsert } from "@lenj/base";
import type { ClientCertificate } from "../ports.js";

export class Authorities {
  readonly #roots: readonly X509Certificate[];
  readonly #known = new WeakMap<ClientCertificate, boolean>();

  /** Throws Error if `pem` has no certificate. */
  constructor(readonly pem: string) {
    this.#roots = (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((text) => new X509Certificate(text));
    if (this.#roots.length === 0) throw new Error("the CA bundle has no certificate");
  }

  /** Only signatures are checked. */
  haveIssued(certificate: ClientCertificate): boolean {
    return getOrInsert(this.#known, certificate, () => {
      // Intermediates count only if TLS has checked their lifetimes and constraints.
      const issuers = certificate.verified ? (certificate.issuers ?? []) : [];
      let subject: X509Certificate | undefined;
      for (const raw of [certificate.raw, ...issuers]) {
        const link = new X509Certificate(raw);
        if (subject !== undefined && !(link.ca && isSignedBy(subject, link))) return false;
        if (this.#roots.some((root) => root.raw.equals(raw) || isSignedBy(link, root))) return true;
        subject = link;
      }
      return false;
    });
  }
}

const isSignedBy = (subject: X509Certificate, issuer: X509Certificate): boolean =>
  subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
