// The objects of a write in the version in which somebody wants to see them.
import { formatAPIVersion, type GroupVersionKind } from "@lenj/apimachinery";
import type { KubeObject } from "../../auth/ports.js";
import type { ServedResources } from "../../resources/served-resources.js";
import type { AdmissionAttributes } from "../ports.js";

export interface VersionedObjects {
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
}

export function convertTo(
  resources: () => ServedResources,
  write: AdmissionAttributes,
  object: KubeObject,
  kind: GroupVersionKind,
): KubeObject | Promise<KubeObject> {
  const { resource, signal } = write;
  const own = {
    ...object,
    apiVersion: object.apiVersion ?? formatAPIVersion(write.kind.group, write.kind.version),
    kind: object.kind ?? write.kind.kind,
  };
  const apiVersion = formatAPIVersion(kind.group, kind.version);
  if (own.apiVersion === apiVersion) return own;
  return resources().find(resource.group, resource.version, resource.resource)?.convert(own, kind, signal) ?? own;
}

export async function versionedObjects(
  resources: () => ServedResources,
  write: AdmissionAttributes,
  kind: GroupVersionKind,
): Promise<VersionedObjects> {
  const { resource, oldObject } = write;
  // Go's types always have their structs, such as the status that a strategy has cleared.
  const { codec, declaration } = resources().find(resource.group, resource.version, resource.resource) ?? {};
  const isTyped = codec?.hasKind(write.kind) === true && (declaration?.definition === undefined || write.kind.group !== resource.group);
  const object = write.object && isTyped ? (codec.settle(write.object, write.kind) as KubeObject) : write.object;
  return {
    object: object && (await convertTo(resources, write, object, kind)),
    oldObject: oldObject && (await convertTo(resources, write, oldObject, kind)),
  };
}
