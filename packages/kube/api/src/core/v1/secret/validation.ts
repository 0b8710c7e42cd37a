// Source: kubernetes pkg/apis/core/validation (Secret).

import {
  type FieldError,
  FieldPath,
  invalid,
  isConfigMapKey,
  isJSONObject,
  parseJSON,
  required,
  tooLong,
  validateImmutable,
} from "@lenj/apimachinery";
import { decodeBase64, decodeLatin1, decodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import { keyPairWarnings } from "#key-pair";
import { decodedLength, payloadBytesMax, validateImmutableData } from "../config-map/validation.js";

const dataPath = FieldPath.of("data");

export function validateSecret(secret: corev1.Secret): FieldError[] {
  const data = secret.data ?? {};
  const errors: FieldError[] = [];
  let bytes = 0;
  for (const [key, value] of Object.entries(data)) {
    for (const message of isConfigMapKey(key)) errors.push(invalid(dataPath.key(key), key, message));
    bytes += decodedLength(value);
  }
  if (bytes > payloadBytesMax) errors.push(tooLong("data", payloadBytesMax));
  return [...errors, ...validateByType(secret, data)];
}

function validateByType(secret: corev1.Secret, data: Readonly<Record<string, string>>): FieldError[] {
  switch (secret.type) {
    case "kubernetes.io/service-account-token": {
      const annotation = "kubernetes.io/service-account.name";
      return secret.metadata?.annotations?.[annotation] ? [] : [required(FieldPath.of("metadata", "annotations").key(annotation))];
    }
    case "kubernetes.io/dockercfg":
      return requireJSON(data, ".dockercfg");
    case "kubernetes.io/dockerconfigjson":
      return requireJSON(data, ".dockerconfigjson");
    case "kubernetes.io/basic-auth":
      if (Object.hasOwn(data, "username") || Object.hasOwn(data, "password")) return [];
      return [required(dataPath.key("username")), required(dataPath.key("password"))];
    case "kubernetes.io/ssh-auth":
      return data["ssh-privatekey"] ? [] : [required(dataPath.key("ssh-privatekey"))];
    case "kubernetes.io/tls":
      return ["tls.crt", "tls.key"].filter((key) => !Object.hasOwn(data, key)).map((key) => required(dataPath.key(key)));
    default:
      return [];
  }
}

function requireJSON(data: Readonly<Record<string, string>>, key: string): FieldError[] {
  const value = data[key];
  if (value === undefined) return [required(dataPath.key(key))];
  const problem = jsonObjectProblem(decodeUTF8(decodeBase64(value)));
  return problem === undefined ? [] : [invalid(dataPath.key(key), "<secret contents redacted>", problem)];
}

/** The message quotes at most one character of `text`, as upstream's does. */
function jsonObjectProblem(text: string): string | undefined {
  try {
    const value = parseJSON(text);
    return value === null || isJSONObject(value) ? undefined : "json: cannot unmarshal into Go value of type map[string]interface {}";
  } catch (error) {
    return (error as Error).message;
  }
}

/** A TLS secret whose certificate and key cannot be used together is stored with a warning. */
export function secretWarnings({ type, data = {} }: corev1.Secret): string[] {
  if (type !== "kubernetes.io/tls") return [];
  const [certificate = "", key = ""] = [data["tls.crt"], data["tls.key"]].map((value) => decodeLatin1(decodeBase64(value ?? "")));
  if (!certificate.includes("-----BEGIN ")) return ["tls: failed to find any PEM data in certificate input"];
  if (!key.includes("-----BEGIN ")) return ["tls: failed to find any PEM data in key input"];
  return keyPairWarnings(certificate, key);
}

export function validateSecretUpdate(object: corev1.Secret, old: corev1.Secret): FieldError[] {
  return [
    ...validateImmutable(object.type, old.type, FieldPath.of("type")),
    ...validateImmutableData(object, old, ["data"]),
    ...validateSecret(object),
  ];
}
