// Namespaces that are made for whoever writes into them, and ones that have to be there.
// Source: plugin/pkg/admission/namespace/{autoprovision,exists}.

import { hasReason, newNotFound } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { isMadeOrChanged } from "./pod-write.js";

const namespaces = { group: "", resource: "namespaces" };
const isWithin = ({ namespace, resource }: AdmissionAttributes): boolean =>
  namespace !== "" && !(resource.group === "" && resource.resource === "namespaces");

export function namespaceAutoProvision({
  reader,
  create,
}: Pick<AdmissionDependencies & AdmissionTools, "reader" | "create">): AdmissionPlugin {
  return {
    name: "NamespaceAutoProvision",
    handles: (operation) => operation === "CREATE",
    admit: async (write) => {
      const { namespace, dryRun, signal } = write;
      if (dryRun || !isWithin(write) || reader.get(namespaces, undefined, namespace) !== undefined) return;
      await create(namespaces, { metadata: { name: namespace } }, signal).catch(ignoring(hasReason("AlreadyExists")));
    },
  };
}

export function namespaceExists({ reader }: Pick<AdmissionDependencies, "reader">): AdmissionPlugin {
  return {
    name: "NamespaceExists",
    handles: (operation) => isMadeOrChanged(operation) || operation === "DELETE",
    validate: async (write) => {
      const { namespace, signal } = write;
      if (!isWithin(write) || reader.get(namespaces, undefined, namespace) !== undefined) return;
      if ((await reader.getFresh(namespaces, undefined, namespace, signal)) === undefined) throw newNotFound(namespaces, namespace);
    },
  };
}
