// Requests and limits of a pod as a whole. Source: kubernetes pkg/apis/core/validation (validatePodResources).
import { type FieldError, type FieldPath, forbidden, invalid, isGivenEmpty, notSupported } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { type Amounts, parseAmounts, pickAmounts } from "../resources/amounts.js";
import { containersNeed, isPodLevelResource } from "../resources/pod-amounts.js";
import { validateResourceRequirements } from "../resources/requirements.js";
import { isHugePages, validateResourceName } from "../resources/resource-names.js";

export function validatePodResources(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const { resources } = spec;
  if (resources === undefined) return [];
  const at = path.child("resources");
  if (spec.os?.name === "windows") return [forbidden(at, "may not be set for a windows pod")];
  return [
    ...(resources.claims === undefined && !isGivenEmpty(resources, "claims")
      ? []
      : [forbidden(at.child("claims"), "claims may not be set for Resources at pod-level")]),
    ...validateResourceRequirements(resources, at, new Set(spec.resourceClaims?.map(({ name }) => name)), validatePodResourceName),
    ...validateRoomForContainers(spec, at),
  ];
}

function validatePodResourceName(name: string, path: FieldPath): FieldError[] {
  const errors = validateResourceName(name, path);
  return errors.length > 0 || isPodLevelResource(name) ? errors : [notSupported(path, name, ["cpu", "hugepages-", "memory"])];
}

function validateRoomForContainers(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const tooLittle = (which: "requests" | "limits", needed: Amounts): FieldError[] =>
    exceeding(needed, parseAmounts(spec.resources?.[which])).map(({ name, amount, bound }) =>
      invalid(path.child(which).key(name), bound, `must be greater than or equal to aggregate container ${which} of ${amount}`),
    );
  const limits = parseAmounts(spec.resources?.limits);
  return [
    ...tooLittle("requests", containersNeed(spec, "requests")),
    // Other limits may add up to more than the pod has.
    ...tooLittle("limits", pickAmounts(containersNeed(spec, "limits"), isHugePages)),
    ...(spec.containers ?? []).flatMap(({ resources }, position) =>
      exceeding(parseAmounts(resources?.limits), limits).map(({ name, amount, bound }) =>
        invalid(
          path.child("containers").index(position).key(name).child("limits"),
          amount,
          `must be less than or equal to pod limits of ${bound}`,
        ),
      ),
    ),
  ];
}

function exceeding(amounts: Amounts, bounds: Amounts): { name: string; amount: string; bound: string }[] {
  return [...amounts].flatMap(([name, amount]) => {
    const bound = bounds.get(name);
    return bound === undefined || amount.compare(bound) <= 0 ? [] : [{ name, amount: amount.toString(), bound: bound.toString() }];
  });
}
