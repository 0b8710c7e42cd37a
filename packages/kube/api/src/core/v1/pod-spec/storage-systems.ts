// Volume sources that pods and PersistentVolumes both have. Source: kubernetes pkg/apis/core/validation.
import { type FieldError, type FieldPath, forbidden, invalid, isDNS1123Label, notSupported, required } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import {
  checkNoBacksteps,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRange,
  checkRequired,
  checkRequiredRule,
} from "../../../validation/checks.js";

/** A check for each source, in the order in which upstream looks at them: of two sources the later one is the forbidden one. */
export type SourceChecks<Sources> = {
  readonly [K in keyof Sources]?: (source: NonNullable<Sources[K]>, path: FieldPath) => FieldError[];
};

/** Upstream's paths for a second source, and for the first one's errors, where they are not the field's name. */
const forbiddenAs: Readonly<Record<string, string>> = { cephfs: "cephFS", downwardAPI: "downwarAPI" };
const checkedAs: Readonly<Record<string, string>> = { gcePersistentDisk: "persistentDisk" };

/** `tolerated` names a source that upstream checks, and does not refuse, beside an earlier one. */
export function validateOneSource<Sources extends object>(
  sources: Sources,
  checks: SourceChecks<Sources>,
  path: FieldPath,
  tolerated = "",
): FieldError[] {
  const [first, ...others] = (Object.keys(checks) as (keyof Sources & string)[]).filter(
    (kind) => sources[kind] !== undefined && sources[kind] !== null,
  );
  if (first === undefined) return [required(path, "must specify a volume type")];
  return [
    ...[first, ...others.filter((kind) => kind === tolerated)].flatMap(
      (kind) => checks[kind]?.(sources[kind] as never, path.child(checkedAs[kind] ?? kind)) ?? [],
    ),
    ...others
      .filter((kind) => kind !== tolerated)
      .map((kind) => forbidden(path.child(forbiddenAs[kind] ?? kind), "may not specify more than 1 volume type")),
  ];
}

/** A check that the named fields are not empty. An absent object passes. */
export const needs =
  (...fields: string[]) =>
  (source: object | undefined, path: FieldPath): FieldError[] =>
    source === undefined ? [] : fields.flatMap((field) => checkRequired((source as Record<string, unknown>)[field], path.child(field)));

const hostPathTypes = ["", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"];

function hostPath(source: corev1.HostPathVolumeSource, path: FieldPath): FieldError[] {
  if (!source.path) return [required(path.child("path"))];
  return [...checkNoBacksteps(source.path, path.child("path")), ...checkOptionalOneOf(source.type, path.child("type"), hostPathTypes)];
}

const disk =
  (idField: string) =>
  (source: { readonly partition?: number | undefined }, path: FieldPath): FieldError[] => [
    ...needs(idField)(source, path),
    ...checkRange(source.partition || undefined, path.child("partition"), 1, 255),
  ];

function nfs(source: corev1.NFSVolumeSource, path: FieldPath): FieldError[] {
  const errors = needs("server", "path")(source, path);
  if (!(source.path ?? "").startsWith("/")) errors.push(invalid(path.child("path"), source.path ?? "", "must be an absolute path"));
  return errors;
}

const iscsiName = /^iqn\.\d{4}-\d{2}\.[a-zA-Z0-9.-]+:[^,;*&$|\s]+$|^eui.[a-zA-Z0-9]{16}$|^naa.[a-zA-Z0-9]{32}$/;

function iscsi(source: corev1.ISCSIVolumeSource, path: FieldPath): FieldError[] {
  const checkName = (name: string | undefined, at: FieldPath): FieldError[] => {
    if (name === undefined || iscsiName.test(name)) return [];
    return [
      invalid(at, name, /^(iqn|eui|naa)/.test(name) ? "must be valid format" : "must be valid format starting with iqn, eui, or naa"),
    ];
  };
  return [
    ...needs("targetPortal", "iqn")(source, path),
    ...checkName(source.iqn || undefined, path.child("iqn")),
    ...checkRange(source.lun, path.child("lun"), 0, 255),
    ...(source.chapAuthDiscovery || source.chapAuthSession ? needs("secretRef")(source, path) : []),
    ...checkName(source.initiatorName, path.child("initiatorname")),
  ];
}

export const initiatorTooLong =
  "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.";

export function isInitiatorTooLong(volumeName: string, source: corev1.ISCSIVolumeSource | undefined): boolean {
  return source?.initiatorName !== undefined && `${volumeName}:${source.targetPortal}`.length > 64;
}

function flocker({ datasetName = "", datasetUUID }: corev1.FlockerVolumeSource, path: FieldPath): FieldError[] {
  if (!datasetName && !datasetUUID) return [required(path, "one of datasetName and datasetUUID is required")];
  return [
    ...(datasetName && datasetUUID ? [invalid(path, "resource", "datasetName and datasetUUID can not be specified simultaneously")] : []),
    ...(datasetName.includes("/") ? [invalid(path.child("datasetName"), datasetName, "must not contain '/'")] : []),
  ];
}

const cephfs = (source: { readonly monitors: readonly string[] | null }, path: FieldPath): FieldError[] =>
  source.monitors?.length ? [] : [required(path.child("monitors"))];

const rbd = (source: corev1.RBDVolumeSource, path: FieldPath): FieldError[] => [...cephfs(source, path), ...needs("image")(source, path)];

function quobyte(source: corev1.QuobyteVolumeSource, path: FieldPath): FieldError[] {
  const { registry = "", tenant = "" } = source;
  const form = "must be a host:port pair or multiple pairs separated by commas";
  const errors: FieldError[] = [];
  if (registry === "") errors.push(required(path.child("registry"), form));
  else if (tenant.length > 64) errors.push(required(path.child("tenant"), "must be a UUID and may not exceed a length of 64 characters"));
  else if (!registry.split(",").every((pair) => /^(\[[^\]]*\]|[^:]*):[^:]*$/.test(pair)))
    errors.push(invalid(path.child("registry"), registry, form));
  return [...errors, ...needs("volume")(source, path)];
}

function fc({ targetWWNs = [], wwids = [], lun }: corev1.FCVolumeSource, path: FieldPath): FieldError[] {
  const at = path.child("targetWWNs");
  if (targetWWNs.length === 0) return wwids.length === 0 ? [required(at, "must specify either targetWWNs or wwids, but not both")] : [];
  return [
    ...(wwids.length > 0 ? [invalid(at, targetWWNs, "targetWWNs and wwids can not be specified simultaneously")] : []),
    ...checkRequired(lun, path.child("lun"), "lun is required if targetWWNs is specified"),
    ...checkRange(lun, path.child("lun"), 0, 255),
  ];
}

function flexVolume(source: corev1.FlexVolumeSource, path: FieldPath): FieldError[] {
  const reserved = Object.keys(source.options ?? {}).filter((key) => /^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(key));
  return [
    ...needs("driver")(source, path),
    ...reserved.map((key) => invalid(path.child("options").key(key), key, "kubernetes.io and k8s.io namespaces are reserved")),
  ];
}

function azureDisk(source: corev1.AzureDiskVolumeSource, path: FieldPath): FieldError[] {
  const { diskURI = "", kind } = source;
  const [start, form] =
    kind === "Managed"
      ? ["/subscriptions/", "{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}"]
      : ["https://", "{account-name}.blob.windows.net/{container-name}/{disk-name}.vhd"];
  return [
    ...needs("diskName", "diskURI")(source, path),
    ...checkOptionalOneOf(source.cachingMode, path.child("cachingMode"), ["None", "ReadOnly", "ReadWrite"]),
    ...checkOptionalOneOf(kind, path.child("kind"), ["Dedicated", "Managed", "Shared"]),
    ...(kind === undefined || diskURI.startsWith(start) ? [] : [notSupported(path.child("diskURI"), diskURI, [start + form])]),
  ];
}

function storageos(source: corev1.StorageOSVolumeSource, path: FieldPath): FieldError[] {
  return [
    ...checkRequiredRule(source.volumeName, path.child("volumeName"), isDNS1123Label),
    ...checkOptionalRule(source.volumeNamespace, path.child("volumeNamespace"), isDNS1123Label),
    ...needs("name")(source.secretRef, path.child("secretRef")),
  ];
}

function cinder(source: corev1.CinderVolumeSource, path: FieldPath): FieldError[] {
  return [...needs("volumeID")(source, path), ...needs("name")(source.secretRef, path.child("secretRef"))];
}

export const storageSystems = {
  hostPath,
  nfs,
  iscsi,
  flocker,
  cephfs,
  rbd,
  quobyte,
  fc,
  flexVolume,
  azureDisk,
  storageos,
  cinder,
  gcePersistentDisk: disk("pdName"),
  awsElasticBlockStore: disk("volumeID"),
  glusterfs: needs("endpoints", "path"),
  azureFile: needs("secretName", "shareName"),
  vsphereVolume: needs("volumePath"),
  photonPersistentDisk: needs("pdID"),
  portworxVolume: needs("volumeID"),
  scaleIO: needs("gateway", "system", "volumeName"),
};
