import { field, isDNS1123Subdomain } from "@lenj/apimachinery";

/** Characters that a path may have. Source: k8s.io/apimachinery pkg/util/validation httpPathFmt. */
const pathPattern = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";

/** Why one may not claim this about an impersonated user; undefined: one may. Source: impersonation/mode.go validateExtra. */
export function extraKeyProblem(key: string, values: readonly string[]): string | undefined {
  if (key === "") return "impersonating the empty string key in extra is not allowed";
  const problem = domainPathProblem(key);
  if (problem !== undefined) return `impersonating an invalid key in extra is not allowed: extra.key: ${problem.body}`;
  if (key !== key.toLowerCase()) return `impersonating a non-lowercase key in extra is not allowed: ${JSON.stringify(key)}`;
  if (values.length === 0) return "impersonating empty values in extra is not allowed";
  return values.includes("") ? "impersonating the empty string value in extra is not allowed" : undefined;
}

function domainPathProblem(key: string): field.FieldError | undefined {
  const slash = key.indexOf("/");
  const [host, path] = [key.slice(0, slash), key.slice(slash + 1)];
  if (slash <= 0 || path === "") return field.invalid("extra.key", key, 'must be a domain-prefixed path (such as "acme.io/foo")');
  const [hostProblem] = isDNS1123Subdomain(host);
  if (hostProblem !== undefined) return field.invalid("extra.key", host, hostProblem);
  return new RegExp(`^${pathPattern}$`).test(path)
    ? undefined
    : field.invalid("extra.key", path, `Invalid path (regex used for validation is '${pathPattern}')`);
}
