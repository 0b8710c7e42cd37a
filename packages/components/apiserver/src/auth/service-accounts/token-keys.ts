// The keys and claims of service account tokens.
// Source: pkg/serviceaccount (jwt.go, openidmetadata.go).
import { createPrivateKey, createPublicKey } from "node:crypto";
import { type JWTKey, serviceAccountKey } from "@lenj/component-base/jwt";

export interface TokenKeys {
  /** Undefined: the server issues no tokens. */
  readonly signing: JWTKey | undefined;
  readonly verifying: readonly JWTKey[];
}

export interface TokenSettings {
  /** New tokens name the first issuer. Tokens of all issuers are accepted. */
  readonly issuers: readonly [string, ...string[]];
  readonly audiences: readonly string[];
  /** A longer request is shortened. Default: no limit. */
  readonly secondsMax?: number | undefined;
  /** Whether a pod's default token outlives the time that it was requested for. Default: true. */
  readonly isExtending?: boolean;
  /** False: a request with the UID of another account only gets a warning. */
  readonly checksUID?: boolean;
}

export interface Claims {
  readonly iss?: string;
  readonly sub?: string;
  readonly aud?: readonly string[] | string;
  readonly exp?: number;
  readonly nbf?: number;
  readonly jti?: string;
  readonly "kubernetes.io"?: {
    readonly namespace?: string;
    readonly warnafter?: number;
    readonly serviceaccount?: { readonly name?: string; readonly uid?: string };
    readonly pod?: { readonly name?: string; readonly uid?: string };
    readonly secret?: { readonly name?: string; readonly uid?: string };
    readonly node?: { readonly name?: string; readonly uid?: string };
  };
  readonly [legacy: `kubernetes.io/serviceaccount/${string}`]: string | undefined;
}

export function readTokenKeys(signingPEM: string | undefined, verifyingPEMs: readonly string[]): TokenKeys {
  const pems = signingPEM === undefined ? verifyingPEMs : [signingPEM, ...verifyingPEMs];
  const byID = new Map(pems.map((pem) => serviceAccountKey(createPublicKey(pem))).map((key) => [key.id, key]));
  return { signing: signingPEM === undefined ? undefined : serviceAccountKey(createPrivateKey(signingPEM)), verifying: [...byID.values()] };
}

/** The key set for /openid/v1/jwks. */
export function formatJWKS({ verifying }: TokenKeys): string {
  const keys = verifying.map(({ id, algorithm, key }) => ({ use: "sig", kid: id, alg: algorithm, ...key.export({ format: "jwk" }) }));
  return JSON.stringify({ keys });
}
