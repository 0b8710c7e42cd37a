// Whether somebody who holds some rules has every single right that others give.
// Source: k8s.io/component-helpers auth/rbac/validation, pkg/registry/rbac/validation/policy_compact.go.
import type { rbacv1 } from "@lenj/proto/k8s";

type Rule = rbacv1.PolicyRule;

/** One verb on one resource (and name, where the rule has names), or on one path. */
type Right =
  | { readonly verb: string; readonly group: string; readonly resource: string; readonly name: string | undefined }
  | { readonly verb: string; readonly path: string };

/** The rights of `wanted` that no rule of `held` gives, as upstream words them, in order. */
export function missingRights(held: readonly Rule[], wanted: readonly Rule[]): string[] {
  const missing = wanted.flatMap(rightsOf).filter((right) => !held.some((rule) => gives(rule, right)));
  const verbsOf = new Map<string, string[]>();
  for (const right of missing) {
    const subject = describeSubject(right);
    verbsOf.set(subject, [...(verbsOf.get(subject) ?? []), right.verb]);
  }
  const texts = [...verbsOf].flatMap(([subject, verbs]) =>
    // Verbs of one resource stand together, those of paths apart.
    (subject.startsWith("NonResourceURLs") ? verbs.map((verb) => [verb]) : [verbs]).map((some) => `{${subject}, Verbs:${goList(some)}}`),
  );
  return [...new Set(texts)].sort();
}

function rightsOf({ verbs = [], apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] }: Rule): Right[] {
  const names = resourceNames.length === 0 ? [undefined] : resourceNames;
  return [
    ...apiGroups.flatMap((group) =>
      resources.flatMap((resource) => verbs.flatMap((verb) => names.map((name) => ({ verb, group, resource, name })))),
    ),
    ...nonResourceURLs.flatMap((path) => verbs.map((verb) => ({ verb, path }))),
  ];
}

/** "*" is covered by "*" alone. */
function gives({ verbs = [], apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] }: Rule, right: Right): boolean {
  const has = (values: readonly string[], value: string): boolean => values.includes("*") || values.includes(value);
  if (!has(verbs, right.verb)) return false;
  if ("path" in right)
    return nonResourceURLs.some((url) => url === right.path || (url.endsWith("*") && right.path.startsWith(url.replace(/\*+$/, ""))));
  const { group, resource, name } = right;
  const slash = resource.indexOf("/");
  return (
    has(apiGroups, group) &&
    (has(resources, resource) || (slash !== -1 && resources.includes(`*${resource.slice(slash)}`))) &&
    (resourceNames.length === 0 || (name !== undefined && resourceNames.includes(name)))
  );
}

function describeSubject(right: Right): string {
  if ("path" in right) return `NonResourceURLs:${goList([right.path])}`;
  const { group, resource, name } = right;
  return `APIGroups:${goList([group])}, Resources:${goList([resource])}${name === undefined ? "" : `, ResourceNames:${goList([name])}`}`;
}

/** As Go prints strings with %q. */
export function goList(values: readonly string[]): string {
  return `[${values.map((value) => JSON.stringify(value)).join(" ")}]`;
}
