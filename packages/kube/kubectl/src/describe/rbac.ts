import { resources as builtIn } from "@lenj/client";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";
import { nameOf } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import { formatValue } from "../print/json.js";
import { sortBy } from "../print/order.js";
import { ignoreForbidden } from "./events.js";
import { annotations, field, fields, heading, type Lines, labels, multiline, section, table } from "./lines.js";

export const ruleHeaders = ["Resources", "Non-Resource URLs", "Resource Names", "Verbs"];

/** One row for each resource and name with all its verbs, and one for each URL and verb. */
export function ruleRows(rules: readonly rbacv1.PolicyRule[]): string[][] {
  const rows = new Map<string, { verbs: string[]; group?: string; resource?: string; name?: string; url?: string }>();
  for (const { verbs, apiGroups = [], resources = [], resourceNames = [""], nonResourceURLs = [] } of rules) {
    for (const group of apiGroups)
      for (const resource of resources)
        for (const name of resourceNames) {
          const key = [group, resource, name].join(" ");
          rows.set(key, { group, resource, name, verbs: [...new Set([...(rows.get(key)?.verbs ?? []), ...verbs])] });
        }
    for (const url of nonResourceURLs) for (const verb of verbs) rows.set(String(rows.size), { url, verbs: [verb] });
  }
  return sortBy([...rows.values()], ({ verbs, group, resource, name, url }) =>
    [verbs.join(" "), group, resource, name, url, ""].join("]"),
  ).map(({ verbs, group, resource = "", name = "", url = "" }) => [
    group ? resource.replace(/\/|$/, `.${group}$&`) : resource,
    `[${url}]`,
    `[${name}]`,
    formatValue(verbs),
  ]);
}

export function describeRole(role: rbacv1.Role): Lines {
  return [
    field("Name", role.metadata?.name),
    labels(role),
    annotations(role),
    section("PolicyRule", table(ruleHeaders, ruleRows(role.rules ?? [])), "<none>"),
  ];
}

export function describeBinding(binding: rbacv1.RoleBinding): Lines {
  const subjects = binding.subjects?.map(({ kind, name, namespace }) => [kind, name, namespace]);
  return [
    [field("Name", binding.metadata?.name), labels(binding), annotations(binding)],
    section("Role", fields({ Kind: binding.roleRef.kind, Name: binding.roleRef.name })),
    section("Subjects", table(["Kind", "Name", "Namespace"], subjects), "<none>"),
  ];
}

export async function describeServiceAccount(account: corev1.ServiceAccount, { api }: Invocation): Promise<Lines> {
  const secrets = await api.list({ type: builtIn.secrets, namespace: account.metadata?.namespace }).catch(ignoreForbidden);
  const tokens = secrets?.filter(({ metadata }) => metadata?.annotations?.["kubernetes.io/service-account.name"] === nameOf(account));
  const names = (label: string, list: readonly corev1.LocalObjectReference[] = []): string =>
    multiline(
      label,
      list.map(({ name = "" }) => name),
    );
  return [
    heading(account),
    names("Image pull secrets", account.imagePullSecrets),
    names("Mountable secrets", account.secrets),
    multiline("Tokens", tokens?.map(nameOf) ?? []),
  ];
}
