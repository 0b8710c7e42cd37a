// Somebody else says which images may run.
//
// IP1. An answer counts for a while for every pod with the same images and the same questions; a failure does not.
// IP2. Whether pods may run when nobody answers is the configuration's to say; the audit log then tells.
// Source: plugin/pkg/admission/imagepolicy.
import { newForbidden } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { ExpiringAnswers } from "../../auth/webhooks/response-cache.js";
import { callAgain, webhookBackoffMs } from "../../auth/webhooks/retry.js";
import type { WebhookCaller } from "../../core/webhook.js";
import type { AdmissionAttributes, AdmissionPlugin } from "../ports.js";
import { isMadeOrChanged } from "./pod-write.js";
import type { ImagePolicy } from "./rules.js";

export type ImagePolicyRules = Omit<ImagePolicy, "target"> & { readonly kubeConfigFile: string };

interface ImageReviewStatus {
  readonly allowed?: boolean;
  readonly reason?: string;
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

const auditPrefix = "imagepolicywebhook.image-policy.k8s.io/";
const askedAnnotation = ".image-policy.k8s.io/";
const answersMax = 1_024;
const timeoutMs = 30_000;
const secondMs = 1_000;
const minuteMs = 60 * secondMs;

/** Times are in seconds, the back-off in milliseconds; 0 is the default, -1 none. Throws Error that says what is wrong. */
export function readImagePolicy({ imagePolicy = {} }: { readonly imagePolicy?: Readonly<Record<string, unknown>> }): ImagePolicyRules {
  const { kubeConfigFile = "", allowTTL = 0, denyTTL = 0, retryBackoff = 0, defaultAllow = false } = imagePolicy;
  if (typeof kubeConfigFile !== "string" || kubeConfigFile === "") throw new Error("imagePolicy.kubeConfigFile is required");
  const timeOf = (
    name: string,
    value: unknown,
    of: { readonly unitMs: number; readonly leastMs: number; readonly mostMs: number; readonly usualMs: number },
  ): number => {
    if (value === 0) return of.usualMs;
    if (value === -1) return 0;
    const ms = Number(value) * of.unitMs;
    if (!(ms >= of.leastMs && ms <= of.mostMs))
      throw new Error(
        `imagePolicy.${name}: must be between ${of.leastMs / of.unitMs} and ${of.mostMs / of.unitMs}, got ${JSON.stringify(value)}`,
      );
    return ms;
  };
  const kept = { unitMs: secondMs, leastMs: secondMs, mostMs: 30 * minuteMs };
  return {
    kubeConfigFile,
    allowedMs: timeOf("allowTTL", allowTTL, { ...kept, usualMs: 5 * minuteMs }),
    deniedMs: timeOf("denyTTL", denyTTL, { ...kept, usualMs: 30 * secondMs }),
    backoffMs: timeOf("retryBackoff", retryBackoff, { unitMs: 1, leastMs: 1, mostMs: 5 * minuteMs, usualMs: webhookBackoffMs }),
    isOpenOnFailure: defaultAllow === true,
  };
}

export function imagePolicyWebhook({
  clock,
  webhooks,
  imagePolicy,
}: {
  readonly clock: Clock;
  readonly webhooks: WebhookCaller;
  readonly imagePolicy?: ImagePolicy;
}): AdmissionPlugin {
  const known = new ExpiringAnswers<ImageReviewStatus>(clock, answersMax);

  const ask = async (spec: object, policy: ImagePolicy, signal: AbortSignal): Promise<ImageReviewStatus> => {
    const key = JSON.stringify(spec);
    const before = known.get(key);
    if (before !== undefined) return before;
    const review = { apiVersion: "imagepolicy.k8s.io/v1alpha1", kind: "ImageReview", metadata: {}, spec, status: { allowed: false } };
    const { backoffMs } = policy;
    const answer = (await callAgain(webhooks, policy.target, review, { clock, timeoutMs, signal, backoffMs })) as
      | { readonly status?: ImageReviewStatus }
      | undefined;
    const status = answer?.status ?? {};
    known.set(key, status, status.allowed === true ? policy.allowedMs : policy.deniedMs);
    return status;
  };

  return {
    name: "ImagePolicyWebhook",
    handles: isMadeOrChanged,
    validate: async (write) => {
      const images = imagesOf(write);
      if (images === undefined || imagePolicy === undefined) return;
      const { resource, name, namespace, object, signal } = write;
      const asked = Object.entries(object?.metadata?.annotations ?? {}).filter(([key]) => key.includes(askedAnnotation));
      const spec = {
        containers: images.map((image) => ({ image })),
        ...(asked.length > 0 && { annotations: Object.fromEntries(asked) }),
        namespace,
      };
      const status = await ask(spec, imagePolicy, signal).catch((error: Error) => {
        if (!imagePolicy.isOpenOnFailure || signal.aborted) throw newForbidden(resource, name, error.message);
        write.addAuditAnnotation(`${auditPrefix}failed-open`, "true");
        return { allowed: true } as ImageReviewStatus;
      });
      for (const [key, value] of Object.entries(status.auditAnnotations ?? {})) write.addAuditAnnotation(`${auditPrefix}${key}`, value);
      if (status.allowed === true) return;
      const why = status.reason
        ? `image policy webhook backend denied one or more images: ${status.reason}`
        : "one or more images rejected by webhook backend";
      throw newForbidden(resource, name, why);
    },
  };
}

/** Undefined when the write is about no containers. */
function imagesOf({ resource, subresource, object }: AdmissionAttributes): (string | undefined)[] | undefined {
  if (resource.group !== "" || resource.resource !== "pods" || object === undefined) return undefined;
  const { spec } = object as corev1.Pod;
  if (subresource === "ephemeralcontainers") return (spec?.ephemeralContainers ?? []).map(({ image }) => image);
  if (subresource !== "") return undefined;
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ image }) => image);
}
