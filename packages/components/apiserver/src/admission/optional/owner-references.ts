// Who names an owner could have the object deleted with it, and who blocks the owner's deletion decides over the owner: both need the right to.
// Source: plugin/pkg/admission/gc.
import { newForbidden, type OwnerReference, parseAPIVersion, semanticEqual } from "@lenj/apimachinery";
import type { AuthorizerAttributes, KubeObject } from "../../auth/ports.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { isMadeOrChanged } from "./pod-write.js";

type Question = Pick<AuthorizerAttributes, "verb" | "apiGroup" | "apiVersion" | "resource" | "subresource" | "namespace" | "name">;

const anyFinalizer = { verb: "update", apiGroup: "*", apiVersion: "*", resource: "*", subresource: "finalizers", namespace: "", name: "*" };
const ownersOf = (object: KubeObject | undefined): readonly OwnerReference[] => object?.metadata?.ownerReferences ?? [];

export function ownerReferences({
  authorizer,
  resources,
}: Pick<AdmissionDependencies & AdmissionTools, "authorizer" | "resources">): AdmissionPlugin {
  /** Undefined when it is allowed; otherwise why not. */
  const refusalOf = async ({ user, signal }: AdmissionAttributes, question: Question): Promise<string | undefined> => {
    const answer = await authorizer?.authorize({ user, isResourceRequest: true, path: "", ...question }, signal);
    return answer?.decision === "allow" ? undefined : (answer?.reason ?? "");
  };

  const checkOwner = async (write: AdmissionAttributes, { apiVersion, kind, name }: OwnerReference): Promise<void> => {
    const { group, version } = parseAPIVersion(apiVersion);
    const served = resources().byKind({ group, version, kind });
    if (served === undefined)
      throw newForbidden(
        write.resource,
        write.name,
        `cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion ${apiVersion} Kind ${kind}: no matches for kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)}`,
      );
    const { plural: resource, scope } = served.declaration;
    const about = { apiGroup: group, apiVersion: version, resource, subresource: "finalizers", name };
    const reason = await refusalOf(write, { verb: "update", ...about, namespace: scope === "Namespaced" ? write.namespace : "" });
    if (reason !== undefined)
      throw newForbidden(
        write.resource,
        write.name,
        `cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: ${reason}, <nil>`,
      );
  };

  return {
    name: "OwnerReferencesPermissionEnforcement",
    handles: isMadeOrChanged,
    validate: async (write) => {
      const { operation, resource, subresource, namespace, name, object, oldObject } = write;
      // The status of a pod keeps its owners whatever is written.
      if (resource.group === "" && resource.resource === "pods" && subresource === "status") return;
      const [owners, before] = [ownersOf(object), ownersOf(oldObject)];
      if (semanticEqual(owners, before)) return;
      if (operation !== "CREATE") {
        const about = { apiGroup: resource.group, apiVersion: resource.version, resource: resource.resource, subresource, namespace, name };
        const reason = await refusalOf(write, { verb: "delete", ...about });
        if (reason !== undefined)
          throw newForbidden(resource, name, `cannot set an ownerRef on a resource you can't delete: ${reason}, <nil>`);
      }
      const blocked = new Set(before.filter(({ blockOwnerDeletion }) => blockOwnerDeletion === true).map(({ uid }) => uid));
      const blocking = owners.filter(({ uid, blockOwnerDeletion }) => blockOwnerDeletion === true && !blocked.has(uid));
      if (blocking.length === 0 || (await refusalOf(write, anyFinalizer)) === undefined) return;
      for (const owner of blocking) await checkOwner(write, owner);
    },
  };
}
