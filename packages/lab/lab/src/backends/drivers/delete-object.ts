import { ignoring } from "@lenj/base";
import { type ApiClient, isConflict, isNotFound } from "@lenj/client";
import type { ObjectReference } from "../../api/lab-client.js";

const timeoutMs = 10_000;

/** The UID precondition spares another object that has taken the name. */
export async function deleteObject(client: ApiClient, { namespace, name, uid, ...resource }: ObjectReference): Promise<void> {
  const options = { preconditions: { uid }, propagationPolicy: "Background", signal: AbortSignal.timeout(timeoutMs) } as const;
  await client.delete(resource, { name, ...(namespace !== "" && { namespace }) }, options).catch(ignoring(isNotFound, isConflict));
}
