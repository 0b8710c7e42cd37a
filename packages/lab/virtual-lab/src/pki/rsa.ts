// RSA with SHA-256, the same in every JavaScript engine. Its keys follow from a seed, so they protect nothing. Source: RFC 8017, RFC 5208.
import { type Clock, delay, type Random } from "@lenj/base";
import { encodeHex } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { bitString, encode, formatPEM, fromHex, integer, objectID, parsePEM, select, sequence, toBigInt, toBytes } from "./der.js";

const exponent = 65537n;
const rsaEncryption = sequence(objectID("2a864886f70d010101"), encode(5));
export const sha256WithRSA = sequence(objectID("2a864886f70d01010b"), encode(5));
/** The DigestInfo that precedes a SHA-256 hash. */
const digestPrefix = "3031300d060960864801650304020105000420";
const trialDivisorMax = 5_000n;

function power(base: bigint, times: bigint, modulus: bigint): bigint {
  let result = 1n;
  for (const bit of times.toString(2)) result = (result * result * (bit === "1" ? base : 1n)) % modulus;
  return result;
}

function inverse(value: bigint, modulus: bigint): bigint {
  let [a, b, x, y] = [value, modulus, 1n, 0n];
  while (b > 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
  return (x + modulus) % modulus;
}

/** Fermat's test is enough for random candidates. Each is an event of its own, so that the search does not block the simulation. */
async function generatePrime(bits: number, random: Random, clock: Clock): Promise<bigint> {
  for (;;) {
    const candidate = BigInt.asUintN(bits, toBigInt(random.bytes(Math.ceil(bits / 8)))) | (3n << BigInt(bits - 2)) | 1n;
    let divisor = 3n;
    while (divisor < trialDivisorMax && candidate % divisor > 0n) divisor += 2n;
    if (divisor < trialDivisorMax || candidate % exponent === 1n) continue;
    await delay(clock, 0);
    if ([2n, 3n].every((base) => power(base, candidate - 1n, candidate) === 1n)) return candidate;
  }
}

/** In PEM, as PKCS #8. */
export async function generateKey(bits: number, random: Random, clock: Clock): Promise<string> {
  if (!Number.isInteger(bits) || bits < 512 || bits > 4096) throw new Error("the key must be RSA, with 512 to 4096 bits");
  const p = await generatePrime(bits - (bits >> 1), random, clock);
  const q = await generatePrime(bits >> 1, random, clock);
  const d = inverse(exponent, (p - 1n) * (q - 1n));
  const numbers = [0n, p * q, exponent, d, p, q, d % (p - 1n), d % (q - 1n), inverse(q, p)];
  return formatPEM("PRIVATE KEY", sequence(integer(0n), rsaEncryption, encode(4, sequence(...numbers.map(integer)))));
}

const numberOf = (key: string, index: number): bigint => toBigInt(select(parsePEM("PRIVATE KEY", key), 0, 2, 0, index).body);

/** As SubjectPublicKeyInfo. */
export const publicKeyOf = (key: string): Uint8Array =>
  sequence(rsaEncryption, bitString(sequence(integer(numberOf(key, 1)), integer(numberOf(key, 2)))));

function pad(data: Uint8Array, modulus: bigint): Uint8Array {
  const digest = `00${digestPrefix}${encodeHex(createHash("sha256").update(data).digest())}`;
  return fromHex(`0001${digest.padStart(2 * toBytes(modulus).length - 4, "f")}`);
}

/** `data` with the algorithm and its signature, as in a certificate or a request. */
export function sign(data: Uint8Array, key: string): Uint8Array {
  const modulus = numberOf(key, 1);
  const padded = pad(data, modulus);
  return sequence(data, sha256WithRSA, bitString(toBytes(power(toBigInt(padded), numberOf(key, 3), modulus), padded.length)));
}

export function verify(signed: Uint8Array, publicKey: Uint8Array): boolean {
  if (encodeHex(select(signed, 0, 1).raw) !== encodeHex(sha256WithRSA)) throw new Error("a virtual lab supports only RSA with SHA-256");
  const numbers = select(publicKey, 0, 1).body.subarray(1);
  const [modulus, times] = [toBigInt(select(numbers, 0, 0).body), toBigInt(select(numbers, 0, 1).body)];
  return power(toBigInt(select(signed, 0, 2).body), times, modulus) === toBigInt(pad(select(signed, 0, 0).raw, modulus));
}
