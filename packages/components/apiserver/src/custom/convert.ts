// Objects of a custom resource from one version into another.
//
// C1. Strategy None changes only apiVersion.
// C2. A webhook gets all objects of a batch in one review. It may change labels and annotations; all other metadata stays.
// C3. Nothing is pruned or defaulted here (see versions.ts).
// C4. An object in a version that the definition no longer has cannot be converted.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/conversion.

import {
  cloneJSON,
  FieldPath,
  formatAPIVersion,
  formatFieldError,
  type GroupVersionKind,
  isJSONObject,
  type KubernetesObject,
  newPlainError,
  validateAnnotations,
  validateLabels,
} from "@lenj/apimachinery";
import { equalJSON, unlessAborted } from "@lenj/base";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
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

export const convertByName: ConvertAll = (objects, to) => {
  const apiVersion = formatAPIVersion(to.group, to.version);
  return objects.map((object) => (object.apiVersion === apiVersion ? object : { ...object, apiVersion }));
};

export function convertOnlyFrom(apiVersions: ReadonlySet<string | undefined>, convert: ConvertAll): ConvertAll {
  return (objects, to, signal) => {
    const lost = objects.find(({ apiVersion }) => !apiVersions.has(apiVersion));
    if (lost !== undefined) throw newPlainError(`request to convert CR from an invalid group/version: ${lost.apiVersion ?? ""}`);
    return convert(objects, to, signal);
  };
}

export interface WebhookConversion {
  readonly webhook: apiextensionsv1.WebhookConversion;
  readonly caller: WebhookCaller;
  readonly newUID: () => string;
}

export function convertByWebhook({ webhook, caller, newUID }: WebhookConversion): ConvertAll {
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
    // As upstream, the call outlives a client that leaves.
    const answer = await unlessAborted(caller.call(webhook.clientConfig ?? {}, review, { timeoutMs: webhookTimeoutMs }), signal);
    const converted = convertedObjects(answer, { uid, reviewVersion, count: objects.length });
    return converted.map((object, position) => restoreMetadata(objects[position] as KubernetesObject, object, desiredAPIVersion));
  };
  return (objects, to, signal) => {
    const apiVersion = formatAPIVersion(to.group, to.version);
    // An apply that prunes every field leaves an object that has only its type.
    if (objects.every((object) => Object.keys(object).length === 2)) return convertByName(objects, to);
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
        const what = error instanceof InvalidResult ? "returned" : "failed:";
        throw newPlainError(`conversion webhook for ${first.apiVersion}, Kind=${to.kind} ${what} ${error.message}`);
      },
    );
  };
}

/** The webhook reported success, but its objects cannot be used. */
class InvalidResult extends Error {}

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
  if (objects.length !== expected.count) throw new InvalidResult(`${objects.length} objects, expected ${expected.count}`);
  return objects;
}

function restoreMetadata(original: KubernetesObject, converted: KubernetesObject, apiVersion: string): KubernetesObject {
  const given: KubernetesObject = isJSONObject(converted) ? converted : {};
  if (given.apiVersion !== apiVersion)
    throw new InvalidResult(`invalid object at index 0: invalid groupVersion (expected ${apiVersion}, received ${given.apiVersion ?? ""})`);
  if (given.kind !== original.kind)
    throw new InvalidResult(`invalid object at index 0: invalid kind (expected ${original.kind ?? ""}, received ${given.kind ?? ""})`);
  for (const field of ["name", "namespace", "uid"] as const) {
    const [before, after] = [original.metadata?.[field] ?? "", given.metadata?.[field] ?? ""];
    const shown = field === "uid" ? "UID" : field;
    if (before !== after) throw new InvalidResult(`invalid object: must have the same ${shown}: ${before} != ${after}`);
  }
  if (!isJSONObject(given.metadata)) throw new InvalidResult("invalid metadata: missing metadata in converted object");
  const metadata = cloneJSON(original.metadata ?? {});
  for (const field of ["labels", "annotations"] as const) {
    const value: unknown = given.metadata[field];
    if (value === undefined || value === null) delete metadata[field];
    else if (!equalJSON(value, metadata[field])) metadata[field] = checkedStrings(field, value);
  }
  return { ...given, metadata };
}

function checkedStrings(field: "labels" | "annotations", value: unknown): Record<string, string> {
  if (!isJSONObject(value))
    throw new InvalidResult(`invalid metadata: invalid metadata.${field} of type ${goTypeOf(value)} in converted object`);
  for (const [key, text] of Object.entries(value))
    if (typeof text !== "string")
      throw new InvalidResult(`invalid metadata: metadata.${field}[${key}] must be a string, but is ${goTypeOf(text)} in converted object`);
  const strings = value as Record<string, string>;
  // Upstream's path has the singular.
  const errors =
    field === "labels"
      ? validateLabels(strings, FieldPath.of("metadata", "labels"))
      : validateAnnotations(strings, FieldPath.of("metadata", "annotation"));
  const texts = [...new Set(errors.map(formatFieldError))];
  if (texts.length > 0) throw new InvalidResult(`invalid metadata: ${texts.length === 1 ? texts[0] : `[${texts.join(", ")}]`}`);
  return strings;
}

function goTypeOf(value: unknown): string {
  if (value === null) return "<nil>";
  if (typeof value === "object") return Array.isArray(value) ? "[]interface {}" : "map[string]interface {}";
  if (typeof value === "string") return "string";
  if (typeof value === "boolean") return "bool";
  return typeof value === "bigint" || Number.isInteger(value) ? "int64" : "float64";
}
