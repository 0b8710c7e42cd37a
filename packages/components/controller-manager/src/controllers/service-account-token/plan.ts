// What a Secret that holds a ServiceAccount's token should hold.

import { encodeBase64 } from "@lenj/base/bytes";
import { resources } from "@lenj/client";
import type { Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";

export const ACCOUNT_NAME = "kubernetes.io/service-account.name";
export const ACCOUNT_UID = "kubernetes.io/service-account.uid";

export interface ObservedTokenSecret {
  readonly object: corev1.Secret;
  /** The one that it names; undefined: there is none. */
  readonly account: corev1.ServiceAccount | undefined;
  /** PEM; empty: none. */
  readonly rootCA: string;
  readonly sign: (account: corev1.ServiceAccount) => string;
}

export function planTokenSecret({ object, account, rootCA, sign }: ObservedTokenSecret): Plan {
  const { annotations = {}, namespace = "" } = object.metadata ?? {};
  const resource = resources.secrets;
  const uid = account?.metadata?.uid ?? "";
  const remove = (because: string): Plan => ({ actions: [{ verb: "delete", resource, object, because }] });
  if (account === undefined) return remove("it names no ServiceAccount that exists");
  if (annotations[ACCOUNT_UID] && annotations[ACCOUNT_UID] !== uid) return remove("its ServiceAccount is gone");
  const base64 = (text: string): string => encodeBase64(text);
  const data: Record<string, string> = {
    ...(rootCA !== "" && { "ca.crt": base64(rootCA) }),
    namespace: object.data?.["namespace"] || base64(namespace),
    token: object.data?.["token"] || base64(sign(account)),
  };
  const isComplete = Object.entries(data).every(([field, value]) => object.data?.[field] === value);
  if (isComplete) return {};
  const metadata = { ...object.metadata, annotations: { ...annotations, [ACCOUNT_UID]: uid } };
  const filled = { ...object, metadata, data: { ...object.data, ...data } };
  return { actions: [{ verb: "update", resource, object: filled, because: "its ServiceAccount data is missing or outdated" }] };
}
