// Which flow a request belongs to. Pure. Source: k8s.io/apiserver pkg/util/flowcontrol/rule.go.
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import type { AuthorizerAttributes, KubeObject, UserInfo } from "../../auth/ports.js";
import { parseAccountUser } from "../../auth/service-accounts/names.js";

export type FlowSchema = KubeObject & flowcontrolv1.FlowSchema;

/** The one that is asked first comes first. */
export function bySchemaPrecedence(a: FlowSchema, b: FlowSchema): number {
  const precedence = (a.spec?.matchingPrecedence ?? 0) - (b.spec?.matchingPrecedence ?? 0);
  return precedence !== 0 ? precedence : (a.metadata?.name ?? "") < (b.metadata?.name ?? "") ? -1 : 1;
}

export function matchesSchema({ spec }: FlowSchema, attributes: AuthorizerAttributes): boolean {
  return (spec?.rules ?? []).some(
    ({ subjects = [], resourceRules = [], nonResourceRules = [] }) =>
      subjects.some((subject) => isSubject(subject, attributes.user)) &&
      (attributes.isResourceRequest
        ? resourceRules.some((rule) => coversResource(rule, attributes))
        : nonResourceRules.some(
            ({ verbs, nonResourceURLs }) => names(verbs, attributes.verb) && coversPath(nonResourceURLs, attributes.path),
          )),
  );
}

/** Requests of one flow wait behind each other. */
export function flowOf({ spec, metadata }: FlowSchema, { user, namespace }: AuthorizerAttributes): string {
  const type = spec?.distinguisherMethod?.type;
  return `${metadata?.name}/${type === "ByUser" ? user.username : type === "ByNamespace" ? namespace : ""}`;
}

const names = (wanted: readonly string[] | undefined, item: string): boolean =>
  wanted?.some((name) => name === "*" || name === item) === true;

function isSubject({ kind, user, group, serviceAccount }: flowcontrolv1.Subject, { username, groups }: UserInfo): boolean {
  if (kind === "User") return names([user?.name ?? ""], username);
  if (kind === "Group") return group?.name === "*" || groups.includes(group?.name ?? "");
  const account = parseAccountUser(username);
  return account !== undefined && serviceAccount?.namespace === account.namespace && names([serviceAccount.name ?? ""], account.name);
}

function coversResource(rule: flowcontrolv1.ResourcePolicyRule, attributes: AuthorizerAttributes): boolean {
  const { verb, apiGroup, resource, subresource, namespace } = attributes;
  return (
    names(rule.verbs, verb) &&
    names(rule.apiGroups, apiGroup) &&
    names(rule.resources, subresource === "" ? resource : `${resource}/${subresource}`) &&
    (namespace === "" ? rule.clusterScope === true : names(rule.namespaces, namespace))
  );
}

function coversPath(wanted: readonly string[] = [], path: string): boolean {
  return wanted.some((url) => url === "*" || url === path || path.startsWith(url.replace(/\/?\*?$/, "/")));
}
