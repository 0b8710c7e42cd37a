// Checks a password against a hash of an htpasswd file. Source: Apache HTTP Server, Password Formats.
import { createHash, timingSafeEqual } from "node:crypto";
import { type BasicAuth, parseCredentials } from "../core/access.js";

/** htpasswd takes no longer ones. Hashing time grows with the length. */
const passwordBytesMax = 255;

export async function isAuthenticated({ users }: BasicAuth, authorization: string | undefined): Promise<boolean> {
  const { user, password } = parseCredentials(authorization) ?? {};
  const hash = user === undefined ? undefined : users.get(user);
  if (hash === undefined || password === undefined || password.length > passwordBytesMax) return false;
  // htpasswd writes $2y$, which is the same algorithm as $2b$.
  if (/^\$2[aby]\$/.test(hash)) return (await import("bcrypt")).default.compare(password, hash.replace("$2y$", "$2b$"));
  const expected = hashLike(hash, password);
  return expected !== undefined && timingSafeEqual(digest("sha256", expected), digest("sha256", hash));
}

function hashLike(hash: string, password: Buffer): string | undefined {
  if (hash.startsWith("{SHA}")) return `{SHA}${digest("sha1", password).toString("base64")}`;
  if (hash.startsWith("{PLAIN}")) return `{PLAIN}${password.toString()}`;
  const [, magic, salt] = /^(\$(?:apr1|1)\$)([^$]{0,8})/.exec(hash) ?? [];
  return magic === undefined || salt === undefined ? undefined : md5Crypt(password, magic, salt);
}

const digest = (algorithm: string, ...parts: (string | Buffer)[]): Buffer =>
  parts.reduce((hash, part) => hash.update(part), createHash(algorithm)).digest();

const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/** The bytes of the result in the order in which they are encoded. */
const groups = [[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11]];

function md5Crypt(password: Buffer, magic: string, salt: string): string {
  const parts = [password, magic, salt, Buffer.alloc(password.length, digest("md5", password, salt, password))];
  for (let bits = password.length; bits > 0; bits >>= 1) parts.push(bits & 1 ? Buffer.of(0) : password.subarray(0, 1));
  let sum = digest("md5", ...parts);
  for (let round = 0; round < 1_000; round++)
    sum = digest("md5", round % 2 ? password : sum, round % 3 ? salt : "", round % 7 ? password : "", round % 2 ? sum : password);
  const encoded = groups.flatMap((group) => {
    const value = group.reduce((total, position) => (total << 8) | sum.readUInt8(position), 0);
    return Array.from({ length: group.length + 1 }, (_, digit) => alphabet[(value >> (6 * digit)) & 63]);
  });
  return `${magic}${salt}$${encoded.join("")}`;
}
