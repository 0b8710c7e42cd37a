import { ignoring } from "@lenj/base";
import { type ApiClient, isConflict, isInvalid, isNotFound } from "@lenj/client";
import type { ObjectReference } from "../../api/lab-client.js";

const timeoutMs = 10_000;

/** With `undoPatch`, patches the object instead. The UID precondition spares another object that has taken the name. */
export async function deleteObject(client: ApiClient, { namespace, name, uid, undoPatch, ...resource }: ObjectReference): Promise<void> {
  const key = { name, ...(namespace !== "" && { namespace }) };
  const signal = AbortSignal.timeout(timeoutMs);
  if (undoPatch === undefined) {
    const options = { preconditions: { uid }, propagationPolicy: "Background", signal } as const;
    await client.delete(resource, key, options).catch(ignoring(isNotFound, isConflict));
    return;
  }
  const patch = JSON.parse(undoPatch) as { metadata?: object };
  const body = { ...patch, metadata: { ...patch.metadata, uid } };
  await client.patch(resource, key, { type: "merge", body }, { signal }).catch(ignoring(isNotFound, isConflict, isInvalid));
}
