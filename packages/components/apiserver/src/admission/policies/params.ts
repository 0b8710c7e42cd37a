// The parameters with which a binding runs its policy. Source: k8s.io/apiserver pkg/admission/plugin/policy/generic/policy_dispatcher.go.
import { compileLabelSelector, parseAPIVersion } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import type { ServedResources } from "../../resources/served-resources.js";

/** One evaluation for each; null: without. Throws Error when the binding makes no sense. */
export function findParams(
  resources: ServedResources,
  {
    paramKind,
    paramRef,
  }: { paramKind?: admissionregistrationv1.ParamKind | undefined; paramRef?: admissionregistrationv1.ParamRef | undefined },
  namespace: string,
): readonly (KubeObject | null)[] {
  if (paramKind === undefined || paramRef === undefined) return [null];
  const { apiVersion = "", kind = "" } = paramKind;
  const served = resources.byKind({ ...parseAPIVersion(apiVersion), kind });
  const store = served?.store;
  if (served === undefined || store === undefined) throw new Error(`paramKind kind \`${apiVersion}, Kind=${kind}\` not known`);
  const isNamespaced = served.declaration.scope === "Namespaced";
  if (!isNamespaced && paramRef.namespace) throw new Error("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
  const within = paramRef.namespace || namespace;
  if (isNamespaced && within === "")
    throw new Error("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
  const found = find();
  if (found.length === 0 && paramRef.parameterNotFoundAction !== "Allow")
    throw new Error("no params found for policy binding with `Deny` parameterNotFoundAction");
  return found.map((object) => ({ apiVersion, kind, ...object }));

  function find(): readonly KubeObject[] {
    const cache = (store as NonNullable<typeof store>).cache;
    if (paramRef?.name) {
      const state = cache.get((store as NonNullable<typeof store>).keyOf(within, paramRef.name));
      return state === undefined ? [] : [state.object as KubeObject];
    }
    const selector = compileLabelSelector((paramRef?.selector ?? {}) as never);
    const states = cache.list({ keyPrefix: isNamespaced ? `${within}/` : "", exactKey: undefined, matches: undefined });
    return states.map((state) => state.object as KubeObject).filter(({ metadata }) => selector.matches(metadata?.labels));
  }
}
