// Hash of a pod template, the suffix of ReplicaSet names. Source: pkg/controller ComputeHash (32-bit FNV-1a, safe encoded).
// The bytes hashed are ours (canonical JSON): the hash needs to be stable, not equal to another implementation's.
import { canonicalJSON, fnv1a } from "@lenj/base";

const SAFE_LETTERS = "bcdfghjklmnpqrstvwxz2456789";

export function templateHash(template: unknown, collisionCount = 0): string {
  let hash = fnv1a(canonicalJSON(template));
  if (collisionCount > 0) hash = fnv1a(String(collisionCount), hash);
  return safeEncode(hash);
}

/** A number in letters that make no words. Upstream: rand.SafeEncodeString. */
export function safeEncode(hash: number): string {
  return [...String(hash)].map((digit) => SAFE_LETTERS[digit.charCodeAt(0) % SAFE_LETTERS.length]).join("");
}

/** 32-bit FNV-1 of the text in UTF-8. */
export function fnv1(text: string): number {
  return new TextEncoder().encode(text).reduce((hash, byte) => Math.imul(hash, 0x01000193) ^ byte, 0x811c9dc5) >>> 0;
}
