// Asks the API server for everything that an account can do, in every namespace.
import type { KubeObject } from "@lenj/client";
import type { authorizationv1 } from "@lenj/proto/k8s";
import type { Runner } from "./runner.js";
import type { Check, Permission } from "./unit.js";

type Policy = Pick<Extract<Check, { type: "permissions" }>, "permissions" | "isExhaustive">;

/** Every account has these. */
const publicResources = /^(selfsubject\w*reviews|clustertrustbundles)$/;

const grantsOf = ({ verbs = [], apiGroups = [], resources = [], resourceNames = [] }: authorizationv1.ResourceRule): Permission[] =>
  apiGroups.flatMap((group) =>
    resources.flatMap((resource) => (resourceNames.length > 0 ? resourceNames : ["*"]).map((name) => ({ verbs, group, resource, name }))),
  );

/** As in RBAC, `*` is anything, and `*\/scale` is that subresource of anything. */
const covers = (pattern: string, value: string): boolean => [value, "*", value.replace(/^[^/]*(?=\/)/, "*")].includes(pattern);
const overlaps = (a: string, b: string): boolean => covers(a, b) || covers(b, a);

/** The parts of `rules` that the policy forbids, such as "get, list secrets". An exhaustive policy allows nothing in other namespaces. */
export function findViolations(rules: readonly authorizationv1.ResourceRule[], policy: Policy, isOwnNamespace: boolean): string[] {
  const relation = policy.isExhaustive ? covers : overlaps;
  const listed = policy.isExhaustive && !isOwnNamespace ? [] : policy.permissions;
  return rules.flatMap(grantsOf).flatMap((grant) => {
    const { group, resource, name } = grant;
    const matching = listed.filter((one) => (["group", "resource", "name"] as const).every((key) => relation(one[key], grant[key])));
    const verbs = grant.verbs.filter(
      (verb) => matching.some((one) => one.verbs.some((other) => relation(other, verb))) !== policy.isExhaustive,
    );
    if (verbs.length === 0 || publicResources.test(resource)) return [];
    return `${verbs.join(", ")} ${resource}${group && `.${group}`}${name === "*" ? "" : ` ${name}`}`;
  });
}

/** Nobody has a permission for a misspelled resource, so `never` would always pass. */
async function ensureServed(runner: Runner, permissions: readonly Permission[]): Promise<void> {
  const served = (await runner.kubectl(["api-resources", "-o", "name"])).split("\n");
  for (const { group, resource } of permissions) {
    const name = resource.replace(/\/.*/, "") + (group && `.${group}`);
    if (!name.includes("*") && !served.includes(name)) throw new Error(`The check names ${name}, which the cluster does not serve.`);
  }
}

export async function findForbiddenGrants(runner: Runner, check: Policy & { readonly user: string }): Promise<string[]> {
  await ensureServed(runner, check.permissions);
  const own = runner.unit.namespace;
  const others = (await runner.get<KubeObject>("namespaces")).map(({ metadata }) => metadata?.name ?? "").filter((name) => name !== own);
  for (const namespace of [own, ...others]) {
    const review = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectRulesReview", spec: { namespace } };
    const response = await runner.kubectl(["create", "-f", "-", "-o", "json", `--as=${check.user}`], JSON.stringify(review));
    const { status } = JSON.parse(response) as authorizationv1.SelfSubjectRulesReview;
    if (status === undefined || status.incomplete) throw new Error(`Cannot list the permissions of ${check.user}.`);
    const violations = findViolations(status.resourceRules ?? [], check, namespace === own);
    if (violations.length > 0) return violations.map((text) => (namespace === own ? text : `${text} in the namespace ${namespace}`));
  }
  return [];
}
