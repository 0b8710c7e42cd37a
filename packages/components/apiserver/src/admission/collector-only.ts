// What the garbage collector may change in an object without the permissions that its content needs.
import { semanticEqual } from "@lenj/apimachinery";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionAttributes } from "./ports.js";

export const changesOnlyCollectorFields = ({ object, oldObject }: AdmissionAttributes): boolean =>
  object !== undefined && oldObject !== undefined && semanticEqual(lasting(object), lasting(oldObject));

function lasting({ apiVersion: _apiVersion, kind: _kind, metadata = {}, ...rest }: KubeObject): object {
  const { ownerReferences: _owners, finalizers: _finalizers, managedFields: _fields, resourceVersion: _version, ...kept } = metadata;
  return { ...rest, metadata: kept };
}
