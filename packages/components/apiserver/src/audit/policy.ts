// Which requests are written down, and how much of them. Pure.
// Source: k8s.io/apiserver pkg/audit/policy, pkg/apis/audit/validation.
import { isDNS1123Subdomain } from "@lenj/apimachinery";
import { parseYAML } from "@lenj/apimachinery/yaml";
import type { AuthorizerAttributes } from "../auth/ports.js";

export const levels = ["None", "Metadata", "Request", "RequestResponse"] as const;
export type Level = (typeof levels)[number];
const stages = ["RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"] as const;
export type Stage = (typeof stages)[number];

interface GroupResources {
  readonly group?: string;
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

interface AuditRule {
  readonly level: Level;
  readonly users?: readonly string[];
  readonly userGroups?: readonly string[];
  readonly verbs?: readonly string[];
  readonly resources?: readonly GroupResources[];
  readonly namespaces?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly omitStages?: readonly Stage[];
  readonly omitManagedFields?: boolean;
}

export interface AuditPolicy {
  readonly omitStages?: readonly Stage[];
  readonly omitManagedFields?: boolean;
  readonly rules: readonly AuditRule[];
}

export interface AuditDetail {
  readonly level: Level;
  readonly omitStages: readonly Stage[];
  readonly omitManagedFields: boolean;
}

/** The first rule that is about a request decides; what none is about is not written down. */
export function detailFor(policy: AuditPolicy, attributes: AuthorizerAttributes): AuditDetail {
  const rule = policy.rules.find((candidate) => isAbout(candidate, attributes));
  return {
    level: rule?.level ?? "None",
    omitStages: [...(policy.omitStages ?? []), ...(rule?.omitStages ?? [])],
    omitManagedFields: rule?.omitManagedFields ?? policy.omitManagedFields ?? false,
  };
}

function isAbout(rule: AuditRule, attributes: AuthorizerAttributes): boolean {
  const { users = [], userGroups = [], verbs = [], namespaces = [], resources = [], nonResourceURLs = [] } = rule;
  const { user, verb, isResourceRequest, path, namespace } = attributes;
  if (users.length > 0 && !users.includes(user.username)) return false;
  if (userGroups.length > 0 && !user.groups.some((group) => userGroups.includes(group))) return false;
  if (verbs.length > 0 && !verbs.includes(verb)) return false;
  if (namespaces.length > 0 || resources.length > 0)
    return (
      isResourceRequest &&
      (namespaces.length === 0 || namespaces.includes(namespace)) &&
      (resources.length === 0 || resources.some((wanted) => covers(wanted, attributes)))
    );
  return nonResourceURLs.length === 0 || (!isResourceRequest && nonResourceURLs.some((url) => matchesPath(url, path)));
}

function covers({ group = "", resources = [], resourceNames = [] }: GroupResources, attributes: AuthorizerAttributes): boolean {
  const { apiGroup, resource, subresource, name } = attributes;
  if (group !== apiGroup && group !== "*") return false;
  if (resources.length === 0) return true;
  if (resourceNames.length > 0 && !resourceNames.includes(name)) return false;
  const whole = subresource === "" ? resource : `${resource}/${subresource}`;
  return resources.some(
    (wanted) => wanted === "*" || wanted === whole || (subresource !== "" && wanted === `*/${subresource}`) || wanted === `${resource}/*`,
  );
}

function matchesPath(wanted: string, path: string): boolean {
  return wanted === path || (wanted.endsWith("*") && path.startsWith(wanted.slice(0, -1)));
}

/** Throws Error that names what is wrong and where. */
export function parseAuditPolicy(text: string): AuditPolicy {
  const policy = (parseYAML(text).value ?? {}) as Partial<AuditPolicy> & { apiVersion?: string; kind?: string };
  if (policy.apiVersion !== "audit.k8s.io/v1" || policy.kind !== "Policy")
    throw new Error(`it must be of apiVersion audit.k8s.io/v1 and kind Policy, not ${policy.apiVersion ?? ""} ${policy.kind ?? ""}`);
  const { rules = [], omitStages } = policy;
  if (rules.length === 0) throw new Error("loaded illegal policy with 0 rules");
  checkStages(omitStages, "omitStages");
  for (const [position, rule] of rules.entries()) {
    const at = `rules[${position}]`;
    const known = levels.map((level) => JSON.stringify(level)).join(", ");
    if (!levels.includes(rule.level))
      throw new Error(`${at}.level: Unsupported value: ${JSON.stringify(rule.level ?? "")}: supported values: ${known}`);
    checkStages(rule.omitStages, `${at}.omitStages`);
    const badURL = rule.nonResourceURLs?.find((url) => !/^(\/[^*]*\*?|\*)$/.test(url));
    if (badURL !== undefined)
      throw new Error(
        `${at}.nonResourceURLs: Invalid value: ${JSON.stringify(badURL)}: must begin with '/', and may have '*' only at its end`,
      );
    if (rule.nonResourceURLs?.length && (rule.resources?.length || rule.namespaces?.length))
      throw new Error(`${at}.nonResourceURLs: Invalid value: rules cannot apply to both regular resources and non-resource URLs`);
    for (const { group = "", resources = [], resourceNames = [] } of rule.resources ?? []) {
      if (group !== "" && group !== "*" && isDNS1123Subdomain(group).length > 0)
        throw new Error(`${at}.resources.group: Invalid value: ${JSON.stringify(group)}: must be a DNS subdomain: a group has no version`);
      if (resourceNames.length > 0 && resources.length === 0)
        throw new Error(`${at}.resources.resourceNames: Invalid value: using resourceNames requires at least one resource`);
    }
  }
  return { ...policy, rules };
}

function checkStages(wanted: readonly Stage[] = [], at: string): void {
  for (const stage of wanted)
    if (!stages.includes(stage)) throw new Error(`${at}: Invalid value: ${JSON.stringify(stage)}: allowed stages are ${stages.join(",")}`);
}
