import { randomBytes, randomInt } from "node:crypto";
import type { Random } from "../random/random.js";

/** Asked for at once, since each question costs more than its bytes. */
const reserveBytes = 4_096;

/** The machine's entropy. */
export class SystemRandom implements Random {
  #reserve = Buffer.alloc(0);

  next(): number {
    return randomInt(0, 2 ** 47) / 2 ** 47;
  }

  below(limit: number): number {
    return randomInt(limit);
  }

  bytes(count: number): Uint8Array {
    if (count > reserveBytes) return randomBytes(count);
    if (count > this.#reserve.length) this.#reserve = randomBytes(reserveBytes);
    const taken = Uint8Array.from(this.#reserve.subarray(0, count));
    this.#reserve = this.#reserve.subarray(count);
    return taken;
  }
}
