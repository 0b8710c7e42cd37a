// Synchronous hashes on Node.js. hash.web.ts gives the same results in browsers.
import { createHmac, createHash as createNodeHash } from "node:crypto";
import type { Bytes } from "./bytes.js";

export type HashAlgorithm = "sha1" | "sha256" | "sha512";
export type DigestEncoding = "hex" | "base64" | "base64url";

export interface Hash<Digest = Bytes> {
  /** Text is hashed as UTF-8. */
  update(data: Uint8Array | string): Hash<Digest>;
  copy(): Hash<Digest>;
  digest(): Digest;
  digest(encoding: DigestEncoding): string;
}

export const createHash = (algorithm: HashAlgorithm): Hash => createNodeHash(algorithm);

export const hmacSHA256 = (key: string, text: string): Uint8Array => createHmac("sha256", key).update(text).digest();
