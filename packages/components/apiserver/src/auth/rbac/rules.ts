// Rules of roles: whether one covers a request, and an index that finds those that could.
import { getOrInsert } from "@lenj/base";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { AuthorizerAttributes } from "../ports.js";

/** Whether one rule covers a request. */
export function allows(rule: rbacv1.PolicyRule, attributes: AuthorizerAttributes): boolean {
  const has = (values: readonly string[] | undefined, value: string): boolean =>
    values?.includes("*") === true || values?.includes(value) === true;
  if (!has(rule.verbs, attributes.verb)) return false;
  if (!attributes.isResourceRequest)
    return (rule.nonResourceURLs ?? []).some(
      (url) => url === "*" || url === attributes.path || (url.endsWith("*") && attributes.path.startsWith(url.replace(/\*+$/, ""))),
    );
  if (!has(rule.apiGroups, attributes.apiGroup)) return false;
  const resource = attributes.subresource === "" ? attributes.resource : `${attributes.resource}/${attributes.subresource}`;
  const coversResource =
    has(rule.resources, resource) || (attributes.subresource !== "" && rule.resources?.includes(`*/${attributes.subresource}`) === true);
  if (!coversResource) return false;
  return (rule.resourceNames ?? []).length === 0 || rule.resourceNames?.includes(attributes.name) === true;
}

/** All rules of one role. Large roles are made of hundreds, most of them about other resources. */
export class RuleIndex {
  readonly #byResource = new Map<string, rbacv1.PolicyRule[]>();
  readonly #ofPaths: readonly rbacv1.PolicyRule[];

  constructor(readonly rules: readonly rbacv1.PolicyRule[]) {
    this.#ofPaths = rules.filter(({ nonResourceURLs = [] }) => nonResourceURLs.length > 0);
    for (const rule of rules) {
      for (const group of rule.apiGroups ?? []) {
        for (const resource of rule.resources ?? []) {
          const key = `${group} ${resource}`;
          getOrInsert(this.#byResource, key, () => []).push(rule);
        }
      }
    }
  }

  allows(attributes: AuthorizerAttributes): boolean {
    if (!attributes.isResourceRequest) return this.#ofPaths.some((rule) => allows(rule, attributes));
    const { apiGroup, resource, subresource } = attributes;
    const names = subresource === "" ? [resource, "*"] : [`${resource}/${subresource}`, `*/${subresource}`, "*"];
    for (const group of [apiGroup, "*"])
      for (const name of names)
        if (this.#byResource.get(`${group} ${name}`)?.some((rule) => allows(rule, attributes)) === true) return true;
    return false;
  }
}
