// Whole numbers of 64 bits. An int is a bigint, a double a number, and an unsigned int has a class of its own.
import { CelError } from "./errors.js";

export class UInt {
  constructor(readonly value: bigint) {}
}

export const uint64 = (value: bigint): UInt => new UInt(value);

const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;
const uint64Max = 2n ** 64n - 1n;

export const isInt64 = (value: bigint): boolean => value >= int64Min && value <= int64Max;

export function checkedInt(value: bigint): bigint {
  if (value < int64Min || value > int64Max) throw new CelError("integer overflow");
  return value;
}

export function checkedUInt(value: bigint): UInt {
  if (value < 0n || value > uint64Max) throw new CelError("unsigned integer overflow");
  return new UInt(value);
}

export function doubleToInt(value: number): bigint {
  // The bounds themselves are refused: a double cannot tell them from their neighbours.
  if (!Number.isFinite(value) || value <= -(2 ** 63) || value >= 2 ** 63) throw new CelError("integer overflow");
  return BigInt(Math.trunc(value));
}

export function doubleToUInt(value: number): UInt {
  if (!Number.isFinite(value) || value < 0 || value >= 2 ** 64) throw new CelError("unsigned integer overflow");
  return new UInt(BigInt(Math.trunc(value)));
}
