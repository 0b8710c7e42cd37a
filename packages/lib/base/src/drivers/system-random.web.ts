import type { Random } from "../random/random.js";

/** The limit of one call of getRandomValues. */
const requestBytesMax = 65_536;

/** The browser's entropy. */
export class SystemRandom implements Random {
  next(): number {
    return this.bytes(6).reduce((fraction, byte) => (fraction + byte) / 256, 0);
  }

  below(limit: number): number {
    return Math.floor(this.next() * limit);
  }

  bytes(count: number): Uint8Array {
    const bytes = new Uint8Array(count);
    for (let at = 0; at < count; at += requestBytesMax) crypto.getRandomValues(bytes.subarray(at, at + requestBytesMax));
    return bytes;
  }
}
