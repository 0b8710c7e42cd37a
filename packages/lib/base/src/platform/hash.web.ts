// The functions of hash.ts, for browsers, whose own hashes are asynchronous.
import { hmac } from "@noble/hashes/hmac.js";
import { sha1 } from "@noble/hashes/legacy.js";
import { sha256, sha512 } from "@noble/hashes/sha2.js";
import { encodeBase64, encodeBase64URL, encodeHex, encodeUTF8 } from "./bytes.web.js";
import type { DigestEncoding, Hash, HashAlgorithm } from "./hash.js";

interface HashState {
  update(data: Uint8Array): unknown;
  clone(): HashState;
  digest(): Uint8Array;
}

const algorithms = { sha1, sha256, sha512 };
const encoders = { hex: encodeHex, base64: encodeBase64, base64url: encodeBase64URL };

class WebHash implements Hash<Uint8Array> {
  constructor(readonly state: HashState) {}

  update(data: Uint8Array | string): this {
    this.state.update(typeof data === "string" ? encodeUTF8(data) : data);
    return this;
  }

  copy(): WebHash {
    return new WebHash(this.state.clone());
  }

  digest(): Uint8Array;
  digest(encoding: DigestEncoding): string;
  digest(encoding?: DigestEncoding): Uint8Array | string {
    return encoding === undefined ? this.state.digest() : encoders[encoding](this.state.digest());
  }
}

export const createHash = (algorithm: HashAlgorithm): Hash<Uint8Array> => new WebHash(algorithms[algorithm].create());

export const hmacSHA256 = (key: string, text: string): Uint8Array => hmac(sha256, encodeUTF8(key), encodeUTF8(text));
