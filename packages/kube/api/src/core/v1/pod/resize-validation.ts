// What the resize subresource may change in a pod. Source: kubernetes pkg/apis/core/validation (ValidatePodResize).
import { type FieldError, FieldPath, forbidden, invalid, Quantity, semanticEqual, sparingStored } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { mirrorAnnotation } from "../pod-spec/annotation-validation.js";
import { podQOSClass } from "./qos.js";
import { validatePodAsStored } from "./validation.js";

const specPath = FieldPath.of("spec");
const emptySpec: corev1.PodSpec = { containers: [] };

const hasOwnResources = ({ resources }: corev1.PodSpec): boolean =>
  Object.keys({ ...resources?.requests, ...resources?.limits }).length > 0;

export function validateResize(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const errors = sparingStored(validatePodAsStored(pod));
  if (old.metadata?.annotations?.[mirrorAnnotation] !== undefined) return [forbidden("", "static pods cannot be resized")];
  const spec = pod.spec ?? emptySpec;
  const oldSpec = old.spec ?? emptySpec;
  if (oldSpec.os?.name === "windows") return [forbidden("", "windows pods cannot be resized")];
  if (!hasFeature("InPlacePodLevelResourcesVerticalScaling") && [spec, oldSpec].some(hasOwnResources))
    return [forbidden("", "pods with pod-level resources cannot be resized")];
  const moved = validateSameContainers(spec, oldSpec);
  if (moved.length > 0) return moved;
  if (podQOSClass(spec) !== (old.status?.qosClass ?? podQOSClass(oldSpec)))
    errors.push(invalid(specPath, podQOSClass(spec), "Pod QOS Class may not change as a result of resizing"));
  errors.push(...validateNewAmounts(spec, oldSpec, specPath.child("resources"), true));
  for (const field of ["initContainers", "containers"] as const) {
    for (const [position, container] of (spec[field] ?? []).entries()) {
      const [before, at] = [oldSpec[field]?.[position], specPath.child(field).index(position).child("resources")];
      const isFixed =
        field === "initContainers" && container.restartPolicy !== "Always" && !hasFeature("InPlacePodVerticalScalingInitContainers");
      if (!isFixed) errors.push(...validateNewAmounts(container, before, at), ...validateMemoryLimit(container, before, at));
      else if (!semanticEqual(container, before))
        errors.push(forbidden(specPath, "resources for non-sidecar init containers are immutable"));
    }
  }
  return errors;
}

function validateMemoryLimit({ resources, resizePolicy }: corev1.Container, old: Sized | undefined, path: FieldPath): FieldError[] {
  const [limit, before] = [resources?.limits?.["memory"], old?.resources?.limits?.["memory"]];
  const restarts = resizePolicy?.some(
    ({ resourceName, restartPolicy }) => resourceName === "memory" && restartPolicy === "RestartContainer",
  );
  if (hasFeature("memoryLimitsMayShrink") || restarts || limit === undefined) return [];
  if (before !== undefined && Quantity.parse(limit).compare(Quantity.parse(before)) >= 0) return [];
  const change = before === undefined ? "added" : "decreased";
  return [forbidden(path.child("limits").key("memory"), `memory limits cannot be ${change} unless resizePolicy is RestartContainer`)];
}

function validateSameContainers(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  return (["containers", "initContainers"] as const).flatMap((field) => {
    const [now, before, at] = [spec[field] ?? [], old[field] ?? [], specPath.child(field)];
    if (now.length !== before.length) return [forbidden(at, `${field} may not be added or removed on resize`)];
    return now.flatMap(({ name }, position) =>
      name === before[position]?.name
        ? []
        : forbidden(at.index(position).child("name"), `${field} may not be renamed or reordered on resize`),
    );
  });
}

type Sized = Pick<corev1.Container, "resources">;

/** Amounts of cpu and memory may change; nothing may appear, vanish, or change besides. */
function validateNewAmounts(sized: Sized, old: Sized | undefined, path: FieldPath, isPod = false): FieldError[] {
  const errors: FieldError[] = [];
  for (const field of ["requests", "limits"] as const) {
    const now = sized.resources?.[field] ?? {};
    const before = old?.resources?.[field] ?? {};
    if (["cpu", "memory"].some((resource) => before[resource] !== undefined && now[resource] === undefined))
      errors.push(forbidden(path.child(field), `${isPod ? "pod-level " : ""}resource ${field} cannot be removed`));
    const fixed = (list: Readonly<Record<string, string>>): object =>
      Object.fromEntries(Object.entries(list).filter(([resource]) => resource !== "cpu" && resource !== "memory"));
    if (!semanticEqual(fixed(now), fixed(before)))
      errors.push(forbidden(specPath, `only cpu and memory resources are mutable${isPod ? " at pod-level" : ""}`));
  }
  return errors;
}
