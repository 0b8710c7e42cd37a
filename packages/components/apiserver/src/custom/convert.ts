// Objects of a custom resource from one version into another.
//
// C1. Strategy None changes the version's name alone; what the other version does not know is pruned, and its defaults are filled in.
// C2. A webhook gets all objects of a batch in one review. It may change labels and annotations; all other metadata stays.
// C3. What comes back is in the normal form of the version asked for.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/conversion.
import { cloneJSON, formatAPIVersion, type GroupVersionKind, isJSONObject, type KubernetesObject, newPlainError } from "@lenj/apimachinery";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import type { ObjectCodec } from "../core/codec.js";
import type { WebhookCaller } from "../core/webhook.js";
import type { Awaitable } from "../resources/version-form.js";

/** Answers in the order of `objects`. Objects that are of the version already are given back as they are. */
export type ConvertAll = (
  objects: readonly KubernetesObject[],
  to: GroupVersionKind,
  signal?: AbortSignal,
) => Awaitable<readonly KubernetesObject[]>;

/** Source: k8s.io/apiserver pkg/util/webhook (client without a timeout of its own: 30 seconds). */
const webhookTimeoutMs = 30_000;

export function convertByName(codec: ObjectCodec): ConvertAll {
  return (objects, to) => {
    const apiVersion = formatAPIVersion(to.group, to.version);
    return objects.map((object) => (object.apiVersion === apiVersion ? object : codec.normalize({ ...object, apiVersion }, to).object));
  };
}

export interface WebhookConversion {
  readonly webhook: apiextensionsv1.WebhookConversion;
  readonly caller: WebhookCaller;
  readonly codec: ObjectCodec;
  readonly newUID: () => string;
}

export function convertByWebhook({ webhook, caller, codec, newUID }: WebhookConversion): ConvertAll {
  const reviewVersion = (webhook.conversionReviewVersions ?? []).find((version) => version === "v1" || version === "v1beta1");
  const convert = async (objects: readonly KubernetesObject[], to: GroupVersionKind, signal?: AbortSignal): Promise<KubernetesObject[]> => {
    if (reviewVersion === undefined) throw new Error("no supported conversion review versions");
    const desiredAPIVersion = formatAPIVersion(to.group, to.version);
    const uid = newUID();
    const review = {
      kind: "ConversionReview",
      apiVersion: `apiextensions.k8s.io/${reviewVersion}`,
      request: { uid, desiredAPIVersion, objects },
    };
    const answer = await caller.call(webhook.clientConfig ?? {}, review, { timeoutMs: webhookTimeoutMs, signal });
    const converted = convertedObjects(answer, { uid, reviewVersion, count: objects.length });
    return converted.map((object, position) => {
      const restored = restoreMetadata(objects[position] as KubernetesObject, object, desiredAPIVersion);
      return codec.normalize(restored, to).object;
    });
  };
  return (objects, to, signal) => {
    const apiVersion = formatAPIVersion(to.group, to.version);
    const others = objects.filter((object) => object.apiVersion !== apiVersion);
    const [first] = others;
    if (first === undefined) return objects;
    return convert(others, to, signal).then(
      (converted) => {
        let next = 0;
        return objects.map((object) => (object.apiVersion === apiVersion ? object : (converted[next++] as KubernetesObject)));
      },
      (error: Error) => {
        signal?.throwIfAborted();
        throw newPlainError(`conversion webhook for ${first.apiVersion}, Kind=${to.kind} failed: ${error.message}`);
      },
    );
  };
}

function convertedObjects(answer: unknown, expected: { uid: string; reviewVersion: string; count: number }): KubernetesObject[] {
  const { apiVersion, kind, response } = (isJSONObject(answer) ? answer : {}) as Record<string, unknown>;
  const isStrict = expected.reviewVersion === "v1";
  if (isStrict && (apiVersion !== "apiextensions.k8s.io/v1" || kind !== "ConversionReview"))
    throw new Error(
      `expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, got ${String(apiVersion)}, Kind=${String(kind)}`,
    );
  if (!isJSONObject(response)) throw new Error("no response provided");
  const { uid, result, convertedObjects } = response as Record<string, unknown>;
  if (isStrict && uid !== expected.uid)
    throw new Error(`expected response.uid=${JSON.stringify(expected.uid)}, got ${JSON.stringify(uid ?? "")}`);
  const { status, message } = (isJSONObject(result) ? result : {}) as { status?: string; message?: string };
  if (status !== "Success") throw new Error(message || `response.result.status was '${status ?? ""}', not 'Success'`);
  const objects = Array.isArray(convertedObjects) ? (convertedObjects as KubernetesObject[]) : [];
  if (objects.length !== expected.count) throw new Error(`returned ${objects.length} objects, expected ${expected.count}`);
  return objects;
}

function restoreMetadata(original: KubernetesObject, converted: KubernetesObject, apiVersion: string): KubernetesObject {
  if (typeof converted !== "object" || converted === null) throw new Error("returned invalid converted object");
  if (converted.apiVersion !== apiVersion)
    throw new Error(`returned invalid object: invalid groupVersion (expected ${apiVersion}, received ${converted.apiVersion ?? ""})`);
  if (converted.kind !== original.kind)
    throw new Error(`returned invalid object: invalid kind (expected ${original.kind ?? ""}, received ${converted.kind ?? ""})`);
  if (typeof converted.metadata !== "object" || converted.metadata === null)
    throw new Error("returned invalid metadata: missing metadata in converted object");
  for (const field of ["name", "namespace", "uid"] as const) {
    const [before, after] = [original.metadata?.[field] ?? "", converted.metadata[field] ?? ""];
    const shown = field === "uid" ? "UID" : field;
    if (before !== after) throw new Error(`returned invalid object: must have the same ${shown}: ${before} != ${after}`);
  }
  const { labels, annotations } = converted.metadata;
  const { labels: _labels, annotations: _annotations, ...kept } = cloneJSON(original.metadata ?? {});
  return { ...converted, metadata: { ...kept, ...(labels && { labels }), ...(annotations && { annotations }) } };
}
