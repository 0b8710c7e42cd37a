// The first server-side apply takes over the fields of client-side apply. Otherwise a field that is dropped from the manifest would stay.
import { applyMergePatch, type JSONValue } from "@lenj/apimachinery";
import type { metav1 } from "@lenj/proto/k8s";
import type { Api } from "./api.js";
import type { Target } from "./targets.js";
import { lastAppliedAnnotation, lastAppliedOf } from "./write.js";

function isClientSide({ operation, fieldsV1 = {} }: metav1.ManagedFieldsEntry): boolean {
  return operation === "Update" && JSON.stringify(fieldsV1).includes(`"f:${lastAppliedAnnotation}"`);
}

/** False if there was nothing to take over. */
export async function migrateToServerSide(api: Api, target: Target, manager: string): Promise<boolean> {
  let { object } = target;
  if (!object.metadata?.managedFields?.some(isClientSide)) return false;
  if (manager === "kubectl") {
    // The annotation gets its own manager, so that it stays for a later client-side apply.
    const metadata = { name: target.name, annotations: { [lastAppliedAnnotation]: lastAppliedOf(object) } };
    object = await api.patch(
      target,
      "apply",
      { apiVersion: object.apiVersion, kind: object.kind, metadata },
      { fieldManager: "kubectl-last-applied" },
    );
  }
  const { managedFields = [], resourceVersion } = object.metadata ?? {};
  const inherited = managedFields.filter(isClientSide).map(({ fieldsV1 }) => fieldsV1 as JSONValue);
  const heir = managedFields.find((entry) => entry.manager === manager && entry.operation === "Apply" && !entry.subresource);
  const entries = managedFields.flatMap((entry): object[] => {
    if (isClientSide(entry)) return heir === undefined ? [{ ...entry, manager, operation: "Apply" }] : [];
    return [
      entry === heir
        ? { ...entry, fieldsV1: inherited.reduce<JSONValue>((all, fields) => applyMergePatch(all, fields), entry.fieldsV1 as JSONValue) }
        : entry,
    ];
  });
  await api.patch(target, "merge", { metadata: { managedFields: entries, resourceVersion } }, {});
  return true;
}
