// Quantities and semantic versions.

import { quote } from "@lenj/base";
import { CelError, CelObject, global, isInt64, member, type Overload, quantityType, semverType, succeeds, type Value } from "@lenj/cel";
import { Quantity, QuantityError } from "../quantity/quantity.js";

export class QuantityValue extends CelObject {
  readonly type = quantityType;
  constructor(
    readonly quantity: Quantity,
    /** Upstream takes a quantity for an integer by how it is written: "1.5Gi" and "1000m" are none. */
    readonly isWrittenWhole = true,
  ) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof QuantityValue && other.quantity.equals(this.quantity);
  }
}

function quantityOf(text: string): QuantityValue {
  try {
    return new QuantityValue(Quantity.decode(text), isWrittenWhole(text));
  } catch (error) {
    if (error instanceof QuantityError) throw new CelError(error.message, { cause: error });
    throw error;
  }
}

/** Source: k8s.io/apimachinery pkg/api/resource ParseQuantity, which keeps all else as a decimal. */
function isWrittenWhole(text: string): boolean {
  const [, whole = "", fraction = "", suffix = ""] = /^[+-]?0*(\d*)\.?(\d*)(.*)$/.exec(text) ?? [];
  if (suffix.endsWith("i")) return fraction === "" && Math.max(whole.length, 1) + 3 * ("KMGTPE".indexOf(suffix.charAt(0)) + 1) <= 14;
  const exponent = suffix.length > 1 ? Number(suffix.slice(1)) : 3 * ("num kMGTPE".indexOf(suffix || " ") - 3);
  return exponent >= fraction.length && whole.length + fraction.length <= 18;
}

/** Undefined for values with a fraction and those beyond 64 bits. */
function wholeValue({ quantity: { unscaled, scale }, isWrittenWhole }: QuantityValue): bigint | undefined {
  if (!isWrittenWhole) return undefined;
  const value =
    scale >= 0 ? unscaled * 10n ** BigInt(scale) : unscaled % 10n ** BigInt(-scale) === 0n ? unscaled / 10n ** BigInt(-scale) : undefined;
  return value !== undefined && isInt64(value) ? value : undefined;
}

const compare = (a: QuantityValue, b: QuantityValue): number => a.quantity.compare(b.quantity);

function combined(operation: "add" | "subtract"): (a: QuantityValue, b: QuantityValue | bigint) => QuantityValue {
  return (a, other) => {
    const b = typeof other === "bigint" ? new QuantityValue(Quantity.of(other, "DecimalExponent")) : other;
    // A zero leaves the other side as it was written.
    const isWhole = b.quantity.sign() === 0 ? a.isWrittenWhole : b.isWrittenWhole && (a.isWrittenWhole || a.quantity.sign() === 0);
    return new QuantityValue(a.quantity[operation](b.quantity), isWhole);
  };
}

const [sum, difference] = [combined("add"), combined("subtract")];

export class SemverValue extends CelObject {
  readonly type = semverType;
  constructor(
    readonly numbers: readonly [major: bigint, minor: bigint, patch: bigint],
    readonly preRelease: readonly string[],
  ) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof SemverValue && compareVersions(this, other) === 0;
  }
}

function compareVersions(a: SemverValue, b: SemverValue): number {
  for (const i of [0, 1, 2] as const) if (a.numbers[i] !== b.numbers[i]) return a.numbers[i] < b.numbers[i] ? -1 : 1;
  // A version before its release comes before it.
  if (a.preRelease.length === 0 || b.preRelease.length === 0) return Math.sign(b.preRelease.length - a.preRelease.length);
  for (let i = 0; i < Math.min(a.preRelease.length, b.preRelease.length); i++) {
    const order = comparePreRelease(a.preRelease[i] as string, b.preRelease[i] as string);
    if (order !== 0) return order;
  }
  return Math.sign(a.preRelease.length - b.preRelease.length);
}

const isNumeric = (text: string): boolean => /^\d+$/.test(text);

function comparePreRelease(a: string, b: string): number {
  if (a === b) return 0;
  if (isNumeric(a) !== isNumeric(b)) return isNumeric(a) ? -1 : 1;
  if (isNumeric(a)) return BigInt(a) < BigInt(b) ? -1 : 1;
  return a < b ? -1 : 1;
}

function unsigned(digits: string): bigint {
  const problem = digits === "" ? "invalid syntax" : BigInt(digits) >= 2n ** 64n && "value out of range";
  if (problem) throw new CelError(`strconv.ParseUint: parsing "${digits}": ${problem}`);
  return BigInt(digits);
}

const numberNames = ["Major", "Minor", "Patch"] as const;

function parseVersion(text: string): SemverValue {
  if (text === "") throw new CelError("Version string empty");
  const parts = text.split(".");
  if (parts.length < 3) throw new CelError("No Major.Minor.Patch elements found");
  const [major = "", minor = "", ...others] = parts;
  const tail = others.join(".");
  const [body = "", ...build] = tail.split("+");
  const dash = body.indexOf("-");
  const patch = dash < 0 ? body : body.slice(0, dash);
  const numbers = [major, minor, patch].map((part, i) => {
    const name = numberNames[i];
    if (/\D/.test(part)) throw new CelError(`Invalid character(s) found in ${name?.toLowerCase()} number ${quote(part)}`);
    if (part.length > 1 && part.startsWith("0")) throw new CelError(`${name} number must not contain leading zeroes ${quote(part)}`);
    return unsigned(part);
  });
  const preRelease = dash < 0 ? [] : body.slice(dash + 1).split(".");
  for (const part of preRelease) {
    if (part === "") throw new CelError("Prerelease is empty");
    if (!/^[0-9A-Za-z-]+$/.test(part)) throw new CelError(`Invalid character(s) found in prerelease ${quote(part)}`);
    if (isNumeric(part) && part.length > 1 && part.startsWith("0"))
      throw new CelError(`Numeric PreRelease version must not contain leading zeroes ${quote(part)}`);
    if (isNumeric(part)) unsigned(part);
  }
  for (const part of build.length === 0 ? [] : build.join("+").split(".")) {
    if (part === "") throw new CelError("Build meta data is empty");
    if (!/^[0-9A-Za-z-]+$/.test(part)) throw new CelError(`Invalid character(s) found in build meta data ${quote(part)}`);
  }
  return new SemverValue(numbers as [bigint, bigint, bigint], preRelease);
}

/** "v1.2" counts as "1.2.0" when that is asked for. */
function versionOf(text: string, isLenient = false): SemverValue {
  if (!isLenient) return parseVersion(text);
  const [major = "", minor, ...rest] = text.replace(/^v/, "").split(".");
  const parts = [major, ...(minor === undefined ? [] : [minor]), ...(rest.length === 0 ? [] : [rest.join(".")])];
  const trimmed = parts.map((part) => (part.length > 1 ? part.replace(/^0*(?!\d)/, "0").replace(/^0+(?=\d)/, "") : part));
  if (trimmed.length < 3 && /[+-]/.test(trimmed.at(-1) as string))
    throw new CelError("short version cannot contain PreRelease/Build meta data");
  while (trimmed.length < 3) trimmed.push("0");
  return parseVersion(trimmed.join("."));
}

export const quantityFunctions: readonly Overload[] = [
  global("quantity", "string_to_quantity", "string -> Quantity", quantityOf),
  global("isQuantity", "is_quantity_string", "string -> bool", (text: string) => succeeds(() => quantityOf(text))),
  global("sign", "quantity_sign", "Quantity -> int", ({ quantity }: QuantityValue) => BigInt(quantity.sign())),
  member(
    "isGreaterThan",
    "quantity_is_greater_than",
    "Quantity, Quantity -> bool",
    (a: QuantityValue, b: QuantityValue) => compare(a, b) > 0,
  ),
  member("isLessThan", "quantity_is_less_than", "Quantity, Quantity -> bool", (a: QuantityValue, b: QuantityValue) => compare(a, b) < 0),
  member("compareTo", "quantity_compare_to", "Quantity, Quantity -> int", (a: QuantityValue, b: QuantityValue) => BigInt(compare(a, b))),
  member("asApproximateFloat", "quantity_get_float", "Quantity -> double", ({ quantity }: QuantityValue) => quantity.toNumber()),
  member("asInteger", "quantity_get_int", "Quantity -> int", (value: QuantityValue) => {
    const whole = wholeValue(value);
    if (whole === undefined) throw new CelError("cannot convert value to integer");
    return whole;
  }),
  member("isInteger", "quantity_is_integer", "Quantity -> bool", (value: QuantityValue) => wholeValue(value) !== undefined),
  member("add", "quantity_add", "Quantity, Quantity -> Quantity", sum),
  member("add", "quantity_add_int", "Quantity, int -> Quantity", sum),
  member("sub", "quantity_sub", "Quantity, Quantity -> Quantity", difference),
  member("sub", "quantity_sub_int", "Quantity, int -> Quantity", difference),
  global("semver", "string_to_semver", "string -> Semver", (text: string) => versionOf(text)),
  global("semver", "string_bool_to_semver", "string, bool -> Semver", versionOf),
  global("isSemver", "is_semver_string", "string -> bool", (text: string) => succeeds(() => versionOf(text))),
  global("isSemver", "is_semver_string_bool", "string, bool -> bool", (text: string, isLenient: boolean) =>
    succeeds(() => versionOf(text, isLenient)),
  ),
  member(
    "isGreaterThan",
    "semver_is_greater_than",
    "Semver, Semver -> bool",
    (a: SemverValue, b: SemverValue) => compareVersions(a, b) > 0,
  ),
  member("isLessThan", "semver_is_less_than", "Semver, Semver -> bool", (a: SemverValue, b: SemverValue) => compareVersions(a, b) < 0),
  member("compareTo", "semver_compare_to", "Semver, Semver -> int", (a: SemverValue, b: SemverValue) => BigInt(compareVersions(a, b))),
  member("major", "semver_major", "Semver -> int", ({ numbers }: SemverValue) => BigInt.asIntN(64, numbers[0])),
  member("minor", "semver_minor", "Semver -> int", ({ numbers }: SemverValue) => BigInt.asIntN(64, numbers[1])),
  member("patch", "semver_patch", "Semver -> int", ({ numbers }: SemverValue) => BigInt.asIntN(64, numbers[2])),
];
