// What a request gets for a stored value that cannot be decoded. Reporting it as absent would make the garbage collector delete its dependents.

import { newInternalError, type StatusError } from "@lenj/apimachinery";
import { messageOf } from "@lenj/base";
import { decodeLatin1 } from "@lenj/base/bytes";

export function describeUnreadable(value: Uint8Array, error: unknown): string {
  const [, key] = /^k8s:enc:(\w+:v\d+:[^:]+):/.exec(decodeLatin1(value.subarray(0, 256))) ?? [];
  if (key !== undefined) return `it is encrypted with ${key}, and the encryption configuration has no key that opens it`;
  return messageOf(error);
}

export const newUnreadable = (key: string, problem: string): StatusError =>
  newInternalError(`cannot read the stored object ${key}: ${problem}`);
