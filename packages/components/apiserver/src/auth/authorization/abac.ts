// Authorizes by a file with one policy in each line. Pure. Source: pkg/auth/authorizer/abac, pkg/apis/abac.
import type { Authorizer, UserInfo } from "../ports.js";

interface Policy {
  readonly user?: string;
  readonly group?: string;
  readonly readonly?: boolean;
  readonly apiGroup?: string;
  readonly resource?: string;
  readonly namespace?: string;
  readonly nonResourcePath?: string;
}

const readVerbs = ["get", "list", "watch"];
const everybody = { user: "", group: "system:authenticated" };
const names = (wanted = "", value: string): boolean => wanted === "*" || wanted === value;

/** Throws Error for a line that is no JSON. */
export function abacAuthorizer(text: string): Authorizer {
  const policies = text.split("\n").flatMap((line) => (/^\s*(#|$)/.test(line) ? [] : parsePolicy(line)));
  const policiesOf = ({ username, groups }: UserInfo): Policy[] =>
    policies.filter(({ user, group }) => (user || group) && (!user || user === username) && (!group || groups.includes(group)));
  return {
    authorize: ({ user, verb, isResourceRequest, apiGroup, resource, namespace, path }) => {
      const isAllowed = policiesOf(user).some(({ nonResourcePath = "", ...policy }) => {
        if (policy.readonly === true && !readVerbs.includes(verb)) return false;
        if (isResourceRequest)
          return names(policy.namespace, namespace) && names(policy.resource, resource) && names(policy.apiGroup, apiGroup);
        return nonResourcePath.endsWith("*") ? path.startsWith(nonResourcePath.slice(0, -1)) : nonResourcePath === path;
      });
      return isAllowed ? { decision: "allow", reason: "" } : { decision: "noOpinion", reason: "No policy matched." };
    },
    rulesFor: (user, namespace) => {
      const own = policiesOf(user).flatMap((policy) =>
        names(policy.namespace, namespace) ? { ...policy, verbs: policy.readonly === true ? readVerbs : ["*"] } : [],
      );
      return {
        resourceRules: own.flatMap(({ verbs, apiGroup = "", resource }) =>
          resource ? { verbs, apiGroups: [apiGroup], resources: [resource] } : [],
        ),
        nonResourceRules: own.flatMap(({ verbs, nonResourcePath }) =>
          nonResourcePath ? { verbs, nonResourceURLs: [nonResourcePath] } : [],
        ),
        incomplete: false,
      };
    },
  };
}

/** In a line without an apiVersion, an absent field matches everything. */
function parsePolicy(line: string): Policy {
  const { apiVersion, spec = {}, ...old } = JSON.parse(line) as Policy & { apiVersion?: string; spec?: Policy };
  const policy: Policy =
    apiVersion === undefined
      ? {
          ...old,
          ...(!old.user && !old.group && everybody),
          apiGroup: "*",
          namespace: old.namespace || "*",
          resource: old.resource || "*",
          nonResourcePath: old.namespace || old.resource ? "" : "*",
        }
      : spec;
  return policy.user === "*" || policy.group === "*" ? { ...policy, ...everybody } : policy;
}
