// Drivers of volumes and what they tell about nodes and volumes. Source: pkg/apis/storage/validation.

import {
  duplicate,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Subdomain,
  isGivenEmpty,
  isQualifiedName,
  notSupported,
  required,
  semanticEqual,
  tooLong,
  validateImmutable,
  validateLabelName,
  validateLabelSelector,
  validateNonNegative,
} from "@lenj/apimachinery";
import { utf8Length } from "@lenj/base/bytes";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { validateInlineVolume } from "../../core/v1/persistent-volume/validation.js";
import { hasFeature } from "../../features.js";
import {
  checkDriverName,
  checkEach,
  checkNonNegativeQuantity,
  checkOptionalOneOf,
  checkRange,
  checkRequired,
  checkRequiredRule,
  checkRule,
  checkUnique,
} from "../../validation/checks.js";

const root = FieldPath.of("spec");
const errorLengthMax = 1_024;
const nodeIDMax = 256;
const tokenSecondsMin = 600;
const parametersMax = 512;
const parametersBytesMax = 256 * 1_024;

export function validateDriver({ spec = {} }: storagev1.CSIDriver, old?: storagev1.CSIDriver): FieldError[] {
  const { tokenRequests = [], nodeAllocatableUpdatePeriodSeconds: period } = spec;
  const modes = ["Persistent", "Ephemeral"];
  const audiences = tokenRequests.map(({ audience = "" }) => audience);
  return [
    ...checkOptionalOneOf(spec.fsGroupPolicy, root.child("fsGroupPolicy"), ["File", "None", "ReadWriteOnceWithFSType"]),
    ...checkEach(tokenRequests, root.child("tokenRequests"), ({ audience = "", expirationSeconds }, path, i) => {
      if (audiences.indexOf(audience) < i) return [duplicate(path.child("audience"), audience)];
      const seconds = Number(expirationSeconds ?? tokenSecondsMin);
      const at = path.child("expirationSeconds");
      if (seconds < tokenSecondsMin) return [invalid(at, seconds, "may not specify a duration less than 10 minutes")];
      return seconds > 2 ** 32 ? [invalid(at, seconds, "may not specify a duration larger than 2^32 seconds")] : [];
    }),
    ...(spec.volumeLifecycleModes ?? [])
      .filter((mode) => !modes.includes(mode))
      .map((mode) => notSupported(root.child("volumeLifecycleModes"), mode, modes)),
    ...(period !== undefined && Number(period) < 10
      ? [invalid(root.child("nodeAllocatableUpdatePeriodSeconds"), Number(period), "must be greater than or equal to 10 seconds")]
      : []),
    ...(spec.serviceAccountTokenInSecrets !== undefined && tokenRequests.length === 0
      ? [
          invalid(
            root.child("serviceAccountTokenInSecrets"),
            spec.serviceAccountTokenInSecrets,
            "serviceAccountTokenInSecrets is set but no tokenRequests are specified",
          ),
        ]
      : []),
    ...(old === undefined
      ? []
      : [
          ...validateImmutable(spec.attachRequired, old.spec?.attachRequired, root.child("attachedRequired")),
          ...validateImmutable(spec.volumeLifecycleModes, old.spec?.volumeLifecycleModes, root.child("volumeLifecycleModes")),
        ]),
  ];
}

export function validateCSINode({ spec }: storagev1.CSINode, old?: storagev1.CSINode): FieldError[] {
  const drivers = spec?.drivers ?? [];
  const path = root.child("drivers");
  const names = drivers.map(({ name }) => name);
  return [
    ...checkEach(drivers, path, ({ name, nodeID = "", allocatable, topologyKeys = [] }, at, i) => [
      ...checkDriverName(name, at.child("name")),
      ...checkRequired(nodeID, at.child("nodeID")),
      ...(nodeID.length > nodeIDMax ? [invalid(at.child("nodeID"), nodeID, `must be ${nodeIDMax} characters or less`)] : []),
      ...validateNonNegative(allocatable?.count, at.child("allocatable", "count")),
      ...(names.indexOf(name) < i ? [duplicate(at.child("name"), name)] : []),
      ...topologyKeys.flatMap((key, position) => [
        ...checkRequired(key, at),
        ...(topologyKeys.indexOf(key) < position ? [duplicate(at, key)] : []),
        ...checkRule(key, at, isQualifiedName),
      ]),
    ]),
    ...(old?.spec?.drivers ?? []).flatMap((known) => {
      const now = drivers.find(({ name }) => name === known.name);
      const limit = hasFeature("MutableCSINodeAllocatableCount") ? { allocatable: known.allocatable } : {};
      return validateImmutable({ ...(now ?? known), ...limit }, known, path);
    }),
  ];
}

export function validateStorageCapacity(object: storagev1.CSIStorageCapacity, old?: storagev1.CSIStorageCapacity): FieldError[] {
  const { nodeTopology, storageClassName = "", capacity } = object;
  const [topologyPath, classPath] = [FieldPath.of("nodeTopology"), FieldPath.of("storageClassName")];
  return [
    ...(old === undefined ? [] : validateImmutable(nodeTopology, old.nodeTopology, topologyPath)),
    ...(old === undefined ? [] : validateImmutable(storageClassName, old.storageClassName ?? "", classPath)),
    ...validateLabelSelector(nodeTopology, topologyPath),
    ...checkRule(storageClassName, classPath, isDNS1123Subdomain),
    ...(capacity === undefined ? [] : checkNonNegativeQuantity(capacity, FieldPath.of("capacity"))),
  ];
}

export function validateAttachment({ spec }: storagev1.VolumeAttachment, old?: storagev1.VolumeAttachment): FieldError[] {
  const { attacher, nodeName = "", source } = spec ?? {};
  const { persistentVolumeName: volume, inlineVolumeSpec: inline } = source ?? {};
  const path = root.child("source");
  const one = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  return [
    ...checkDriverName(attacher, root.child("attacher")),
    ...(volume === undefined && inline === undefined ? [required(path, one)] : []),
    ...(volume !== undefined && inline !== undefined ? [forbidden(path, one)] : []),
    ...(volume === "" ? [required(path.child("persistentVolumeName"), "must specify non empty persistentVolumeName")] : []),
    ...(volume === undefined && inline !== undefined ? validateInlineVolume(inline, path.child("inlineVolumeSpec")) : []),
    ...checkRule(nodeName, root.child("nodeName"), isDNS1123Subdomain),
    ...(volume === undefined ? [] : checkRule(volume, path.child("persistentVolumeName"), isDNS1123Subdomain)),
    ...(old === undefined ? [] : validateImmutable(spec, old.spec, root)),
  ];
}

export function validateAttachmentStatus({ status }: storagev1.VolumeAttachment): FieldError[] {
  const errors = (["attachError", "detachError"] as const).flatMap((field) => {
    const { message = "", errorCode } = status?.[field] ?? {};
    const path = FieldPath.of("status", field);
    return [
      // Upstream names the wrong limit.
      ...(utf8Length(message) > errorLengthMax ? [tooLong(path.child("message"), parametersBytesMax)] : []),
      ...checkRange(errorCode, path.child("errorCode"), 0, 2 ** 31 - 1),
    ];
  });
  const isLarge = bytesOf(status?.attachmentMetadata ?? {}) > parametersBytesMax;
  return [...(isLarge ? [tooLong("status.attachmentMetadata", parametersBytesMax)] : []), ...errors];
}

export function validateStorageClass(object: storagev1.StorageClass, old?: storagev1.StorageClass): FieldError[] {
  const { provisioner, parameters = {}, reclaimPolicy, volumeBindingMode, allowedTopologies } = object;
  const fixed = ["parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"] as const;
  return [
    ...checkRequiredRule(provisioner?.toLowerCase(), FieldPath.of("provisioner"), isQualifiedName),
    ...validateParameters(parameters, FieldPath.of("parameters")),
    ...checkOptionalOneOf(reclaimPolicy || undefined, FieldPath.of("reclaimPolicy"), ["Delete", "Retain"]),
    ...checkOptionalOneOf(volumeBindingMode, FieldPath.of("volumeBindingMode"), ["Immediate", "WaitForFirstConsumer"]),
    ...validateTopologies(allowedTopologies ?? [], FieldPath.of("allowedTopologies")),
    ...(old !== undefined && isGivenEmpty(object, "parameters") && !hasFeature("storageClassParametersMayBeEmpty")
      ? [forbidden("parameters", "updates to parameters are forbidden.")]
      : []),
    ...(old === undefined ? [] : fixed.flatMap((field) => validateImmutable(object[field], old[field], FieldPath.of(field)))),
  ];
}

function validateTopologies(terms: readonly corev1.TopologySelectorTerm[], path: FieldPath): FieldError[] {
  const meanings = terms.map(({ matchLabelExpressions = [] }) =>
    JSON.stringify(matchLabelExpressions.map(({ key, values }) => [key, values?.toSorted()]).sort()),
  );
  return checkEach(terms, path, ({ matchLabelExpressions: requirements = [] }, at, position) => {
    const list = at.child("matchLabelExpressions");
    return [
      ...checkEach(requirements, list, ({ key, values }, where) => [
        ...(values?.length ? [] : [required(where.child("values"))]),
        ...checkUnique(values, where.child("values")),
        ...validateLabelName(key, where.child("key")),
      ]),
      ...checkUnique(
        requirements.map(({ key }) => key),
        list,
        "key",
      ),
      ...(requirements.length === 0 || meanings.indexOf(meanings[position] ?? "") < position ? [duplicate(list, "")] : []),
    ];
  });
}

const bytesOf = (map: Readonly<Record<string, string>>): number => utf8Length(Object.entries(map).flat().join(""));

function validateParameters(parameters: Readonly<Record<string, string>>, path: FieldPath): FieldError[] {
  if (Object.keys(parameters).length > parametersMax) return [tooLong(path, parametersMax)];
  return [
    ...(Object.hasOwn(parameters, "") ? [invalid(path, "", "field can not be empty.")] : []),
    ...(bytesOf(parameters) > parametersBytesMax ? [tooLong(path, parametersBytesMax)] : []),
  ];
}

export function validateAttributesClass(object: storagev1.VolumeAttributesClass, old?: storagev1.VolumeAttributesClass): FieldError[] {
  const { driverName = "", parameters = {} } = object;
  const [driverPath, parametersPath] = [FieldPath.of("driverName"), FieldPath.of("parameters")];
  return [
    ...(old === undefined || old.driverName === driverName ? [] : [forbidden(driverPath, "updates to driverName are forbidden.")]),
    ...(old === undefined || semanticEqual(parameters, old.parameters ?? {})
      ? []
      : [forbidden(parametersPath, "updates to parameters are forbidden.")]),
    ...(driverName === "" ? [required(driverPath)] : checkRule(driverName.toLowerCase(), driverPath, isQualifiedName)),
    ...(Object.keys(parameters).length === 0 ? [required(parametersPath, "must contain at least one key/value pair")] : []),
    ...validateParameters(parameters, parametersPath),
  ];
}
