// How much of a device's capacity one request may take. Source: pkg/apis/resource/validation.
import { duplicate, type FieldError, type FieldPath, forbidden, invalid, Quantity, required, tooMany } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { checkEach } from "../../../validation/checks.js";

const optionsMax = 10;

export function validateCapacity(
  { value, requestPolicy: policy }: resourcev1.DeviceCapacity,
  path: FieldPath,
  isShared: boolean,
): FieldError[] {
  const at = path.child("requestPolicy");
  if (policy === undefined) return [];
  if (!isShared) return [forbidden(at, "allowMultipleAllocations must be true")];
  const { default: usual, validValues = [], validRange } = policy;
  if (validValues.length > 0 && validRange !== undefined)
    return [forbidden(at, 'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time')];
  const kind = validValues.length > 0 ? "validValues" : validRange === undefined ? undefined : "validRange";
  if (kind === undefined) return [];
  if (usual === undefined) return [required(at.child("default"), `required when ${kind} is defined`)];
  const amounts = { usual: Quantity.parse(usual), most: Quantity.parse(value) };
  return validRange === undefined
    ? validateOptions(
        validValues.map((option) => Quantity.parse(option)),
        amounts,
        at.child(kind),
      )
    : validateRange(validRange, amounts, at.child(kind));
}

interface Amounts {
  /** What a request gets that says nothing. */
  readonly usual: Quantity;
  readonly most: Quantity;
}

function validateOptions(options: readonly Quantity[], { usual, most }: Amounts, path: FieldPath): FieldError[] {
  const errors = checkEach(options, path, (option, at, position) => {
    const before = options[position - 1];
    return before !== undefined && before.compare(option) > 0
      ? [invalid(at, String(option), "values must be sorted in ascending order")]
      : [];
  });
  if (options.length > optionsMax) errors.push(tooMany(path, options.length, optionsMax));
  else
    errors.push(
      ...checkEach(options, path, (option, at, position) => [
        ...(option.compare(most) > 0 ? [invalid(at, String(option), `option is larger than capacity value: ${most}`)] : []),
        ...(options.findIndex((other) => other.equals(option)) < position ? [duplicate(at, String(option.value()))] : []),
      ]),
    );
  if (!options.some((option) => option.equals(usual)))
    errors.push(invalid(path, String(usual), "default value is not valid according to the requestPolicy"));
  return errors;
}

function validateRange(range: resourcev1.CapacityRequestPolicyRange, { usual, most }: Amounts, path: FieldPath): FieldError[] {
  if (range.min === undefined) return [required(path.child("min"), "required when validRange is defined")];
  const low = Quantity.parse(range.min);
  const high = range.max === undefined ? undefined : Quantity.parse(range.max);
  const step = range.step === undefined ? undefined : Quantity.parse(range.step);
  const errors: FieldError[] = [];
  const check = (isWrong: boolean, field: string, value: Quantity, why: string): void => {
    if (isWrong) errors.push(invalid(path.child(field), String(value), why));
  };
  check(low.compare(most) > 0, "min", low, `min is larger than capacity value: ${most}`);
  check(usual.compare(low) < 0, "min", usual, `default is less than min: ${low}`);
  if (high !== undefined) {
    check(low.compare(high) > 0, "max", low, `min is larger than max: ${high}`);
    check(high.compare(most) > 0, "max", high, `max is larger than capacity value: ${most}`);
    check(usual.compare(high) > 0, "max", usual, `default is more than max: ${high}`);
  }
  if (step === undefined) return errors;
  if (step.sign() <= 0) return [...errors, invalid(path.child("step"), String(step), "must be greater than zero")];
  const next = low.add(step);
  check(next.compare(most) > 0, "step", step, `one step ${next} is larger than capacity value: ${most}`);
  for (const value of high === undefined ? [usual] : [usual, high])
    check(
      value.subtract(low).value() % step.value() !== 0,
      "step",
      value,
      `value is not a multiple of a given step (${step}) from (${low})`,
    );
  return errors;
}
