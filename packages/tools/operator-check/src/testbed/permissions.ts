// Compares an operator's requests with the roles that its setup gives it. Pure.
import { allows } from "@lenj/apiserver/rbac-rules";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { Check } from "../check.js";
import type { PermissionReport } from "../result.js";
import type { Access } from "../testbed.js";
import { formatName, grantsOf } from "./objects.js";

/** Admission checks these, so no request shows whether they are needed. */
const isIndirect = (verb: string, resource: string): boolean =>
  ["bind", "escalate", "impersonate", "use", "approve", "sign", "attest"].includes(verb) || resource.endsWith("/finalizers");

export function reportPermissions(
  { setup, serviceAccount }: Pick<Check, "setup" | "serviceAccount">,
  accesses: readonly Access[],
): PermissionReport | undefined {
  if (serviceAccount === undefined) return undefined;
  const permissions = grantsOf(setup)
    .filter(({ account }) => formatName(account) === formatName(serviceAccount))
    .flatMap(({ namespace, rules }) => rules.flatMap((rule) => permissionsOf(rule, namespace)));
  const needed = accesses.flatMap((access) => verbsOf(access).map((verb) => ({ ...access, verb })));
  const used = new Set(permissions.filter(({ covers }) => needed.some(covers)).map(({ text }) => text));
  // Admission also responds with 403, to requests that the roles allow.
  const missing = accesses.filter((access) => access.isDenied).filter((access) => !permissions.some(({ covers }) => covers(access)));
  // The roles allow it for other objects.
  const describe = (access: Access): string =>
    permissions.some(({ text }) => text === format(access))
      ? `${format(access)} ${access.name && `named ${access.name} `}${access.namespace ? `in ${access.namespace}` : "in the whole cluster"}`
      : format(access);
  return {
    missing: [...new Set(missing.map(describe))].sort(),
    unused: [...new Set(permissions.map(({ text }) => text))].filter((text) => !used.has(text)).sort(),
  };
}

/** An informer falls back from a streaming watch to a list, a WebSocket needs two verbs, and server-side apply may create. */
function verbsOf(access: Access): string[] {
  if (access.verb === "watch") return ["watch", "list"];
  if (/^pods\/(exec|attach|portforward)$/.test(access.resource)) return ["get", "create"];
  return access.verb === "patch" ? ["patch", "create"] : [access.verb];
}

/** One for each verb on each resource. */
function permissionsOf(rule: rbacv1.PolicyRule, namespace: string | undefined): { text: string; covers: (access: Access) => boolean }[] {
  return (rule.apiGroups ?? []).flatMap((group) =>
    (rule.resources ?? []).flatMap((resource) =>
      (rule.verbs ?? [])
        .filter((verb) => !isIndirect(verb, resource))
        .map((verb) => ({
          text: format({ verb, group, resource }),
          covers: (access: Access) =>
            (namespace ?? access.namespace) === access.namespace &&
            isAllowed({ ...rule, apiGroups: [group], resources: [resource], verbs: [verb] }, access),
        })),
    ),
  );
}

function isAllowed(rule: rbacv1.PolicyRule, access: Access): boolean {
  const [resource = "", subresource = ""] = access.resource.split("/");
  const user = { username: "", groups: [] };
  return allows(rule, {
    ...access,
    user,
    isResourceRequest: true,
    apiGroup: access.group,
    apiVersion: "",
    resource,
    subresource,
    path: "",
  });
}

const format = ({ verb, group, resource }: Pick<Access, "verb" | "group" | "resource">): string =>
  `${verb} ${group && `${group}/`}${resource}`;
