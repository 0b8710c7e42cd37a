import { createPrivateKey, X509Certificate } from "node:crypto";

/** Both are in PEM. */
export function keyPairWarnings(certificate: string, key: string): string[] {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key)) ? [] : ["tls: private key does not match public key"];
  } catch {
    return ["tls: failed to parse the certificate or the private key"];
  }
}
