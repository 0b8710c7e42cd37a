// How service accounts are called as users. Source: k8s.io/apiserver pkg/authentication/serviceaccount/util.go.
import { isDNS1123Label, isDNS1123Subdomain } from "@lenj/apimachinery";

export interface AccountName {
  readonly namespace: string;
  readonly name: string;
}

export function formatAccountUser({ namespace, name }: AccountName): string {
  return `system:serviceaccount:${namespace}:${name}`;
}

/** Undefined for users that are no service accounts. */
export function parseAccountUser(username: string): AccountName | undefined {
  const match = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(username);
  if (match === null) return undefined;
  const [, namespace, name] = match as unknown as [string, string, string];
  return isDNS1123Label(namespace).length === 0 && isDNS1123Subdomain(name).length === 0 ? { namespace, name } : undefined;
}

export function accountGroups(namespace: string): string[] {
  return ["system:serviceaccounts", `system:serviceaccounts:${namespace}`];
}
