// Signs and verifies JSON Web Tokens synchronously. jose is asynchronous, but the requests of a stream must be authenticated in order, and
// awaiting a signature check costs more than the check itself. Callers check the claims, expiry included.
// J1. The caller chooses the algorithm. A token whose header names another one is rejected.
// Source: RFC 7515, RFC 7518 §3.

import {
  constants,
  createHash,
  createHmac,
  createPublicKey,
  createSecretKey,
  type KeyObject,
  sign,
  timingSafeEqual,
  verify,
} from "node:crypto";
import { attempt } from "@lenj/base";

export type JWTAlgorithm = `${"RS" | "PS" | "ES" | "HS"}${256 | 384 | 512}` | "EdDSA";
export type JWTClaims = Readonly<Record<string, unknown>>;

export interface JWTKey {
  readonly algorithm: JWTAlgorithm;
  readonly key: KeyObject;
  /** Sent as `kid` in the header. */
  readonly id?: string;
}

/** A service account key as Kubernetes uses it: ES256 or RS256, identified by the SHA-256 hash of the public key. */
export function serviceAccountKey(key: KeyObject): Required<JWTKey> {
  const der = (key.type === "private" ? createPublicKey(key) : key).export({ type: "spki", format: "der" });
  return { algorithm: key.asymmetricKeyType === "ec" ? "ES256" : "RS256", key, id: createHash("sha256").update(der).digest("base64url") };
}

/** An HS256 key, the only kind that a browser has (jwt.web.ts). */
export const sharedKey = (secret: string): JWTKey => ({ algorithm: "HS256", key: createSecretKey(secret, "utf8") });

/** `header` holds additional header parameters, such as `typ`. */
export function signJWT(key: JWTKey, claims: object, header: object = {}): string {
  const signed = `${encode({ alg: key.algorithm, kid: key.id, ...header })}.${encode(claims)}`;
  return `${signed}.${createSignature(key, Buffer.from(signed)).toString("base64url")}`;
}

/** The claims of a token that one of `keys` signed, otherwise undefined. If the header names one of the keys, only that key is tried. */
export function verifyJWT(keys: readonly JWTKey[], token: string): JWTClaims | undefined {
  const [head = "", body = "", signature = "", ...rest] = token.split(".");
  const header = signature === "" || rest.length > 0 ? undefined : decode(head);
  if (header === undefined) return undefined;
  const named = keys.find(({ id }) => id !== undefined && id === header["kid"]);
  const isSignedBy = (key: JWTKey): boolean =>
    key.algorithm === header["alg"] && isSignature(key, Buffer.from(`${head}.${body}`), Buffer.from(signature, "base64url"));
  return (named === undefined ? keys : [named]).some(isSignedBy) ? decode(body) : undefined;
}

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

function decode(part: string): JWTClaims | undefined {
  // Not JSON, so not a token.
  return attempt(() => {
    const value: unknown = JSON.parse(Buffer.from(part, "base64url").toString());
    return typeof value === "object" && value !== null ? (value as JWTClaims) : undefined;
  });
}

const hashOf = ({ algorithm }: JWTKey): string | undefined => (algorithm === "EdDSA" ? undefined : `sha${algorithm.slice(2)}`);

function keyOptions({ algorithm, key }: JWTKey): { key: KeyObject; padding?: number; saltLength?: number; dsaEncoding?: "ieee-p1363" } {
  if (algorithm.startsWith("PS")) return { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  return algorithm.startsWith("ES") ? { key, dsaEncoding: "ieee-p1363" } : { key };
}

function createSignature(key: JWTKey, data: Buffer): Buffer {
  if (!key.algorithm.startsWith("HS")) return sign(hashOf(key), data, keyOptions(key));
  const hash = `sha${key.algorithm.slice(2)}`;
  return createHmac(hash, key.key).update(data).digest();
}

function isSignature(key: JWTKey, data: Buffer, signature: Buffer): boolean {
  if (key.algorithm.startsWith("HS")) {
    const expected = createSignature(key, data);
    return signature.length === expected.length && timingSafeEqual(signature, expected);
  }
  // Node.js throws for an ECDSA signature of the wrong length.
  return attempt(() => verify(hashOf(key), data, keyOptions(key), signature)) ?? false;
}
