// Conditions in the form that all newer kinds share. Source: apimachinery pkg/apis/meta/v1/validation ValidateConditions.
import { duplicate, type FieldError, type FieldPath, invalid, isQualifiedName, notSupported, required, tooLong } from "@lenj/apimachinery";
import type { metav1 } from "@lenj/proto/k8s";
import { checkEach, checkRule } from "./checks.js";

const reasonBytesMax = 1_024;
const messageBytesMax = 32 * 1_024;
const reasonPattern = "[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?";
const reasonRule =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end " +
  `with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '${reasonPattern}')`;

export function checkConditions(conditions: readonly metav1.Condition[] | undefined, path: FieldPath): FieldError[] {
  return checkEach(conditions, path, (condition, at, position) => [
    ...(conditions?.findIndex(({ type }) => type === condition.type) === position ? [] : [duplicate(at.child("type"), condition.type)]),
    ...checkCondition(condition, at),
  ]);
}

function checkCondition(condition: metav1.Condition, path: FieldPath): FieldError[] {
  const { type = "", status = "", observedGeneration = 0, lastTransitionTime, reason = "", message = "" } = condition;
  const statuses = ["False", "True", "Unknown"];
  return [
    ...checkRule(type, path.child("type"), isQualifiedName),
    ...(statuses.includes(status) ? [] : [notSupported(path.child("status"), status, statuses)]),
    ...(observedGeneration < 0
      ? [invalid(path.child("observedGeneration"), observedGeneration, "must be greater than or equal to zero")]
      : []),
    ...(lastTransitionTime ? [] : [required(path.child("lastTransitionTime"))]),
    ...checkReason(reason, path.child("reason")),
    ...(message.length > messageBytesMax ? [tooLong(path.child("message"), messageBytesMax)] : []),
  ];
}

function checkReason(reason: string, path: FieldPath): FieldError[] {
  if (reason === "") return [required(path)];
  return [
    ...(new RegExp(`^${reasonPattern}$`).test(reason) ? [] : [invalid(path, reason, reasonRule)]),
    ...(reason.length > reasonBytesMax ? [tooLong(path, reasonBytesMax)] : []),
  ];
}
