// Projected volumes. Source: kubernetes pkg/apis/core/validation (validateProjectionSources).
import {
  type FieldError,
  type FieldPath,
  forbidden,
  invalid,
  isQualifiedName,
  notSupported,
  required,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { checkEach, checkLocalNonReservedPath, checkRequired, checkRequiredRule } from "../../../validation/checks.js";
import { trustBundleNameProblems, validateSignerName } from "../../../validation/signer-name.js";
import { validateFieldRef, validateResourceFieldRef } from "./env-validation.js";
import { needs } from "./storage-systems.js";

const tokenSecondsMin = 600;
const tokenSecondsMax = 2 ** 32;

export function validateProjected(volume: corev1.ProjectedVolumeSource, path: FieldPath): FieldError[] {
  const taken = new Set<string>();
  /** Files of all sources share one directory. */
  const claim = (file: string | undefined, shown: string): FieldError[] => {
    if (!file) return [];
    if (taken.has(file)) return [invalid(path, shown, "conflicting duplicate paths")];
    taken.add(file);
    return [];
  };
  const sources = checkEach(volume.sources, path.child("sources"), (source, at) => {
    const errors: FieldError[] = [];
    for (const kind of ["secret", "configMap"] as const) {
      const projection = source[kind];
      if (projection === undefined) continue;
      const where = at.child(kind);
      errors.push(...checkRequired(projection.name, where.child("name")));
      errors.push(
        ...checkEach(projection.items, where.child("items"), (item, itemPath) => [
          ...validateKeyToPath(item, itemPath),
          ...claim(item.path, projection.name ?? ""),
        ]),
      );
    }
    for (const file of source.downwardAPI?.items ?? [])
      errors.push(...validateDownwardFile(file, at.child("downwardAPI")), ...claim(file.path, file.path));
    if (source.serviceAccountToken !== undefined)
      errors.push(...validateToken(source.serviceAccountToken, at.child("serviceAccountToken"), path));
    const bundle = source.clusterTrustBundle;
    if (bundle !== undefined)
      errors.push(...validateTrustBundle(bundle, at.child("clusterTrustBundle")), ...claim(bundle.path, bundle.path));
    const certificate = source.podCertificate;
    if (certificate !== undefined) errors.push(...validateCertificate(certificate, at.child("podCertificate"), claim));
    const kinds = [source.secret, source.configMap, source.downwardAPI, source.serviceAccountToken, bundle, certificate].filter(
      (kind) => kind !== undefined,
    ).length;
    if (kinds > 1) errors.push(forbidden(at, "may not specify more than 1 volume type per source"));
    return errors;
  });
  return [...validateMode(volume.defaultMode, path.child("defaultMode")), ...sources];
}

function validateToken(token: corev1.ServiceAccountTokenProjection, path: FieldPath, volumePath: FieldPath): FieldError[] {
  const seconds = token.expirationSeconds ?? 0;
  const at = path.child("expirationSeconds");
  const errors: FieldError[] = [];
  if (seconds < tokenSecondsMin) errors.push(invalid(at, seconds, "may not specify a duration less than 10 minutes"));
  if (seconds > tokenSecondsMax) errors.push(invalid(at, seconds, "may not specify a duration larger than 2^32 seconds"));
  // Upstream reports the path on the volume.
  return [
    ...errors,
    ...(token.path ? checkLocalNonReservedPath(token.path, volumePath.child("path")) : [required(volumePath.child("path"))]),
  ];
}

function validateTrustBundle(bundle: corev1.ClusterTrustBundleProjection, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  if (bundle.name !== undefined && bundle.signerName !== undefined)
    errors.push(invalid(path, bundle, "only one of name and signerName may be used"));
  else if (bundle.name !== undefined) {
    if (bundle.name === "") errors.push(required(path.child("name"), "must be a valid object name"));
    const signer = bundle.name.slice(0, Math.max(0, bundle.name.lastIndexOf(":"))).replaceAll(":", "/");
    for (const problem of trustBundleNameProblems(bundle.name, signer))
      errors.push(invalid(path.child("name"), bundle.name, `not a valid clustertrustbundlename: ${problem}`));
    if (bundle.labelSelector !== undefined)
      errors.push(invalid(path.child("labelSelector"), bundle.labelSelector, "labelSelector must be unset if name is specified"));
  } else if (bundle.signerName !== undefined) {
    if (bundle.signerName === "") errors.push(required(path.child("signerName"), "must be a valid signer name"));
    errors.push(
      ...validateSignerName(bundle.signerName, path.child("signerName")),
      ...validateLabelSelector(bundle.labelSelector, path.child("labelSelector")),
    );
  } else errors.push(required(path, "either name or signerName must be specified"));
  return [
    ...errors,
    ...checkRequired(bundle.path, path.child("path")),
    ...checkLocalNonReservedPath(bundle.path ?? "", path.child("path")),
  ];
}

const keyTypes = ["RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"];
const daySeconds = 86_400;

function validateCertificate(
  projection: corev1.PodCertificateProjection,
  path: FieldPath,
  claim: (file: string, shown: string) => FieldError[],
): FieldError[] {
  const { signerName = "", keyType = "", maxExpirationSeconds: seconds } = projection;
  const errors = validateSignerName(signerName, path.child("signerName"));
  for (const key of Object.keys(projection.userAnnotations ?? {}))
    errors.push(...checkPrefixedKey(key.toLowerCase(), path.child("userAnnotations")));
  if (!keyTypes.includes(keyType)) errors.push(notSupported(path.child("keyType"), keyType, keyTypes));
  const secondsMax = /^([^/]+\.)?kubernetes\.io\//.test(signerName) ? daySeconds : 91 * daySeconds;
  if (seconds !== undefined && (seconds < 3_600 || seconds > secondsMax)) {
    const bound = seconds < 3_600 ? ">= 3600" : `<= ${secondsMax}`;
    errors.push(invalid(path.child("maxExpirationSeconds"), seconds, `if provided, maxExpirationSeconds must be ${bound}`));
  }
  const fields = ["credentialBundlePath", "keyPath", "certificateChainPath"] as const;
  for (const field of fields) {
    const file = projection[field];
    if (file) errors.push(...checkLocalNonReservedPath(file, path.child(field)), ...claim(file, file));
  }
  if (fields.some((field) => projection[field])) return errors;
  return [...errors, required(path, "specify at least one of credentialBundlePath, keyPath, and certificateChainPath")];
}

function checkPrefixedKey(key: string, path: FieldPath): FieldError[] {
  const errors = checkRequiredRule(key, path, isQualifiedName);
  return errors.length > 0 || key.includes("/") ? errors : [invalid(path, key, 'must be a domain-prefixed key (such as "acme.io/foo")')];
}

const modeMessage = "must be a number between 0 and 0777 (octal), both inclusive";

export function validateMode(mode: number | undefined, path: FieldPath): FieldError[] {
  return mode === undefined || (mode >= 0 && mode <= 0o777) ? [] : [invalid(path, mode, modeMessage)];
}

export function validateKeyToPath(item: corev1.KeyToPath, path: FieldPath): FieldError[] {
  return [
    ...needs("key", "path")(item, path),
    ...checkLocalNonReservedPath(item.path ?? "", path.child("path")),
    ...validateMode(item.mode, path.child("mode")),
  ];
}

const downwardFieldPaths = ["metadata.annotations", "metadata.labels", "metadata.name", "metadata.namespace", "metadata.uid"];

/** Upstream gives these errors the path of the whole volume source. */
export function validateDownwardFile(file: corev1.DownwardAPIVolumeFile, path: FieldPath): FieldError[] {
  const errors = [...needs("path")(file, path), ...checkLocalNonReservedPath(file.path ?? "", path.child("path"))];
  if (file.fieldRef !== undefined) {
    errors.push(...validateFieldRef(file.fieldRef, path.child("fieldRef"), downwardFieldPaths));
    if (file.resourceFieldRef !== undefined)
      errors.push(invalid(path, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously"));
  } else if (file.resourceFieldRef !== undefined) {
    errors.push(...validateResourceFieldRef(file.resourceFieldRef, path.child("resourceFieldRef"), { needsContainer: true }));
  } else {
    errors.push(required(path, "one of fieldRef and resourceFieldRef is required"));
  }
  return [...errors, ...validateMode(file.mode, path.child("mode"))];
}
