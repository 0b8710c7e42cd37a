// Values that may be missing.
import { CelError } from "../errors.js";
import { UInt } from "../numbers.js";
import { global, member, type Overload } from "../overload.js";
import { DurationValue, ListValue, MapValue, OptionalValue, TimestampValue, type Value } from "../values.js";

function isZeroValue(value: Value): boolean {
  if (value instanceof UInt) return value.value === 0n;
  if (value instanceof DurationValue) return value.nanoseconds === 0n;
  if (value instanceof TimestampValue) return value.nanoseconds === -62_135_596_800_000_000_000n;
  if (value instanceof ListValue || value instanceof MapValue) return value.size === 0;
  return value instanceof Uint8Array ? value.length === 0 : !value;
}

export const optionalFunctions: readonly Overload[] = [
  global("optional.of", "optional_of", "V -> optional(V)", (value: Value) => new OptionalValue(value)),
  global("optional.ofNonZeroValue", "optional_ofNonZeroValue", "V -> optional(V)", (value: Value) =>
    isZeroValue(value) ? OptionalValue.none : new OptionalValue(value),
  ),
  global("optional.none", "optional_none", "-> optional(V)", () => OptionalValue.none),
  member("value", "optional_value", "optional(V) -> V", ({ value }: OptionalValue) => {
    if (value === undefined) throw new CelError("optional.none() dereference");
    return value;
  }),
  member("hasValue", "optional_hasValue", "optional(V) -> bool", ({ value }: OptionalValue) => value !== undefined),
  // Their second argument is looked at only when it is needed, which the planner sees to.
  member("or", "optional_or_optional", "optional(V), optional(V) -> optional(V)"),
  member("orValue", "optional_orValue_value", "optional(V), V -> V"),
];
