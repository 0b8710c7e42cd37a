// The token of a Secret of type kubernetes.io/service-account-token: a JWT without expiry.
// Source: pkg/serviceaccount/legacy.go.
import { createPrivateKey } from "node:crypto";
import { type JWTKey, serviceAccountKey, signJWT } from "@lenj/component-base/jwt";

export interface LegacyTokenSubject {
  readonly namespace: string;
  readonly serviceAccountName: string;
  readonly serviceAccountUID: string;
  readonly secretName: string;
}

/** Signs with RS256 or ES256, as the key is. */
export class LegacyTokenSigner {
  readonly #key: JWTKey;

  constructor(privateKeyPEM: string) {
    this.#key = serviceAccountKey(createPrivateKey(privateKeyPEM));
  }

  sign(subject: LegacyTokenSubject): string {
    return signJWT(this.#key, {
      iss: "kubernetes/serviceaccount",
      "kubernetes.io/serviceaccount/namespace": subject.namespace,
      "kubernetes.io/serviceaccount/secret.name": subject.secretName,
      "kubernetes.io/serviceaccount/service-account.name": subject.serviceAccountName,
      "kubernetes.io/serviceaccount/service-account.uid": subject.serviceAccountUID,
      sub: `system:serviceaccount:${subject.namespace}:${subject.serviceAccountName}`,
    });
  }
}
