// Volumes of pods. Source: kubernetes pkg/apis/core/validation (ValidateVolumes, validateVolumeSource).

import {
  duplicate,
  type FieldError,
  type FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  Quantity,
  required,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import {
  checkDriverName,
  checkEach,
  checkLocalDescendingPath,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRequiredRule,
  checkTemplateMetadata,
} from "../../../validation/checks.js";
import { validateClaimSpec } from "../persistent-volume-claim/validation.js";
import { validateDownwardFile, validateKeyToPath, validateMode, validateProjected } from "./projected-validation.js";
import { initiatorTooLong, isInitiatorTooLong, needs, type SourceChecks, storageSystems, validateOneSource } from "./storage-systems.js";

/** Errors, and the volumes that mounts may refer to. */
export function validateVolumes(
  volumes: readonly corev1.Volume[] | undefined,
  path: FieldPath,
  podName: string,
): { errors: FieldError[]; byName: Map<string, corev1.Volume> } {
  const byName = new Map<string, corev1.Volume>();
  const ephemeralClaims = new Set(
    (volumes ?? []).filter((volume) => podName !== "" && volume.ephemeral !== undefined).map((volume) => `${podName}-${volume.name}`),
  );
  const errors = checkEach(volumes, path, (volume, at) => {
    const own = [...validateSource(volume, at, podName), ...checkRequiredRule(volume.name, at.child("name"), isDNS1123Label)];
    if (byName.has(volume.name)) own.push(duplicate(at.child("name"), volume.name));
    if (own.length === 0) byName.set(volume.name, volume);
    const claim = volume.persistentVolumeClaim?.claimName;
    if (claim !== undefined && ephemeralClaims.has(claim))
      own.push(
        invalid(
          at.child("persistentVolumeClaim", "claimName"),
          claim,
          "must not reference a PVC that gets created for an ephemeral volume",
        ),
      );
    return own;
  });
  return { errors, byName };
}

const checks: SourceChecks<corev1.VolumeSource> = {
  emptyDir: ({ sizeLimit }, path) =>
    sizeLimit !== undefined && Quantity.parse(sizeLimit).sign() < 0
      ? [forbidden(path.child("sizeLimit"), "SizeLimit field must be a valid resource quantity")]
      : [],
  hostPath: storageSystems.hostPath,
  gitRepo: (source, path) => [
    ...needs("repository")(source, path),
    ...checkLocalDescendingPath(source.directory ?? "", path.child("directory")),
  ],
  gcePersistentDisk: storageSystems.gcePersistentDisk,
  awsElasticBlockStore: storageSystems.awsElasticBlockStore,
  secret: (source, path) => [
    ...needs("secretName")(source, path),
    ...validateMode(source.defaultMode, path.child("defaultMode")),
    ...checkEach(source.items, path.child("items"), validateKeyToPath),
  ],
  nfs: storageSystems.nfs,
  iscsi: storageSystems.iscsi,
  glusterfs: storageSystems.glusterfs,
  flocker: storageSystems.flocker,
  persistentVolumeClaim: needs("claimName"),
  rbd: storageSystems.rbd,
  cinder: storageSystems.cinder,
  cephfs: storageSystems.cephfs,
  quobyte: storageSystems.quobyte,
  downwardAPI: (source, path) => [
    ...validateMode(source.defaultMode, path.child("defaultMode")),
    ...(source.items ?? []).flatMap((item) => validateDownwardFile(item, path)),
  ],
  fc: storageSystems.fc,
  flexVolume: storageSystems.flexVolume,
  configMap: (source, path) => [
    ...needs("name")(source, path),
    ...validateMode(source.defaultMode, path.child("defaultMode")),
    ...checkEach(source.items, path.child("items"), validateKeyToPath),
  ],
  azureFile: storageSystems.azureFile,
  vsphereVolume: storageSystems.vsphereVolume,
  photonPersistentDisk: storageSystems.photonPersistentDisk,
  portworxVolume: storageSystems.portworxVolume,
  azureDisk: storageSystems.azureDisk,
  storageos: storageSystems.storageos,
  projected: validateProjected,
  scaleIO: storageSystems.scaleIO,
  csi: ({ driver, nodePublishSecretRef: secret }, path) => [
    ...checkDriverName(driver, path.child("driver")),
    ...needs("name")(secret, path.child("nodePublishSecretRef")),
    ...checkOptionalRule(secret?.name, path.child("name"), isDNS1123Subdomain),
  ],
  ephemeral: validateEphemeral,
  image: ({ pullPolicy }, path) => checkOptionalOneOf(pullPolicy, path.child("pullPolicy"), ["Always", "IfNotPresent", "Never"]),
};

function validateSource(volume: corev1.Volume, path: FieldPath, podName: string): FieldError[] {
  const errors = validateOneSource<corev1.VolumeSource>(volume, checks, path);
  if (isInitiatorTooLong(volume.name, volume.iscsi)) errors.push(invalid(path.child("name"), volume.name, initiatorTooLong));
  // A template may leave the reference to whoever creates pods from it.
  const needsReference = podName !== "" || hasFeature("imageVolumeTemplatesNeedReference");
  if (needsReference && !errors.some(({ field }) => field === `${path}.image`))
    errors.push(...needs("reference")(volume.image, path.child("image")));
  if (podName === "") return errors;
  const claimName = `${podName}-${volume.name}`;
  for (const message of volume.ephemeral !== undefined && volume.name ? isDNS1123Subdomain(claimName) : [])
    errors.push(invalid(path.child("name"), volume.name, `PVC name ${JSON.stringify(claimName)}: ${message}`));
  return errors;
}

function validateEphemeral(source: corev1.EphemeralVolumeSource, path: FieldPath): FieldError[] {
  const template = source.volumeClaimTemplate;
  const at = path.child("volumeClaimTemplate");
  if (template === undefined) return [required(at)];
  return [...checkTemplateMetadata(template.metadata, at.child("metadata")), ...validateClaimSpec(template.spec ?? {}, at.child("spec"))];
}
