import { encodeBase64 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";

/** Also folds the write-only stringData into data, whose entries it replaces. */
export function setSecretDefaults(secret: corev1.Secret): void {
  secret.type ||= "Opaque";
  const { stringData } = secret;
  if (stringData === undefined || stringData === null) return;
  if (Object.keys(stringData).length > 0) {
    const encoded = Object.entries(stringData).map(([key, value]) => [key, encodeBase64(value)] as const);
    secret.data = Object.fromEntries([...Object.entries(secret.data ?? {}), ...encoded]);
  }
  delete secret.stringData;
}
