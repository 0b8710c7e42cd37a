// The two forms of a private key in PEM. Java has no form that all of its clients read, so the form depends on where the key is written.
import { createPrivateKey, type KeyObject } from "node:crypto";

/** PKCS#8 (`PRIVATE KEY`), the only form that the JDK and grpc-java read. */
export function formatPrivateKey(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/** SEC 1 (`EC PRIVATE KEY`) for an elliptic key, because fabric8 takes every PKCS#8 key in a kubeconfig for RSA. */
export function formatKubeconfigKey(pem: string): string {
  const key = createPrivateKey(pem);
  return key.asymmetricKeyType === "ec" ? key.export({ type: "sec1", format: "pem" }).toString() : pem;
}
