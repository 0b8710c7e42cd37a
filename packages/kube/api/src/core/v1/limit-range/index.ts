import { defaultTable, defineResource, generateUID } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { setLimitRangeDefaults } from "./defaults.js";
import { validateLimitRange } from "./validation.js";

export const limitRange = defineResource<corev1.LimitRange>({
  gvk: { group: "", version: "v1", kind: "LimitRange" },
  plural: "limitranges",
  shortNames: ["limits"],
  scope: "Namespaced",
  storageVersionHash: "EBKMFVe6cwo=",
  allowCreateOnUpdate: true,
  defaults: setLimitRangeDefaults,
  strategy: {
    prepareForCreate: (object, { random }) => void ((object.metadata ??= {}).name ||= generateUID(random)),
    validateCreate: validateLimitRange,
    validateUpdate: (object) => validateLimitRange(object),
  },
  table: defaultTable,
});
