// API objects that an experiment created. The lab deletes them when the experiment's session ends, however the command exits.
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import type { Session } from "./control-client.js";

/** The command's side: has the lab delete `object` at the end of the session. */
export async function deleteWithSession(session: Session, resource: GroupVersionResource, { metadata }: KubeObject): Promise<void> {
  const { name, namespace, uid } = metadata ?? {};
  await session.post("/session-object", {
    group: resource.group,
    version: resource.version,
    resource: resource.resource,
    name,
    namespace,
    uid,
  });
}
