// What the resize subresource may change in a pod. Source: kubernetes pkg/apis/core/validation (ValidatePodResize).
import { equalByAmount, type FieldError, FieldPath, forbidden, invalid, Quantity, sparingStored } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { mirrorAnnotation } from "../pod-spec/annotation-validation.js";
import { podQOSClass } from "./qos.js";
import { validatePodAsStored } from "./validation.js";

const specPath = FieldPath.of("spec");
const emptySpec: corev1.PodSpec = { containers: [] };
const ownResourcesNeedGate =
  "resize of pods with pod-level resources is forbidden when InPlacePodLevelResourcesVerticalScalingEnabled feature gate is disabled";

const hasOwnResources = ({ resources }: corev1.PodSpec): boolean =>
  Object.keys({ ...resources?.requests, ...resources?.limits }).length > 0;

export function validateResize(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const errors = sparingStored(validatePodAsStored(pod));
  if (old.metadata?.annotations?.[mirrorAnnotation] !== undefined) return [forbidden("[]", "static pods cannot be resized")];
  const spec = pod.spec ?? emptySpec;
  const oldSpec = old.spec ?? emptySpec;
  if (oldSpec.os?.name === "windows") return [forbidden("[]", "windows pods cannot be resized")];
  const isOwn = [spec, oldSpec].some(hasOwnResources);
  if (isOwn && !hasFeature("InPlacePodLevelResourcesVerticalScaling"))
    return [
      forbidden("[]", hasFeature("podResizeNamesItsGate") ? ownResourcesNeedGate : "pods with pod-level resources cannot be resized"),
    ];
  const qosClass = old.status?.qosClass ?? podQOSClass(oldSpec);
  if (podQOSClass(spec) !== qosClass) errors.push(invalid(specPath, qosClass, "Pod QOS Class may not change as a result of resizing"));
  // A kubelet that can resize reports the resources of each running container.
  const running = old.status?.containerStatuses?.find(({ state }) => state?.running !== undefined);
  if (running !== undefined && running.resources === undefined)
    errors.push(forbidden(specPath, "Pod running on node without support for resize"));
  if (isOwn) errors.push(...validateOwnResources(spec, oldSpec));
  const moved = validateSameContainers(spec, oldSpec);
  if (moved.length > 0) return [...errors, ...moved];
  const changes = (["initContainers", "containers"] as const).flatMap((field) =>
    (spec[field] ?? []).map((container, position) => {
      const isInit = field === "initContainers";
      const isFixed = isInit && container.restartPolicy !== "Always" && !hasFeature("InPlacePodVerticalScalingInitContainers");
      return { container, before: oldSpec[field]?.[position], at: specPath.child(field).index(position), isInit, isFixed };
    }),
  );
  for (const { container, before, at, isFixed } of changes)
    if (!isFixed)
      errors.push(
        ...validateKept(container, before, at.child("resources")),
        ...validateMemoryLimit(container, before, at.child("resources")),
      );
  for (const { container, before, at, isInit, isFixed } of changes.sort((a, b) => Number(a.isInit) - Number(b.isInit))) {
    if (isFixed && !equalByAmount(container, before))
      errors.push(forbidden(specPath, "resources for non-sidecar init containers are immutable"));
    else if (!isOnlyResized(container, before))
      errors.push(
        forbidden(isInit ? at : specPath, `only cpu and memory resources ${isInit ? "for init or sidecar containers " : ""}are mutable`),
      );
    const restarts = container.resizePolicy?.filter(({ restartPolicy }) => restartPolicy === "RestartContainer") ?? [];
    if (isInit && !isFixed && container.restartPolicy !== "Always" && !equalByAmount(container, before))
      errors.push(
        ...restarts.map(() => forbidden(at, "non-sidecar init containers with a resize policy of RestartContainer cannot be resized")),
      );
  }
  const isAllowed = errors.length > 0 || isOwn || equalByAmount(spec.resources, oldSpec.resources);
  return isAllowed ? errors : [forbidden(specPath, "only cpu and memory resources are mutable")];
}

function validateOwnResources(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  const at = specPath.child("resources");
  if (spec.resources === undefined) return [forbidden(at, "pod-level resources cannot be removed")];
  return [
    ...validateKept(spec, old, at, "pod-level "),
    ...(hasSameOthers(spec, old) ? [] : [forbidden(specPath, "only cpu and memory resources are mutable at pod-level")]),
  ];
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

function validateKept({ resources }: Sized, old: Sized | undefined, path: FieldPath, level = ""): FieldError[] {
  return (["requests", "limits"] as const)
    .filter((field) => Object.keys(old?.resources?.[field] ?? {}).some((name) => resources?.[field]?.[name] === undefined))
    .map((field) => forbidden(path.child(field), `${level}resource ${field} cannot be removed`));
}

/** Upstream leaves the new container's claims out of the comparison, so a container that has claims is never resized. */
function isOnlyResized({ resources, resizePolicy }: corev1.Container, old: corev1.Container | undefined): boolean {
  return hasSameOthers({ resources: { ...resources, claims: undefined } }, old) && equalByAmount(resizePolicy, old?.resizePolicy);
}

/** Whether all but the amounts of cpu and memory is equal. */
function hasSameOthers(sized: Sized, old: Sized = {}): boolean {
  const masked = { cpu: undefined, memory: undefined };
  const [now, before] = [sized, old].map(({ resources: { requests, limits, claims } = {} }) => [
    { ...requests, ...masked },
    { ...limits, ...masked },
    claims,
  ]);
  return equalByAmount(now, before);
}
