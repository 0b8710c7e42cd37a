// Source: kubernetes pkg/apis/core/validation (PersistentVolume).
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  notSupported,
  Quantity,
  required,
  semanticEqual,
  validateImmutable,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import {
  checkBasicQuantity,
  checkDriverName,
  checkGivenRule,
  checkNoBacksteps,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRequired,
  checkRequiredRule,
} from "../../../validation/checks.js";
import { gaLabelOf } from "../node/deprecated-labels.js";
import { validateAccessModes } from "../persistent-volume-claim/validation.js";
import { validateNodeSelector } from "../pod-spec/scheduling-validation.js";
import {
  initiatorTooLong,
  isInitiatorTooLong,
  needs,
  type SourceChecks,
  storageSystems,
  validateOneSource,
} from "../pod-spec/storage-systems.js";

type Spec = corev1.PersistentVolumeSpec;

const specPath = FieldPath.of("spec");
const csiSecrets = ["controllerPublishSecretRef", "controllerExpandSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"] as const;

const checks: SourceChecks<corev1.PersistentVolumeSource> = {
  hostPath: storageSystems.hostPath,
  gcePersistentDisk: storageSystems.gcePersistentDisk,
  awsElasticBlockStore: storageSystems.awsElasticBlockStore,
  glusterfs: (source, path) => [
    ...storageSystems.glusterfs(source, path),
    ...checkGivenRule(source.endpointsNamespace, path.child("endpointsNamespace"), isDNS1123Label),
  ],
  flocker: storageSystems.flocker,
  nfs: storageSystems.nfs,
  rbd: storageSystems.rbd,
  quobyte: storageSystems.quobyte,
  cephfs: storageSystems.cephfs,
  iscsi: (source, path) => [...storageSystems.iscsi(source, path), ...needs("name")(source.secretRef, path.child("secretRef"))],
  cinder: (source, path) => [...storageSystems.cinder(source, path), ...needs("namespace")(source.secretRef, path.child("secretRef"))],
  fc: storageSystems.fc,
  flexVolume: storageSystems.flexVolume,
  azureFile: (source, path) => [
    ...storageSystems.azureFile(source, path),
    ...(source.secretNamespace === "" ? [required(path.child("secretNamespace"))] : []),
  ],
  vsphereVolume: storageSystems.vsphereVolume,
  photonPersistentDisk: storageSystems.photonPersistentDisk,
  portworxVolume: storageSystems.portworxVolume,
  azureDisk: storageSystems.azureDisk,
  scaleIO: storageSystems.scaleIO,
  local: (source, path) => (source.path ? checkNoBacksteps(source.path, path.child("path")) : [required(path.child("path"))]),
  storageos: (source, path) => [
    ...storageSystems.storageos(source, path),
    ...needs("namespace")(source.secretRef, path.child("secretRef")),
  ],
  csi: (source, path) => [
    ...checkDriverName(source.driver, path.child("driver")),
    ...needs("volumeHandle")(source, path),
    ...csiSecrets.flatMap((field) => (source[field] === undefined ? [] : validateSecretReference(source[field], path.child(field)))),
  ],
};

function validateSecretReference({ name, namespace }: corev1.SecretReference, path: FieldPath): FieldError[] {
  return [
    ...checkRequiredRule(name, path.child("name"), isDNS1123Subdomain),
    ...checkRequiredRule(namespace, path.child("namespace"), isDNS1123Label),
  ];
}

/** The rules that also hold for the inline volume of a VolumeAttachment. */
function validateShared(spec: Spec, name: string, path: FieldPath): FieldError[] {
  const { accessModes = [], volumeAttributesClassName: className } = spec;
  const errors = [
    ...(accessModes.length === 0 ? [required(path.child("accessModes"))] : []),
    ...validateAccessModes(accessModes, path.child("accessModes")),
    ...validateOneSource<corev1.PersistentVolumeSource>(spec, checks, path, "flexVolume"),
  ];
  const source = Object.keys(sourceOf(spec))[0];
  if (source === "iscsi" && isInitiatorTooLong(name, spec.iscsi))
    errors.push(invalid(path.child("iscsi", "targetportal"), spec.iscsi?.targetPortal, initiatorTooLong));
  if (source === "local")
    errors.push(...checkRequired(spec.nodeAffinity, path.child("nodeAffinity"), "Local volume requires node affinity"));
  if (className === undefined || name === "") return errors;
  const at = path.child("volumeAttributesClassName");
  return [
    ...errors,
    ...checkRequired(className, at, "an empty string is disallowed"),
    ...checkOptionalRule(className, at, isDNS1123Subdomain),
    ...checkRequired(spec.csi, path.child("csi"), "has to be specified when using volumeAttributesClassName"),
  ];
}

export function validateVolume({ metadata, spec = {} }: corev1.PersistentVolume): FieldError[] {
  const policyPath = specPath.child("persistentVolumeReclaimPolicy");
  const recyclesRoot = spec.persistentVolumeReclaimPolicy === "Recycle" && /^\/[/.]*$/.test(spec.hostPath?.path ?? "");
  return [
    ...validateShared(spec, metadata?.name ?? "", specPath),
    ...validateCapacity(spec.capacity, specPath.child("capacity")),
    ...checkOptionalOneOf(spec.persistentVolumeReclaimPolicy, policyPath, ["Delete", "Recycle", "Retain"]),
    ...(recyclesRoot ? [forbidden(policyPath, "may not be 'recycle' for a hostPath mount of '/'")] : []),
    ...validateNodeAffinity(spec.nodeAffinity, specPath.child("nodeAffinity", "required")),
    ...checkOptionalRule(spec.storageClassName, specPath.child("storageClassName"), isDNS1123Subdomain),
    ...checkOptionalOneOf(spec.volumeMode, specPath.child("volumeMode"), ["Block", "Filesystem"]),
    ...(metadata?.annotations?.[mountOptions] !== undefined && unmountable.some((source) => spec[source] !== undefined)
      ? [forbidden(FieldPath.of("metadata", "annotations", mountOptions), "may not specify mount options for this volume type")]
      : []),
  ];
}

const mountOptions = "volume.beta.kubernetes.io/mount-options";
/** Sources that take no options from that annotation. */
const unmountable = ["csi", "fc", "flexVolume", "flocker", "hostPath", "local", "portworxVolume", "scaleIO", "storageos"] as const;

export function validateInlineVolume(spec: Spec, path: FieldPath): FieldError[] {
  const context = "in the context of inline volumes";
  const { persistentVolumeReclaimPolicy: policy = "Retain", volumeMode = "Filesystem" } = spec;
  return [
    ...(["claimRef", "capacity", "nodeAffinity", "storageClassName"] as const)
      .filter((field) => spec[field] !== undefined)
      .map((field) => forbidden(path.child(field), `may not be specified ${context}`)),
    ...checkRequired(spec.csi, path.child("csi"), `has to be specified ${context}`),
    ...(policy === "Retain" ? [] : [forbidden(path.child("persistentVolumeReclaimPolicy"), `may only be Retain ${context}`)]),
    ...(volumeMode === "Filesystem"
      ? []
      : [forbidden(path.child("volumeMode"), `may not specify volumeMode other than Filesystem ${context}`)]),
    ...validateShared(spec, "", path),
  ];
}

function validateCapacity(capacity: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  const amounts = Object.entries(capacity ?? {});
  return [
    ...(amounts.length === 0 ? [required(path)] : []),
    ...(amounts.length === 1 && capacity?.["storage"] !== undefined ? [] : [notSupported(path, capacity ?? null, ["storage"])]),
    ...amounts.flatMap(([name, text]) => checkBasicQuantity(text, path.key(name))),
    ...amounts
      .filter(([, text]) => Quantity.parse(text).sign() <= 0)
      .map(([name, text]) => invalid(path.key(name), text, "must be greater than zero")),
  ];
}

function validateNodeAffinity(affinity: corev1.VolumeNodeAffinity | undefined, path: FieldPath): FieldError[] {
  if (affinity === undefined) return [];
  return affinity.required === undefined
    ? [required(path, "must specify required node constraints")]
    : validateNodeSelector(affinity.required, path);
}

export function validateVolumeUpdate(volume: corev1.PersistentVolume, { spec: old = {} }: corev1.PersistentVolume): FieldError[] {
  const { spec = {} } = volume;
  const errors = [...validateVolume(volume), ...validateImmutable(spec.volumeMode, old.volumeMode, FieldPath.of("volumeMode"))];
  // The secret for expanding may be added once.
  const csi =
    spec.csi && old.csi?.controllerExpandSecretRef === undefined ? { ...spec.csi, controllerExpandSecretRef: undefined } : spec.csi;
  if (!semanticEqual(sourceOf({ ...spec, csi }), sourceOf(old)))
    errors.push(forbidden(specPath.child("persistentvolumesource"), "spec.persistentvolumesource is immutable after creation"));
  if (old.nodeAffinity !== undefined && !isSameOrGA(spec.nodeAffinity, old.nodeAffinity))
    errors.push(invalid("nodeAffinity", spec.nodeAffinity, "field is immutable, except for updating from beta label to GA"));
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined)
    errors.push(forbidden(specPath.child("volumeAttributesClassName"), "update from non-nil value to nil is forbidden"));
  return errors;
}

/** A label may give way to its successor, but not to its predecessor. */
function isSameOrGA(affinity: corev1.VolumeNodeAffinity | undefined, old: corev1.VolumeNodeAffinity): boolean {
  const terms = affinity?.required?.nodeSelectorTerms;
  const expected = old.required?.nodeSelectorTerms?.map((term, i) => ({
    ...term,
    matchExpressions: term.matchExpressions?.map((one, j) =>
      terms?.[i]?.matchExpressions?.[j]?.key === one.key ? one : { ...one, key: gaLabelOf(one.key) },
    ),
  }));
  return semanticEqual(terms, expected);
}

/** The storage behind the volume, in the order of `checks`. */
function sourceOf(spec: Spec): object {
  return Object.fromEntries(
    Object.keys(checks)
      .map((kind) => [kind, spec[kind as keyof Spec]])
      .filter(([, source]) => source !== undefined),
  );
}
