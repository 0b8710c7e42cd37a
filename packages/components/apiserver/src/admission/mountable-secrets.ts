// Service accounts may name the secrets that their pods use, and hold them to that.
// Source: plugin/pkg/admission/serviceaccount limitSecretReferences.
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { forbidPod } from "./refusal.js";

const annotation = "kubernetes.io/enforce-mountable-secrets";
const truths = new Set(["1", "t", "T", "true", "TRUE", "True"]);

/** Throws StatusError Forbidden for the first secret that the account does not name. */
export function checkSecrets(pod: KubeObject & corev1.Pod, account: KubeObject & corev1.ServiceAccount, part: "whole" | "ephemeral"): void {
  if (!truths.has(account.metadata?.annotations?.[annotation] ?? "")) return;
  const { spec } = pod;
  const allowed = new Set((account.secrets ?? []).map(({ name }) => name));
  const by = `because service account ${account.metadata?.name} does not reference that`;
  const refuse = (what: string, kind = "secret"): never => {
    throw forbidPod(pod, `${what} is not allowed ${by} ${kind}`);
  };
  const check = (what: string, { name: container, env = [], envFrom = [] }: corev1.Container): void => {
    for (const { name, valueFrom } of env) {
      const secret = valueFrom?.secretKeyRef?.name;
      if (secret !== undefined && !allowed.has(secret))
        refuse(`${what} ${container} with envVar ${name} referencing secret.secretName="${secret}"`);
    }
    for (const { secretRef } of envFrom)
      if (secretRef !== undefined && !allowed.has(secretRef.name))
        refuse(`${what} ${container} with envFrom referencing secret.secretName="${secretRef.name}"`);
  };
  if (part === "ephemeral") {
    for (const container of spec?.ephemeralContainers ?? []) check("ephemeral container", container as corev1.Container);
    return;
  }
  for (const { secret } of spec?.volumes ?? [])
    if (secret !== undefined && !allowed.has(secret.secretName)) refuse(`volume with secret.secretName="${secret.secretName}"`);
  for (const container of spec?.initContainers ?? []) check("init container", container);
  for (const container of spec?.containers ?? []) check("container", container);
  const pullSecrets = new Set((account.imagePullSecrets ?? []).map(({ name }) => name));
  for (const [i, { name }] of (spec?.imagePullSecrets ?? []).entries())
    if (!pullSecrets.has(name)) refuse(`imagePullSecrets[${i}].name="${name}"`, "imagePullSecret");
}
