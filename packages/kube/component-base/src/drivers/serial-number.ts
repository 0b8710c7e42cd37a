import { randomBytes } from "node:crypto";

/** Of a certificate, in hexadecimal: 127 bits that nobody can guess, positive and never zero. */
export function createSerialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x01;
  return bytes.toString("hex");
}
