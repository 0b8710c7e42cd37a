// The functions of jwt.ts that portable code loads, for HS256 only. The comparison is not in constant time: a page keeps no secret from its user.
import { decodeBase64, decodeUTF8, encodeBase64URL } from "@lenj/base/bytes";
import { hmacSHA256 } from "@lenj/base/hash";

interface SharedKey {
  readonly secret: string;
}

export const sharedKey = (secret: string): SharedKey => ({ secret });

const encode = (value: object): string => encodeBase64URL(JSON.stringify(value));
const header = encode({ alg: "HS256" });
const withSignature = ({ secret }: SharedKey, signed: string): string => `${signed}.${encodeBase64URL(hmacSHA256(secret, signed))}`;

export const signJWT = (key: SharedKey, claims: object): string => withSignature(key, `${header}.${encode(claims)}`);

export function verifyJWT(keys: readonly SharedKey[], token: string): unknown {
  const [, body = ""] = token.split(".");
  return keys.some((key) => withSignature(key, `${header}.${body}`) === token) ? JSON.parse(decodeUTF8(decodeBase64(body))) : undefined;
}
