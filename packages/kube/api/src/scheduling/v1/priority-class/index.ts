import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  forbidden,
  name,
  validateImmutable,
} from "@lenj/apimachinery";
import type { schedulingv1 } from "@lenj/proto/k8s";
import { validatePreemptionPolicy } from "../../../core/v1/pod-spec/validation.js";

const gvk = { group: "scheduling.k8s.io", version: "v1", kind: "PriorityClass" } as const;

const userPriorityMax = 1_000_000_000;
const systemPriorities: Readonly<Record<string, number>> = {
  "system-cluster-critical": 2_000_000_000,
  "system-node-critical": 2_000_001_000,
};

export const priorityClass = defineResource<schedulingv1.PriorityClass>({
  gvk,
  plural: "priorityclasses",
  scope: "Cluster",
  storageVersionHash: "1QwjyaZjj3Y=",
  shortNames: ["pc"],
  refusesDeletion: (className) =>
    Object.hasOwn(systemPriorities, className) ? "this is a system priority class and cannot be deleted" : undefined,
  hasGeneration: true,
  generationChanges: () => false,
  defaults: (object) => void (object.preemptionPolicy ??= "PreemptLowerPriority"),
  strategy: {
    validateCreate: validate,
    validateUpdate: (object, old) => [
      ...validate({ ...object, globalDefault: false, preemptionPolicy: old.preemptionPolicy }),
      ...((object.value ?? 0) === (old.value ?? 0) ? [] : [forbidden("value", "may not be changed in an update.")]),
      ...validateImmutable(object.preemptionPolicy, old.preemptionPolicy, FieldPath.of("preemptionPolicy")),
    ],
  },
  table: defineTable<schedulingv1.PriorityClass>([
    name,
    [column("Value", { type: "integer" }), ({ value }) => value ?? 0],
    [column("Global-Default", { type: "boolean" }), ({ globalDefault }) => globalDefault ?? false],
    age,
    [column("PreemptionPolicy"), ({ preemptionPolicy }) => preemptionPolicy ?? ""],
  ]),
});

function validate({ metadata, value = 0, globalDefault, preemptionPolicy }: schedulingv1.PriorityClass): FieldError[] {
  const errors = validatePreemptionPolicy(preemptionPolicy, FieldPath.of("preemptionPolicy"));
  const className = metadata?.name ?? "";
  const reserved = "priority class names with 'system-' prefix are reserved for system use only";
  if (className.startsWith("system-")) {
    const fixed = systemPriorities[className];
    const refuse = (why: string): void => void errors.push(forbidden("metadata.name", `${reserved}. error: ${why}`));
    if (fixed === undefined) refuse(`${className} is not a known system priority class`);
    else if (fixed !== value) refuse(`value of ${className} PriorityClass must be ${fixed}`);
    else if (globalDefault) refuse(`globalDefault of ${className} PriorityClass must be false`);
  } else if (value > userPriorityMax)
    errors.push(forbidden("value", `maximum allowed value of a user defined priority is ${userPriorityMax}`));
  return errors;
}
