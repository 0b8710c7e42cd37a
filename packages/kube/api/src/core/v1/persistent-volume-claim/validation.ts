// Source: kubernetes pkg/apis/core/validation (PersistentVolumeClaim).

import {
  cloneJSON,
  equalByAmount,
  type FieldError,
  FieldPath,
  forbidden,
  immutableMessage,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  isQualifiedName,
  notSupported,
  Quantity,
  required,
  validateImmutable,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { checkBasicQuantity, checkOptionalOneOf, checkOptionalRule, checkRequired, checkRule } from "../../../validation/checks.js";
import { describeDifference } from "../../../validation/difference.js";
import { isNativeResource } from "../resources/resource-names.js";

export const accessModes = ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];
const classAnnotation = "volume.beta.kubernetes.io/storage-class";
const specPath = FieldPath.of("spec");

export function validateClaimSpec(spec: corev1.PersistentVolumeClaimSpec, path: FieldPath): FieldError[] {
  const modes = spec.accessModes ?? [];
  const errors: FieldError[] = modes.length === 0 ? [required(path.child("accessModes"), "at least 1 access mode is required")] : [];
  errors.push(...validateLabelSelector(spec.selector, path.child("selector")), ...validateAccessModes(modes, path.child("accessModes")));
  const at = path.child("resources").key("storage");
  const storage = spec.resources?.requests?.["storage"];
  if (storage === undefined) errors.push(required(at));
  else if (Quantity.parse(storage).sign() <= 0) errors.push(invalid(at, storage, "must be greater than zero"));
  errors.push(...checkOptionalRule(spec.storageClassName, path.child("storageClassName"), isDNS1123Subdomain));
  return [
    ...errors,
    ...checkOptionalOneOf(spec.volumeMode, path.child("volumeMode"), ["Block", "Filesystem"]),
    ...validateDataSources(spec, path),
    ...(hasFeature("VolumeAttributesClass")
      ? checkOptionalRule(spec.volumeAttributesClassName, path.child("volumeAttributesClassName"), isDNS1123Subdomain)
      : []),
  ];
}

function validateDataSources({ dataSource, dataSourceRef }: corev1.PersistentVolumeClaimSpec, path: FieldPath): FieldError[] {
  const errors = [
    ...validateDataSource(dataSource, path.child("dataSource")),
    ...validateDataSource(dataSourceRef, path.child("dataSourceRef")),
  ];
  if (dataSource === undefined || dataSourceRef === undefined) return errors;
  const { namespace, ...local } = dataSourceRef;
  if (namespace) errors.push(invalid(path, "dataSource", "may not be specified when dataSourceRef.namespace is specified"));
  else if (!equalByAmount(dataSource, local)) errors.push(invalid(path, "dataSource", "must match dataSourceRef"));
  return errors;
}

function validateDataSource(source: corev1.TypedObjectReference | undefined, path: FieldPath): FieldError[] {
  if (source === undefined) return [];
  const { apiGroup, kind, name, namespace } = source;
  return [
    ...checkRequired(name, path.child("name")),
    ...checkRequired(kind, path.child("kind")),
    ...(apiGroup || kind === "PersistentVolumeClaim"
      ? []
      : [invalid(path, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup")]),
    ...checkOptionalRule(apiGroup ?? undefined, path.child("apiGroup"), isDNS1123Subdomain),
    ...checkOptionalRule(namespace, path.child("namespace"), isDNS1123Label),
  ];
}

export function validateAccessModes(modes: readonly string[], path: FieldPath): FieldError[] {
  const errors = modes.filter((mode) => !accessModes.includes(mode)).map((mode) => notSupported(path, mode, accessModes));
  if (modes.includes("ReadWriteOncePod") && modes.some((mode) => mode !== "ReadWriteOncePod" && accessModes.includes(mode)))
    errors.push(forbidden(path, "may not use ReadWriteOncePod with other access modes"));
  return errors;
}

export function validateClaimUpdate(claim: corev1.PersistentVolumeClaim, old: corev1.PersistentVolumeClaim): FieldError[] {
  const errors = validateClaimSpec(claim.spec ?? {}, specPath);
  const rest = cloneJSON(claim.spec ?? {});
  const before = cloneJSON(old.spec ?? {});
  // A claim is bound once, by naming its volume.
  if (!before.volumeName) before.volumeName = rest.volumeName;
  const [annotated, wasAnnotated] = [claim, old].map(({ metadata }) => metadata?.annotations?.[classAnnotation]);
  // A class is set once. Where the old annotation names one, the field may take its place.
  const setsClass = before.storageClassName === undefined && (wasAnnotated === undefined || rest.storageClassName === wasAnnotated);
  if (setsClass) before.storageClassName = rest.storageClassName;
  if ((annotated ?? "") !== (wasAnnotated ?? "") && !(setsClass && annotated === undefined))
    errors.push(invalid(FieldPath.of("metadata", "annotations", classAnnotation), annotated ?? "", immutableMessage));
  const attributesClass = rest.volumeAttributesClassName;
  if (
    old.status?.currentVolumeAttributesClassName !== undefined &&
    !attributesClass &&
    attributesClass !== before.volumeAttributesClassName
  ) {
    const why = `update to ${attributesClass === undefined ? "nil" : "empty string"} is forbidden when status.currentVolumeAttributesClassName is not nil`;
    errors.push(forbidden(specPath.child("volumeAttributesClassName"), why));
  }
  if (claim.status?.phase === "Bound") {
    const size = before.resources?.requests?.["storage"];
    if (size !== undefined && rest.resources?.requests !== undefined) rest.resources.requests["storage"] = size;
    rest.volumeAttributesClassName = before.volumeAttributesClassName;
  }
  if (!equalByAmount(rest, before))
    errors.push(
      forbidden(
        specPath,
        `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${describeDifference(before, rest)}`,
      ),
    );
  const size = (spec: corev1.PersistentVolumeClaim["spec"]): Quantity => Quantity.parse(spec?.resources?.requests?.["storage"] ?? "0");
  const capacity = Quantity.parse(old.status?.capacity?.["storage"] ?? "0");
  if (size(claim.spec).compare(size(old.spec)) < 0 && size(claim.spec).compare(capacity) <= 0) {
    errors.push(forbidden(specPath.child("resources", "requests", "storage"), "field can not be less than status.capacity"));
  }
  return [...errors, ...validateImmutable(claim.spec?.volumeMode, old.spec?.volumeMode, FieldPath.of("volumeMode"))];
}

const resizeStates = [
  "ControllerResizeInProgress",
  "ControllerResizeInfeasible",
  "NodeResizeInProgress",
  "NodeResizeInfeasible",
  "NodeResizePending",
];

export function validateClaimStatus({ status = {} }: corev1.PersistentVolumeClaim): FieldError[] {
  const path = FieldPath.of("status");
  const [statesPath, allocatedPath] = [path.child("allocatedResourceStatuses"), path.child("allocatedResources")];
  const checkKey = (key: string, at: FieldPath): FieldError[] => {
    const errors = checkRule(key, at, isQualifiedName);
    return errors.length === 0 && isNativeResource(key) && key !== "storage" ? [notSupported(at, key, ["storage"])] : errors;
  };
  return [
    ...Object.entries(status.capacity ?? {}).flatMap(([key, text]) => checkBasicQuantity(text, path.child("capacity").key(key))),
    ...Object.entries(status.allocatedResourceStatuses ?? {}).flatMap(([key, state]) => [
      ...checkKey(key, statesPath),
      ...(resizeStates.includes(state) ? [] : [notSupported(statesPath, key, resizeStates)]),
    ]),
    ...Object.entries(status.allocatedResources ?? {}).flatMap(([key, text]) => {
      const errors = checkKey(key, allocatedPath);
      return errors.length > 0 ? errors : checkBasicQuantity(text, allocatedPath.key(key));
    }),
  ];
}
