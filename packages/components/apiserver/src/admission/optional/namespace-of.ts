import { newNotFound } from "@lenj/apimachinery";
import type { KubeObject, ObjectReader } from "../../auth/ports.js";
import type { AdmissionAttributes } from "../ports.js";

const namespaces = { group: "", resource: "namespaces" };

/** The namespace that is written into; the store is asked where the cache has not heard of it yet. Throws NotFound. */
export async function namespaceOf(reader: ObjectReader, { namespace, signal }: AdmissionAttributes): Promise<KubeObject> {
  const known = reader.get(namespaces, undefined, namespace) ?? (await reader.getFresh(namespaces, undefined, namespace, signal));
  if (known === undefined) throw newNotFound(namespaces, namespace);
  return known;
}
