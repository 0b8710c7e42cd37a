// API objects that an experiment created. The lab deletes them when the experiment's session ends, however the command exits.
import { type ApiClient, type GroupVersionResource, isConflict, isNotFound, type KubeObject } from "@lenj/client";
import type { LabChange } from "../../backends/fault-keeper.js";
import type { Session } from "./control-client.js";

const deleteTimeoutMs = 10_000;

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

/** The lab's side. The UID precondition spares another object that has taken the name. */
export function sessionObject(client: Pick<ApiClient, "delete">, parameter: (name: string) => string | undefined): LabChange {
  const [group = "", version = "", resource = "", name = "", uid = ""] = ["group", "version", "resource", "name", "uid"].map(parameter);
  if (uid === "") throw new Error("Parameter uid is missing");
  const namespace = parameter("namespace");
  const undo = async (): Promise<string> => {
    const options = { preconditions: { uid }, propagationPolicy: "Background", signal: AbortSignal.timeout(deleteTimeoutMs) } as const;
    await client
      .delete({ group, version, resource }, { name, ...(namespace !== undefined && { namespace }) }, options)
      .catch((error: unknown) => {
        if (!isNotFound(error) && !isConflict(error)) throw error;
      });
    return `deleted ${resource}/${name}`;
  };
  return { subject: "experiment", text: `created ${resource}/${name}`, undo };
}
