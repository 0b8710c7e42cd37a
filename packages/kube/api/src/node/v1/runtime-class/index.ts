import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  isDNS1123Label,
  name,
  validateImmutable,
  validateLabels,
} from "@lenj/apimachinery";
import type { nodev1 } from "@lenj/proto/k8s";
import { labelWarnings } from "../../../core/v1/node/deprecated-labels.js";
import { validateTolerations } from "../../../core/v1/pod-spec/scheduling-validation.js";
import { validateResourceRequirements } from "../../../core/v1/resources/requirements.js";
import { checkRequiredRule, checkUnique } from "../../../validation/checks.js";
import { alwaysWarnings } from "../../../validation/warnings.js";

const gvk = { group: "node.k8s.io", version: "v1", kind: "RuntimeClass" } as const;

export const runtimeClass = defineResource<nodev1.RuntimeClass>({
  gvk,
  plural: "runtimeclasses",
  scope: "Cluster",
  storageVersionHash: "WQTu1GL3T2Q=",
  allowUnconditionalUpdate: false,
  allowCreateOnUpdate: true,
  strategy: {
    validateCreate: validate,
    validateUpdate: (object, old) => [...validate(object), ...validateImmutable(object.handler, old.handler, FieldPath.of("handler"))],
    ...alwaysWarnings(({ scheduling }: nodev1.RuntimeClass) =>
      Object.keys(scheduling?.nodeSelector ?? {}).flatMap((label) => labelWarnings(label, FieldPath.of("scheduling", "nodeSelector"))),
    ),
  },
  table: defineTable<nodev1.RuntimeClass>([name, [column("Handler"), ({ handler }) => handler ?? ""], age]),
});

function validate({ handler, overhead, scheduling }: nodev1.RuntimeClass): FieldError[] {
  return [
    ...checkRequiredRule(handler, FieldPath.of("handler"), isDNS1123Label),
    ...(overhead?.podFixed === undefined
      ? []
      : validateResourceRequirements({ limits: overhead.podFixed }, FieldPath.of("overhead"), new Set())),
    ...validateLabels(scheduling?.nodeSelector, FieldPath.of("scheduling", "nodeSelector")),
    ...validateTolerations(scheduling?.tolerations, FieldPath.of("scheduling", "tolerations")),
    ...checkUnique(
      scheduling?.tolerations?.map(({ key, operator, value, effect }) => JSON.stringify({ key, operator, value, effect })),
      FieldPath.of("scheduling", "tolerations"),
    ),
  ];
}
