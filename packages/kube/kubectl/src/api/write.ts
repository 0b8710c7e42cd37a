// Writes that honor --dry-run and --field-manager.
import { cloneJSON, isJSONObject } from "@lenj/apimachinery";
import { decode } from "@lenj/apimachinery/schema";
import type { KubeObject } from "@lenj/client";
import type { Invocation } from "../cli/invocation.js";
import { formatJSON } from "../print/json.js";
import { createPatch } from "./create-patch.js";
import { schemaOf, typeOfObject } from "./resource-types.js";
import type { Target } from "./targets.js";

export const lastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
export const lastAppliedOf = (object: KubeObject): string | undefined => object.metadata?.annotations?.[lastAppliedAnnotation];

/** Records the object in its own annotation, for the next client-side apply. */
export function withLastApplied(object: KubeObject): KubeObject {
  const { [lastAppliedAnnotation]: _, ...annotations } = object.metadata?.annotations ?? {};
  const applied = `${formatJSON({ ...object, metadata: { ...object.metadata, annotations } })}\n`;
  return { ...object, metadata: { ...object.metadata, annotations: { ...annotations, [lastAppliedAnnotation]: applied } } };
}

/** Lets `change` edit a copy of the object, and sends the difference. Undefined if there is none. */
export async function modify<T extends KubeObject>(
  call: Invocation,
  target: Target<T>,
  change: (object: T) => void,
): Promise<KubeObject | undefined> {
  const desired = cloneJSON(target.object);
  change(desired);
  call.record(desired);
  const patch = createPatch(target.object, desired);
  if (patch === undefined) return undefined;
  return call.dryRun === "client" ? desired : call.api.patch(target, patch.type, patch.body, call.writeQuery);
}

/** A built-in object as kubectl prints its Go type: with empty structs and null timestamps, and without empty lists and maps. */
export function typedForm<T extends KubeObject>(object: T): T {
  const schema = schemaOf(object);
  const plain: unknown = JSON.parse(JSON.stringify(object));
  const normal = { apiVersion: object.apiVersion, kind: object.kind, ...(schema && decode(schema, plain).object) };
  return JSON.parse(JSON.stringify(normal), (key, value: unknown) =>
    key === "metadata" && isJSONObject(value) ? { creationTimestamp: null, ...value } : value,
  ) as T;
}

/** Creates an object that was generated from flags. */
export async function createGenerated<T extends KubeObject>(call: Invocation, generated: T): Promise<KubeObject> {
  const type = typeOfObject(await call.types(), generated);
  if (type === undefined) throw new Error(`the server does not serve ${generated.kind} in ${generated.apiVersion}`);
  const namespace = type.namespaced ? (generated.metadata?.namespace ?? call.namespace) : undefined;
  const object = typedForm({ ...generated, metadata: { ...generated.metadata, ...(call.flags.has("namespace") && { namespace }) } });
  const body = call.flags.is("save-config") ? withLastApplied(object) : object;
  return call.dryRun === "client" ? body : call.api.create({ type, namespace }, body, call.writeQuery);
}
