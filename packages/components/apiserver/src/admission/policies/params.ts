// The parameters with which a binding runs its policy. Source: k8s.io/apiserver pkg/admission/plugin/policy/generic/policy_dispatcher.go.
import { compileLabelSelector, formatAPIVersion, parseAPIVersion } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { type ServedResource, type ServedResources, storeOf } from "../../resources/served-resources.js";

export function paramResource(
  resources: ServedResources,
  { apiVersion = "", kind = "" }: admissionregistrationv1.ParamKind,
): ServedResource | Error {
  const { group, version } = parseAPIVersion(apiVersion);
  const served = resources.byKind({ group, version, kind });
  return served?.store === undefined
    ? new Error(`failed to find resource referenced by paramKind: '${group}/${version}, Kind=${kind}'`)
    : served;
}

/** One evaluation for each; null: without. Throws Error when the binding makes no sense. */
export function findParams(
  served: ServedResource | undefined,
  paramRef: admissionregistrationv1.ParamRef | undefined,
  namespace: string,
): readonly (KubeObject | null)[] {
  if (served === undefined || paramRef === undefined) return [null];
  const { group, version, kind } = served.declaration.gvk;
  const apiVersion = formatAPIVersion(group, version);
  const store = storeOf(served);
  const isNamespaced = served.declaration.scope === "Namespaced";
  if (!isNamespaced && paramRef.namespace) throw new Error("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
  const within = paramRef.namespace || namespace;
  if (isNamespaced && within === "")
    throw new Error("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
  const found = find();
  if (found.length === 0 && paramRef.parameterNotFoundAction !== "Allow")
    throw new Error("no params found for policy binding with `Deny` parameterNotFoundAction");
  // Upstream reads the kinds of client-go from informers that drop managedFields.
  const isTrimmed = served.declaration.definition === undefined && !/^api(extensions|registration)\.k8s\.io$/.test(group);
  return found.map((object) => {
    const { managedFields: _, ...trimmed } = object.metadata ?? {};
    return { apiVersion, kind, ...object, ...(isTrimmed && { metadata: trimmed }) };
  });

  function find(): readonly KubeObject[] {
    const cache = store.cache;
    if (paramRef?.name) {
      const state = cache.get(store.keyOf(within, paramRef.name));
      return state === undefined ? [] : [state.object as KubeObject];
    }
    const selector = compileLabelSelector((paramRef?.selector ?? {}) as never);
    const states = cache.list({ keyPrefix: isNamespaced ? `${within}/` : "", exactKey: undefined, matches: undefined });
    return states.map((state) => state.object as KubeObject).filter(({ metadata }) => selector.matches(metadata?.labels));
  }
}
