// Finds what changes the behaviour of an object of the Gateway API, and is not honoured: fields, annotations and attached policies. Pure.
//
// U1. Only fields that are known to be honoured are accepted, so that a field of a later version is refused too.
import { compileLabelSelector } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import type { metav1 } from "@lenj/proto/k8s";
import { unsupportedAnnotationOf } from "../controller-annotations.js";
import type { ObjectRef } from "./types.js";

/** Any custom resource that may name its targets as the Gateway API's policy attachment does. */
export interface Policy extends KubeObject {
  /** Whether its CRD says that it is for gateways. A service mesh has policies for Services too. */
  readonly isForGateways: boolean;
  readonly spec?: {
    readonly targetRef?: TargetRef;
    readonly targetRefs?: readonly TargetRef[];
    readonly targetSelectors?: readonly (metav1.LabelSelector & { readonly kind?: string })[];
  };
}

interface TargetRef extends ObjectRef {
  readonly sectionName?: string;
}

/** U1. `path` ends with a dot. An empty value, and "None", ask for nothing. */
export function unsupportedField(from: object | undefined, path: string, honoured: readonly string[]): string | undefined {
  const isSet = (value: unknown): boolean =>
    typeof value === "object" ? Object.values(value ?? {}).some(isSet) : value !== undefined && value !== "None";
  const [key] = Object.entries(from ?? {}).find(([name, value]) => !honoured.includes(name) && isSet(value)) ?? [];
  return key && `${path}${key} is not supported by Lenj`;
}

/** `section`: of a listener or port. Undefined finds the policies for any section. */
export function unsupportedPolicy(
  policies: readonly Policy[],
  kind: string,
  { metadata }: KubeObject,
  section?: string,
): string | undefined {
  const found = policies.find((policy) => {
    const { targetRef, targetRefs, targetSelectors } = policy.spec ?? {};
    const isNear = (namespace = policy.metadata?.namespace): boolean =>
      namespace === undefined || metadata?.namespace === undefined || namespace === metadata.namespace;
    const isNamed = (ref: TargetRef | undefined): boolean =>
      ref?.kind === kind &&
      ref.name === metadata?.name &&
      isNear(ref.namespace) &&
      (section === undefined || (ref.sectionName ?? section) === section);
    const isSelected = [targetSelectors ?? []]
      .flat()
      .some((selector) => selector.kind === kind && isNear() && compileLabelSelector(selector).matches(metadata?.labels ?? {}));
    return (kind !== "Service" || policy.isForGateways) && (isSelected || [targetRef, targetRefs].flat().some(isNamed));
  });
  return found && `${found.kind} ${found.metadata?.name} applies to ${kind} ${metadata?.name}, and is not supported by Lenj`;
}

export const unsupportedAttachment = (
  policies: readonly Policy[],
  kind: string,
  object: KubeObject,
  section?: string,
): string | undefined => unsupportedAnnotationOf(object) ?? unsupportedPolicy(policies, kind, object, section);
